package diagnosis

import (
	"strings"
	"testing"
	"time"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/checker/isolation"
	"maelraft/internal/bench/checker/logs"
	"maelraft/internal/bench/checker/registers"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/result"
	"maelraft/internal/bench/workload/txn"
)

// registerAt returns a transaction at n0 with one access to key 0.
func registerAt(index int, f string, value int) *history.Op {
	op := anomalyAt(index).Ops[0]
	op.Operation = &txn.Transaction{MicroOps: []isolation.MicroOp{{F: f, Value: value}}}
	return op
}

// withFaults returns a history of three nodes with a note every ten indexes, and every second.
func withFaults(notes ...string) *history.History {
	h := &history.History{Nodes: []string{"n0", "n1", "n2"}}
	for i, text := range notes {
		f, value, _ := strings.Cut(text, " ")
		at := history.Moment{Index: 10 * (i + 1), Time: time.Duration(i+1) * time.Second}
		h.Notes = append(h.Notes, history.Note{Moment: at, F: f, Value: []byte(value)})
	}
	return h
}

func TestFaultsAreNamedWhereTheyConcernAFinding(t *testing.T) {
	h := withFaults(
		`start-kill {"nodes":["n2"]}`, "stop-kill",
		`start-leader-cut {"grudge":{"n0":["n1","n2"],"n1":["n0"],"n2":["n0"]}}`, "stop-leader-cut",
		`start-kill {"nodes":["n0","n1"]}`, "stop-kill",
		"start-partition {}", "start-loss", "stop-loss",
	)
	final := registerAt(100, isolation.Read, 1)
	final.Phase = history.Final
	h.Ops = []*history.Op{final}
	of := func(name string, ops ...*history.Op) result.Finding {
		return result.Finding{Anomaly: &checker.Anomaly{Name: name}, Wrong: ops}
	}
	at := func(indexes ...int) result.Finding { return of("", anomalyAt(indexes...).Ops...) }
	write := func(value int) *history.Op { return registerAt(2*value, isolation.Write, value) }
	loss := at(22, 24)
	loss.Anomaly.FirstLost = anomalyAt(1).Ops[0]
	const kill = "the bench killed n2 at 1.000 s"
	const cut = "the bench partitioned n0 from 3.000 to 4.000 s"
	const all = cut + " and killed n0 and n1 at 5.000 s (also 1 kill and 1 loss period)."
	const rest = " and killed n0 and n1 at 5.000 s (also 1 partition and 1 loss period)."
	const atEnd = "Before the final reads, " + all
	for name, c := range map[string]struct {
		finding result.Finding
		want    string
	}{
		"another node":        {at(1, 12), "Between these operations, " + kill + "."},
		"over one operation":  {at(32, 42), "Around these operations, " + cut + "."},
		"one of many is over": {at(12, 85), "Around these operations, " + kill + rest},
		"a single operation":  {at(32), "Around this operation, " + cut + "."},
		"before the faults":   {at(1, 3), ""},
		"between the faults":  {at(22, 24), ""},
		"a cut of no link":    {at(62, 72), ""},
		"an earlier loss":     {loss, "Around the first losses, " + kill + "."},
		"no operations":       {at(), ""},
		"only final reads":    {of("", final), atEnd},
		"missing at the end":  {of(logs.Unseen, write(1)), atEnd},
		"closed by the final": {of(isolation.DirtyWrite, write(1), write(2)), atEnd},
		"another cycle":       {of(isolation.DirtyWrite, write(2), write(3)), ""},
		"an unserved final": {
			result.Finding{Subject: unservedFinals, Wrong: h.Ops},
			"Earlier, " + all + " The last restart was at 6.000 s.",
		},
	} {
		if got := faultSentence(actively, h, c.finding, nil); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestLossIsPutDownToItsOwnCutAlsoAfterACrash(t *testing.T) {
	const start, stop = `start-power-cut {"nodes":["n0"]}`, "stop-power-cut"
	for want, lost := range map[string]checker.Anomaly{
		"1.000 s lost": {Name: logs.LostWrite, Ops: anomalyAt(1).Ops},
		"3.000 s lost": {Name: registers.NotLinearizable, Ops: anomalyAt(1, 22, 45).Ops},
	} {
		h := withFaults(start, stop, start, stop)
		h.Ops = append(lost.Ops, registerAt(50, isolation.Read, 1))
		for _, op := range h.Ops {
			op.Operation = &txn.Transaction{}
		}
		last(h.Ops).Phase = history.Final
		r := &result.Result{}
		r.Checked.Strict.Add(lost)
		r.Faults.Disks.AddCut("n0", lostBytes)
		r.Faults.Disks.AddCut("n0", lostBytes)
		r.Conclude(result.Causes{{Crash: true, Strict: checker.Invalid}, causeOf(lost.Name)})
		Explain(r, Run{History: h})
		if got := r.Findings[1].Text; !strings.Contains(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
