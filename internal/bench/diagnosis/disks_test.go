package diagnosis

import (
	"strings"
	"testing"
	"time"

	"maelraft/internal/bench/cluster/process"
	"maelraft/internal/bench/figures"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/result"
	"maelraft/internal/bench/result/subject"
)

var (
	noLoss     = figures.Losses{}
	lostBytes  = figures.Losses{Lost: map[string]int64{"n0/log": 9}}
	lostRename = figures.Losses{Renames: []string{"n0/log"}}
	tornLog    = figures.Losses{Lost: lostBytes.Lost, Torn: []string{"n0/log"}}
)

// runWithCuts returns a run in which the power of n0 is cut once a second, from 1 s on.
func runWithCuts(cuts ...figures.Losses) *run {
	r := &run{History: &history.History{}, result: &result.Result{}}
	r.Nodes = []string{"n0", "n1"}
	for i, losses := range cuts {
		note := history.Note{F: "start-power-cut", Value: []byte(`{"nodes":["n0"]}`)}
		note.Index, note.Time = i+1, time.Duration(i+1)*time.Second
		r.Notes = append(r.Notes, note)
		r.result.Faults.Disks.AddCut("n0", losses)
	}
	return r
}

func TestAdviceNamesTheMessageThatLeftTooEarly(t *testing.T) {
	promise := result.Promise{At: 1500 * time.Millisecond, Text: "n0 sent its vote"}
	f := result.RaftFinding{Nodes: []string{"n0"}, At: 2500 * time.Millisecond, Promise: promise}
	for want, r := range map[string]*run{
		"n0 sent its vote. The power cut at 2.000 s lost": runWithCuts(lostBytes, lostBytes),
		"too early: sync the file (fsync), and only":      runWithCuts(lostRename, lostBytes),
		"too early: sync the directory":                   runWithCuts(lostBytes, lostRename),
		"n0 sent its vote, before a power cut. Store it.": runWithCuts(lostBytes, noLoss, lostBytes),
		"": runWithCuts(lostBytes),
	} {
		got := r.sentTooEarly(f, "Store it.")
		if !strings.Contains(got, want) || (got == "") != (want == "") {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestAdviceOnACrashNamesAnEarlierTear(t *testing.T) {
	r := runWithCuts(tornLog, lostBytes)
	f := result.Finding{Subject: subject.Of(subject.Failure, "")}
	for node, want := range map[string]string{"n0": "The one at 1.000 s had torn n0/log.", "n1": ""} {
		r.failure = &process.CrashError{Node: node}
		got := failedRecovery(r, f).advice
		if !strings.Contains(got, want) || (got == "") != (want == "") {
			t.Errorf("%s: got %q", node, got)
		}
	}
}
