package raft

import (
	"log/slog"
	"strings"
	"testing"

	"maelraft/raft/core"
)

func TestWarningsAtTheStart(t *testing.T) {
	for what, c := range map[string]struct {
		state     string
		witnesses []NodeID
		want      int
	}{
		"a state":               {"a", nil, 0},
		"no state":              {"", nil, 1},
		"no state at a witness": {"", []NodeID{"n2"}, 0},
	} {
		var log strings.Builder
		saved := committedLog()
		saved.Members = []NodeID{"n3", "n2", "n1"} // their order is no cause for a warning
		saved.Snapshot.State, saved.Snapshot.Config.Witnesses = []byte(c.state), c.witnesses
		soloFrom(t, Settings{Log: slog.New(slog.NewTextHandler(&log, nil))}, saved)
		if strings.Count(log.String(), "level=WARN") != c.want {
			t.Errorf("%s: want %d warnings in\n%s", what, c.want, &log)
		}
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
