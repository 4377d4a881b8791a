package raft

import (
	"log/slog"
	"strings"
	"testing"

	"maelraft/raft/core"
)

func TestOrderOfMembersCausesNoWarning(t *testing.T) {
	var log strings.Builder
	saved := committedLog()
	saved.Members = []NodeID{"n3", "n2", "n1"}
	soloFrom(t, Settings{Log: slog.New(slog.NewTextHandler(&log, nil))}, saved)
	if strings.Contains(log.String(), "level=WARN") {
		t.Error(&log)
	}
}

func TestWithheldVoteIsLoggedOncePerTerm(t *testing.T) {
	var log strings.Builder
	s := soloFrom(t, Settings{Log: slog.New(slog.NewTextHandler(&log, nil))}, committedLog())
	vote := core.VoteRequest{LastIndex: 4, LastTerm: 3}
	s.stepIn(4, "n3", vote, vote).stepIn(5, "n3", vote)
	if strings.Count(log.String(), "no vote for a candidate") != 2 {
		t.Errorf("want two warnings in\n%s", &log)
	}
}
