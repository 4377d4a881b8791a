package txn_test

import (
	"context"
	"testing"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/checker/isolation"
	events "maelraft/internal/bench/history"
	"maelraft/internal/bench/workload"
	"maelraft/internal/bench/workload/txn"
)

// checkReplies checks a history of consecutive transactions that a lenient client has completed.
func checkReplies(t *testing.T, registers bool, answers ...string) (checker.Result, error) {
	t.Helper()
	w, h := withModel(isolation.StrictSerializable, registers, 4)(nil), &events.History{}
	for i, answer := range answers {
		client := workload.NewClient("n0", func(context.Context, []byte) ([]byte, error) {
			return []byte(`{"type":"txn_ok","in_reply_to":1,"txn":` + answer + `}`), nil
		})
		client.Lenient = true
		request := w.Empty("txn").(workload.Operation)
		if i == 0 && !registers { // only the appends of a request matter to a lenient client
			request.(*txn.Transaction).MicroOps = []isolation.MicroOp{
				{F: isolation.Append, Key: 1, Value: 1},
			}
		}
		if err := request.Invoke(t.Context(), client); err != nil {
			return checker.Result{}, err
		}
		op := &events.Op{Operation: request, Outcome: events.OK}
		op.Invoked.Index, op.Returned.Index = 2*i, 2*i+1
		h.Ops = append(h.Ops, op)
	}
	return w.Check(h), nil
}

func TestOfficialVerdictOnOddReplies(t *testing.T) {
	const malformed = checker.Verdict("")
	for _, c := range []struct {
		registers   bool
		write, read string
		want        checker.Verdict
	}{
		{false, `[["append",1.0,1]]`, `[["r",1.0,[1]]]`, checker.Unknown},
		{false, `[["append",1,1.0]]`, `[["r",1,[1.0]]]`, checker.Unknown},
		{false, `[["append",1,1]]`, `[["r",1,[1]]]`, checker.Valid},
		{false, `null`, `[["r",1,null]]`, checker.Unknown},
		{false, `[["append",1,1]]`, `[["r",1,[1.0]]]`, checker.Unknown},
		{false, `[["append","1",1]]`, `[["r","1",[1]]]`, checker.Unknown},
		{false, `[["append",1,1]]`, `[["r",1,1]]`, malformed},
		{false, `[["w",1,1]]`, `[["r",1,[1]]]`, malformed},
		{true, `[["w",1,1.0]]`, `[["r",1,1.0]]`, checker.Valid},
		{true, `[["w",1.0,1]]`, `[["r",1.0,1]]`, checker.Unknown},
		{true, `[["w",1,null]]`, `[["r",1,null],["w",1,null]]`, checker.Unknown},
		{true, `[["w",null,1]]`, `[["r",null,1]]`, checker.Valid},
		{false, `[["append",1,1]]`, `[["r",1,[1,null]]]`, checker.Unknown},
		{true, `null`, `[]`, checker.Valid},
	} {
		r, err := checkReplies(t, c.registers, c.write, c.read)
		isUndecided := len(r.Official.Doubts) > 0
		if r.Official.Verdict != c.want || isUndecided != (c.want == checker.Unknown) {
			t.Errorf("%+v: %+v, %v", c, r.Official, err)
		}
	}
}

// Without a dependency, Maelstrom rejects a history of registers and cannot judge one of lists.
func TestOfficialVerdictWithoutDependencies(t *testing.T) {
	r, err := checkReplies(t, true, `[["r",1,null]]`)
	if err != nil || r.Official.Counts[isolation.EmptyGraph] != 1 {
		t.Errorf("registers: %+v, %v", r.Official, err)
	}
	r, err = checkReplies(t, false, `[["append",1,1]]`)
	if err != nil || r.Official.Verdict != checker.Unknown || len(r.Official.Doubts) != 1 {
		t.Errorf("lists: %+v, %v", r.Official, err)
	}
}

// A reply is either rejected, or gets verdicts that have a cause.
func FuzzLenientReply(f *testing.F) {
	for _, seed := range []string{`[["r","1",[1.0,2]]]`, `[["w",1e400,{}],null]`, `[["w",1,"2"]]`} {
		f.Add(seed, true)
		f.Add(seed, false)
	}
	f.Fuzz(func(t *testing.T, answer string, registers bool) {
		r, err := checkReplies(t, registers, answer)
		if err != nil {
			return
		}
		for _, reading := range []checker.Reading{r.Official, r.Strict} {
			explained := len(reading.Anomalies)+len(reading.Doubts) > 0
			if explained == (reading.Verdict == checker.Valid) {
				t.Errorf("%+v", reading)
			}
		}
	})
}
