package diagnosis

import (
	"strings"
	"testing"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/checker/sets"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/raft/raftcheck"
	"maelraft/internal/bench/result"
	"maelraft/internal/bench/workload/broadcast"
	"maelraft/internal/bench/workload/kafka"
)

const killIndex, majority = 10, `["n0","n1"]`

// runWithKill returns a run of three nodes in memory, of which some are killed at killIndex.
func runWithKill(nodes string) *run {
	kill := history.Note{
		F: "start-kill", Value: []byte(`{"nodes":` + nodes + `}`),
		Index: killIndex,
	}
	h := &history.History{Notes: []history.Note{kill}}
	h.Nodes = []string{"n0", "n1", "n2"}
	r := &run{History: h, result: &result.Result{}, storageUnknown: true}
	r.traffic = func() *traffic { return openTraffic("", h) }
	return r
}

// anomalyAt returns an anomaly of operations at n0 that are invoked at the given indexes.
func anomalyAt(indexes ...int) (a checker.Anomaly) {
	for _, index := range indexes {
		op := &history.Op{Node: "n0", Outcome: history.OK}
		op.Invoked.Index, op.Returned.Index = index, index+1
		a.Ops = append(a.Ops, op)
	}
	return a
}

func TestContradictionIsBlamedOnlyOnAKillThatExplainsIt(t *testing.T) {
	for _, c := range []struct {
		name, killed   string
		anomaly, other checker.Anomaly
		isBlamed       bool
	}{
		{name: "a majority", killed: majority, anomaly: anomalyAt(20, 1), isBlamed: true},
		{name: "a minority", killed: `["n0"]`, anomaly: anomalyAt(1, 20)},
		{name: "other nodes", killed: `["n1","n2"]`, anomaly: anomalyAt(1, 20)},
		{name: "before the kill", killed: majority, anomaly: anomalyAt(1, 5)},
		{name: "after the kill", killed: majority, anomaly: anomalyAt(15, 20)},
		{name: "earlier anomaly", killed: majority, anomaly: anomalyAt(1, 20), other: anomalyAt(3, 5)},
	} {
		r := runWithKill(c.killed)
		r.result.Checked.Strict.Anomalies = []checker.Anomaly{c.anomaly, c.other}
		if got := contradictedAfterRestart(r, c.anomaly).advice; (got != "") != c.isBlamed {
			t.Errorf("%s: the advice is %q", c.name, got)
		}
	}
}

func TestPollAfterAKillDoesNotBlameIt(t *testing.T) {
	a := anomalyAt(1, 3, 20)
	a.Name = "inconsistent-offsets"
	for i, operation := range []history.Operation{&kafka.Send{}, &kafka.Send{}, &kafka.Poll{}} {
		a.Ops[i].Operation = operation
	}
	if got := contradictedAfterRestart(runWithKill(majority), a).advice; got != "" {
		t.Errorf("both sends precede the kill, but the advice is %q", got)
	}
}

func TestMissingUpdateIsBlamedOnlyOnALaterKill(t *testing.T) {
	for index, isBlamed := range map[int]bool{1: true, 20: false} {
		r, a := runWithKill(majority), anomalyAt(index)
		a.Name = "lost-write"
		r.result.Checked.Strict.Anomalies = []checker.Anomaly{a}
		if got := missingAfterRestart(r, a).advice; (got != "") != isBlamed {
			t.Errorf("the advice for an update at %d is %q", index, got)
		}
	}
}

func TestOnlyLostRaftStateIsBlamedOnMemory(t *testing.T) {
	for how, isBlamed := range map[raftcheck.Circumstance]bool{
		raftcheck.LogLost: true, raftcheck.SecondVote: false,
	} {
		r := runWithKill(majority)
		r.result.Raft = &result.Raft{}
		got := brokenRule(r, result.Finding{Raft: &result.RaftFinding{Circumstance: how}}).advice
		if strings.Contains(got, "--data-flag") != isBlamed {
			t.Errorf("the advice for %v is %q", how, got)
		}
	}
}

func TestLostElementIsBlamedOnlyOnAKillSinceItWasRead(t *testing.T) {
	for _, c := range []struct {
		name, killed, other string
		readAt, element     int
		isBlamed            bool
	}{
		{name: "read before the kill", killed: `["n0"]`, readAt: 5, element: 7, isBlamed: true},
		{name: "read after the kill", killed: `["n0"]`, readAt: 15, element: 7},
		{name: "never read", killed: `["n0"]`, readAt: 5, element: 8},
		{name: "another node", killed: `["n1"]`, readAt: 5, element: 7},
		{name: "forgets anyway", killed: `["n0"]`, readAt: 5, element: 7, other: sets.Forgotten},
	} {
		r, a := runWithKill(c.killed), anomalyAt(1, 20)
		a.Ops[0].Operation = &broadcast.Broadcast{Message: 7}
		elements, _ := history.NewRanges(c.element)
		r.Ops = anomalyAt(c.readAt).Ops
		r.Ops[0].Operation = &broadcast.Read{Messages: history.Set{Elements: elements}}
		r.result.Checked.Strict.Anomalies = []checker.Anomaly{{Name: c.other}}
		if got := elementGoneAfterRestart(r, a).advice; (got != "") != c.isBlamed {
			t.Errorf("%s: the advice is %q", c.name, got)
		}
	}
}

func TestKillAfterReceiptIsNamedButNotBlamed(t *testing.T) {
	r, received := runWithKill(majority), &message{}
	r.Notes[0].Time, received.Dest = 1, "n0"
	e := r.receivedButMissing(received)
	if !strings.Contains(first(e.evidence), "killed n0") || e.advice != "" {
		t.Errorf("%+v", e)
	}
}
