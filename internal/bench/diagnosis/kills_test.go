package diagnosis

import (
	"testing"
	"time"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/checker/isolation"
	"maelraft/internal/bench/checker/logs"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/workload/txn"
)

// registerAt returns a transaction at n0 with one access to key 0.
func registerAt(index int, f string, value int) *history.Op {
	op := anomalyAt(index).Ops[0]
	op.Operation = &txn.Transaction{MicroOps: []isolation.MicroOp{{F: f, Value: value}}}
	return op
}

func TestKillIsNamedWhereItConcernsTheAnomaly(t *testing.T) {
	h := runWithKill(`["n2"]`).History
	second := history.Note{F: "start-kill", Value: []byte(`{"nodes":["n0"]}`)}
	second.Index, second.Time = 20, time.Second
	final := registerAt(30, isolation.Read, 1)
	final.Phase = history.Final
	h.Notes, h.Ops = append(h.Notes, second), []*history.Op{final}
	of := func(name string, ops ...*history.Op) checker.Anomaly {
		return checker.Anomaly{Name: name, Ops: ops}
	}
	write := func(value int) *history.Op { return registerAt(2*value, isolation.Write, value) }
	const between, before = "Between these operations, ", "Before the final reads, "
	const ofTwo = "the bench killed n0 at 1.000 s (one of 2 kills)."
	for name, c := range map[string]struct {
		anomaly checker.Anomaly
		want    string
	}{
		"another node":        {anomalyAt(1, 12), between + "the bench killed n2 at 0.000 s."},
		"its own node first":  {anomalyAt(1, 22), between + ofTwo},
		"before the kills":    {anomalyAt(1, 3), ""},
		"between the kills":   {anomalyAt(12, 14), ""},
		"no operations":       {anomalyAt(), ""},
		"only final reads":    {of("", final), before + ofTwo},
		"missing at the end":  {of(logs.Unseen, write(1)), before + ofTwo},
		"closed by the final": {of(isolation.DirtyWrite, write(1), write(2)), before + ofTwo},
		"another cycle":       {of(isolation.DirtyWrite, write(2), write(3)), ""},
	} {
		if got := killSentence(h, c.anomaly, nil); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
