package isolation_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/checker/isolation"
	"maelraft/internal/bench/history"
)

// r is a read that returned the given values: a list, or the single value of a register.
func r(key int, values ...int) isolation.MicroOp {
	return isolation.MicroOp{F: isolation.Read, Key: key, Value: values}
}

func app(key, value int) isolation.MicroOp {
	return isolation.MicroOp{F: isolation.Append, Key: key, Value: value}
}

func w(key, value int) isolation.MicroOp {
	return isolation.MicroOp{F: isolation.Write, Key: key, Value: value}
}

// txn returns a transaction between two event indexes, with a process of its own.
func txn(from, to int, ops ...isolation.MicroOp) isolation.Transaction {
	op := &history.Op{Outcome: history.OK, Process: -to, Node: "n0"}
	op.Invoked = history.Moment{Index: from, Time: time.Duration(from) * time.Millisecond}
	op.Returned = history.Moment{Index: to, Time: time.Duration(to) * time.Millisecond}
	return isolation.Transaction{Op: op, MicroOps: ops}
}

func by(process int, t isolation.Transaction) isolation.Transaction {
	t.Process = process
	return t
}

func ended(outcome history.Outcome, t isolation.Transaction) isolation.Transaction {
	t.Outcome = outcome
	return t
}

func failed(t isolation.Transaction) isolation.Transaction { return ended(history.Fail, t) }

type transactions = []isolation.Transaction

// anomalies holds at least one history for each anomaly.
var anomalies = []struct {
	want         string
	transactions transactions
	last         map[int]int
	also         []string // what other models find as well, or instead
	always       bool     // reported under every model
}{
	{want: isolation.DirtyWrite, transactions: transactions{
		txn(0, 9, app(1, 1), app(2, 1)), txn(1, 8, app(1, 2), app(2, 2)),
		txn(2, 7, r(1, 1, 2), r(2, 2, 1)),
	}},
	{want: isolation.DirtyWrite, transactions: transactions{
		txn(0, 9, w(1, 1), w(2, 1)), txn(1, 8, w(1, 2), w(2, 2)),
	}, last: map[int]int{1: 1, 2: 2}},
	{want: isolation.CyclicVersions, transactions: transactions{
		txn(0, 9, r(1, 2), w(1, 1)), txn(1, 8, r(1, 1), w(1, 2)),
	}},
	{want: isolation.CyclicVersions, transactions: transactions{
		txn(0, 1, w(1, 1)), txn(2, 3, r(1, 1), w(1, 2)),
	}, last: map[int]int{1: 1}},
	{want: isolation.Duplicate, transactions: transactions{
		txn(0, 1, app(1, 1)), txn(2, 3, r(1, 1, 1)),
	}},
	{want: isolation.Phantom, transactions: transactions{txn(0, 1, app(1, 1)), txn(2, 3, r(1, 1, 5))}},
	{want: isolation.Phantom, transactions: transactions{txn(0, 1, w(1, 1)), txn(2, 3, r(1, 5))}},
	{want: isolation.SplitAppends, transactions: transactions{
		txn(0, 1, app(1, 1), app(1, 2), app(1, 3)), txn(2, 3, r(1, 2, 1, 3)),
	}},
	{want: isolation.AbortedRead, transactions: transactions{
		ended(history.Fail, txn(0, 1, app(1, 1))), txn(2, 3, r(1, 1)),
	}},
	{want: isolation.AbortedRead, transactions: transactions{
		ended(history.Fail, txn(0, 1, w(1, 1))), txn(2, 3, r(1, 1)),
	}},
	{want: isolation.IntermediateRead, transactions: transactions{
		txn(0, 3, app(1, 1), app(1, 2)), txn(1, 2, r(1, 1)),
	}, also: []string{isolation.ReadSkew}},
	{want: isolation.IntermediateRead, transactions: transactions{
		txn(0, 3, w(1, 1), w(1, 2)), txn(1, 2, r(1, 1)),
	}},
	{want: isolation.FutureRead, transactions: transactions{txn(0, 1, r(1, 1), app(1, 1))}},
	{want: isolation.IncompatibleOrder, transactions: transactions{
		txn(0, 5, app(1, 1)), txn(1, 5, app(1, 2)), txn(2, 5, r(1, 1)), txn(3, 5, r(1, 2)),
	}},
	{want: isolation.DirtyUpdate, transactions: transactions{
		ended(history.Fail, txn(0, 1, app(1, 1))), txn(2, 3, app(1, 2)), txn(4, 5, r(1, 1, 2)),
	}, also: []string{isolation.AbortedRead}},
	{want: isolation.CircularFlow, transactions: transactions{
		txn(0, 3, app(1, 1), r(2, 1)), txn(1, 2, app(2, 1), r(1, 1)),
	}},
	{want: isolation.CircularFlow, transactions: transactions{
		txn(0, 3, w(1, 1), r(2, 1)), txn(1, 2, w(2, 1), r(1, 1)),
	}},
	{want: isolation.Internal, transactions: transactions{txn(0, 1, app(1, 1), r(1))}, always: true},
	{want: isolation.Internal, transactions: transactions{txn(0, 1, w(1, 1), r(1))}, always: true},
	{want: isolation.Internal, transactions: transactions{
		txn(0, 3, app(1, 1)), txn(1, 2, r(1), r(1, 1)),
	}, also: []string{isolation.ReadSkew}},
	{want: isolation.LostUpdate, transactions: transactions{
		txn(0, 3, r(1), app(1, 1)), txn(1, 2, r(1), app(1, 2)), txn(4, 5, r(1, 1, 2)),
	}, also: []string{isolation.ReadSkew}},
	{want: isolation.LostUpdate, transactions: transactions{
		txn(0, 1, w(1, 1)), txn(2, 5, r(1, 1), w(1, 2)), txn(3, 4, r(1, 1), w(1, 3)),
	}, also: []string{isolation.WriteSkew}},
	{want: isolation.ReadSkew, transactions: transactions{
		txn(0, 3, app(1, 1), app(2, 1)), txn(1, 2, r(1, 1), r(2)),
	}, also: []string{"vanished-write"}},
	{want: isolation.ReadSkew, transactions: transactions{
		txn(0, 3, w(1, 1), w(2, 1)), txn(1, 2, r(1, 1), r(2)),
	}, also: []string{"vanished-write"}},
	{want: isolation.NonAdjacent, transactions: transactions{
		txn(0, 7, app(1, 1)), txn(1, 6, app(2, 1)),
		txn(2, 5, r(1, 1), r(2)), txn(3, 4, r(1), r(2, 1)),
	}, also: []string{"long-fork"}},
	{want: isolation.NonAdjacent, transactions: transactions{
		txn(0, 7, w(1, 1)), txn(1, 6, w(2, 1)), txn(2, 5, r(1, 1), r(2)), txn(3, 4, r(1), r(2, 1)),
	}, also: []string{"long-fork"}},
	{want: isolation.WriteSkew, transactions: transactions{
		txn(0, 3, r(1), app(2, 1)), txn(1, 2, r(2), app(1, 1)), txn(4, 5, r(1, 1), r(2, 1)),
	}},
	{want: isolation.WriteSkew, transactions: transactions{
		txn(0, 3, r(1), w(2, 1)), txn(1, 2, r(2), w(1, 1)),
	}},
	{want: isolation.WriteSkew, transactions: transactions{ // no transaction reads their writes
		txn(0, 3, r(1), app(1, 1)), txn(1, 2, r(1), app(1, 2)),
	}, also: []string{isolation.LostUpdate}},

	{want: isolation.DirtyWrite + isolation.Process, transactions: transactions{
		by(1, txn(0, 1, app(1, 1))), by(1, txn(2, 3, app(1, 2))), txn(0, 4, r(1, 2, 1)),
	}},
	{want: isolation.CircularFlow + isolation.Process, transactions: transactions{
		by(1, txn(0, 1, r(1, 1))), by(1, txn(2, 3, app(1, 1))),
	}},
	{want: isolation.ReadSkew + isolation.Process, transactions: transactions{
		by(1, txn(0, 1, app(1, 1))), by(1, txn(2, 3, r(1))),
	}},
	{want: isolation.NonAdjacent + isolation.Process, transactions: transactions{
		by(1, txn(0, 2, app(1, 1))), by(2, txn(1, 3, app(2, 1))),
		by(1, txn(4, 6, r(2))), by(2, txn(5, 7, r(1))),
	}},
	{want: isolation.WriteSkew + isolation.Process, transactions: transactions{
		by(1, txn(0, 1, app(1, 1))), txn(0, 4, r(1), app(2, 1)), by(1, txn(2, 3, r(2))),
	}},

	{want: isolation.DirtyWrite + isolation.Realtime, transactions: transactions{
		txn(0, 1, app(1, 1)), txn(2, 3, app(1, 2)), txn(0, 4, r(1, 2, 1)),
	}},
	{want: isolation.CircularFlow + isolation.Realtime, transactions: transactions{
		txn(0, 1, r(1, 1)), txn(2, 3, app(1, 1)),
	}},
	{want: isolation.ReadSkew + isolation.Realtime, transactions: transactions{
		txn(0, 1, app(1, 1)), txn(2, 3, r(1)),
	}},
	{want: isolation.ReadSkew + isolation.Realtime, transactions: transactions{
		txn(0, 1, w(1, 1)), txn(2, 3, w(1, 2)), txn(4, 5, r(1, 1)),
	}},
	{want: isolation.NonAdjacent + isolation.Realtime, transactions: transactions{
		txn(0, 3, app(1, 1)), txn(1, 7, app(2, 1)), txn(2, 6, r(1), r(2, 1)), txn(4, 5, r(2)),
	}},
	{want: isolation.WriteSkew + isolation.Realtime, transactions: transactions{
		txn(0, 1, app(1, 1)), txn(0, 4, r(1), app(2, 1)), txn(2, 3, r(2)),
	}},
}

// Every model finds what it forbids, and nothing else. Models with real-time order report
// violations of process order under the realtime name.
func TestAnomalies(t *testing.T) {
	for _, test := range anomalies {
		t.Run(test.want, func(t *testing.T) {
			for _, model := range isolation.Models() {
				c := isolation.Checker{Models: []isolation.Model{model}, Last: test.last}
				got := c.Check(test.transactions)
				found, wanted := got.Counts[test.want] > 0, func(name string) bool {
					return name == test.want || slices.Contains(test.also, name)
				}
				if strings.HasSuffix(test.want, isolation.Process) && model.Forbids(stale) {
					found = got.Verdict == checker.Invalid
					wanted = func(name string) bool { return strings.HasSuffix(name, isolation.Realtime) }
				}
				if found != (model.Forbids(test.want) || test.always) {
					t.Errorf("%s: %v", model, got.Counts)
				}
				if invalid := got.Verdict == checker.Invalid; invalid != (len(got.Counts) > 0) {
					t.Errorf("%s: %s", model, got.Verdict)
				}
				for _, a := range got.Anomalies {
					if !wanted(a.Name) {
						t.Errorf("%s: %s, too: %s", model, a.Name, strings.Join(a.Story.Strings(), "\n"))
					}
				}
			}
		})
	}
}

// A description omits the micro-operations on keys that are not involved in the anomaly.
func TestDescriptionsOmitOtherKeys(t *testing.T) {
	other := []isolation.MicroOp{r(7), r(8), app(9, 1)}
	for name, history := range map[string]transactions{
		"a cycle":   {txn(0, 1, append(other, app(1, 1))...), txn(2, 3, r(1)), txn(4, 5, r(1, 1))},
		"two lists": {txn(0, 9, app(1, 1), app(1, 2)), txn(1, 8, append(other, r(1, 1))...), txn(2, 7, r(1, 2))},
	} {
		found := isolation.Checker{Models: []isolation.Model{isolation.StrictSerializable}}.Check(history)
		for _, a := range found.Anomalies {
			told := strings.Join(a.Story.Strings(), "\n") + strings.Join(a.Captions, "\n")
			if len(a.Ops) < 2 || strings.Contains(told, "r 7") || !strings.Contains(told, "...") {
				t.Errorf("%s, %s: %s", name, a.Name, told)
			}
		}
		if len(found.Anomalies) == 0 {
			t.Errorf("%s: no anomaly was found", name)
		}
	}
}

const stale = isolation.ReadSkew + isolation.Realtime

// The oracle's generator does not draw these histories, or draws them too rarely for a short run.
func TestRareHistories(t *testing.T) {
	late := ended(history.Info, by(1, txn(0, 1, app(1, 1))))
	unknown := ended(history.Info, txn(0, 9, w(1, 1), w(2, 1)))
	for _, test := range []struct {
		name         string
		model        isolation.Model
		want         checker.Verdict
		last         map[int]int
		transactions transactions
	}{
		{
			"a client goes on after a timeout", "strong-session-serializable", checker.Valid, nil,
			transactions{late, by(1, txn(2, 3, r(1))), txn(4, 5, r(1, 1))},
		},
		{
			"a dirty read proves no commit", isolation.ReadUncommitted, checker.Valid,
			map[int]int{1: 2, 2: 1},
			transactions{unknown, txn(1, 8, w(1, 2), w(2, 2)), txn(2, 7, r(1, 1))},
		},
		{
			"a future read proves no order", isolation.ReadUncommitted, checker.Valid, nil,
			transactions{
				txn(0, 9, r(1, 1, 2), app(1, 1), app(2, 1)), txn(1, 8, app(1, 2), app(2, 2)),
				txn(2, 7, r(2, 2, 1)),
			},
		},
		{
			"an aborted append hides no dirty write", isolation.ReadUncommitted, checker.Invalid, nil,
			transactions{
				txn(0, 9, app(1, 1), app(2, 1)), txn(1, 9, app(1, 2), app(2, 2)),
				failed(txn(2, 9, app(1, 9))), txn(3, 9, r(1, 1, 9, 2), r(2, 2, 1)),
			},
		},
		{
			"an aborted read hides no later read", isolation.ReadUncommitted, checker.Invalid, nil,
			transactions{
				failed(txn(0, 9, w(1, 9))), txn(1, 9, r(1, 9), r(1, 2), w(1, 1)),
				txn(2, 9, r(1, 1), w(1, 2)),
			},
		},
		{
			"an empty list and null are one version", "cursor-stability", checker.Invalid, nil,
			transactions{txn(0, 9, empty(1), app(1, 1)), txn(1, 9, null(1), app(1, 2))},
		},
		{
			"0 is not the final value by default", "update-atomic", checker.Valid, nil,
			transactions{txn(0, 9, w(1, 1), w(2, 1)), txn(1, 9, r(2), w(1, 0))},
		},
	} {
		c := isolation.Checker{Models: []isolation.Model{test.model}, Last: test.last}
		if got := c.Check(test.transactions); got.Verdict != test.want {
			t.Errorf("%s: %+v", test.name, got)
		}
	}
}

func TestMalformedInputIsRefused(t *testing.T) {
	if models, err := isolation.ParseModels("serializable,serialisable"); err == nil {
		t.Errorf("an unknown model gives %v", models)
	}
	for _, text := range []string{`["r",1]`, `["r",null,1]`, `["r",1,[1,null]]`} {
		var m isolation.MicroOp
		if err := m.UnmarshalJSON([]byte(text)); err == nil {
			t.Errorf("%s gives %v", text, m)
		}
	}
}

// Check must not modify the caller's lists, which may share memory.
func TestCheckDoesNotModifyInput(t *testing.T) {
	list := []int{1, 2}
	read := isolation.MicroOp{F: isolation.Read, Key: 1, Value: list[:1]}
	isolation.Checker{}.Check(transactions{txn(0, 1, app(1, 1)), txn(2, 3, read, app(1, 3))})
	if list[1] != 2 {
		t.Errorf("%v", list)
	}
}

// Some histories cannot be checked.
func TestUnknown(t *testing.T) {
	for name, transactions := range map[string]transactions{
		"nothing happened":      {ended(history.Info, txn(0, 1, app(1, 1)))},
		"a value written twice": {txn(0, 1, app(1, 1)), txn(2, 3, app(1, 1)), txn(4, 5, r(1, 1, 1))},
		"registers and lists":   {txn(0, 1, w(2, 1)), txn(2, 3, app(1, 1))},
		"lists and registers":   {txn(0, 1, app(1, 1)), txn(2, 3, w(2, 1)), txn(4, 5, r(1, 5))},
	} {
		c := isolation.Checker{Models: isolation.Models()}
		if got := c.Check(transactions); got.Verdict != checker.Unknown {
			t.Errorf("%s: %+v", name, got)
		}
	}
}

// The search for a cycle with a single rw edge is bounded. If it is cut short, Elle's verdict is
// unknown, but only for the models that depend on its result. The strict check has another search.
func TestSearchLimit(t *testing.T) {
	const length = 1500
	var all transactions
	var lists [2][]int
	for key := range 2 {
		for i := range length {
			ops := []isolation.MicroOp{app(key, i)}
			if i == length-1 {
				ops = append(ops, r(1-key))
			}
			all = append(all, txn(0, 9, ops...))
			lists[key] = append(lists[key], i)
		}
	}
	all = append(all, txn(0, 9, r(0, lists[0]...), r(1, lists[1]...)))
	for _, test := range []struct {
		model              isolation.Model
		likeElle, decisive bool
		want               checker.Verdict
	}{
		{isolation.ReadCommitted, true, false, checker.Valid},
		{"consistent-view", true, false, checker.Unknown},
		{"consistent-view", true, true, checker.Valid},
		{"consistent-view", false, false, checker.Valid},
		{isolation.SnapshotIsolation, true, false, checker.Invalid},
	} {
		c := isolation.Checker{
			Models: []isolation.Model{test.model}, LikeElle: test.likeElle, Decisive: test.decisive,
		}
		if got := c.Check(all); got.Verdict != test.want {
			t.Errorf("%+v: %s %v", test, got.Verdict, got.Counts)
		}
	}
}

// single is a register read in the form that a node returns.
func single(key, value int) isolation.MicroOp {
	return isolation.MicroOp{F: isolation.Read, Key: key, Value: value}
}

// empty is a read that returned an empty list.
func empty(key int) isolation.MicroOp {
	return isolation.MicroOp{F: isolation.Read, Key: key, Value: []int{}}
}

// null is a read that returned null, which differs from an empty list.
func null(key int) isolation.MicroOp { return isolation.MicroOp{F: isolation.Read, Key: key} }

func TestElleModelNames(t *testing.T) {
	const g0, g1c = isolation.DirtyWrite, isolation.CircularFlow
	for name, want := range map[string]struct{ forbids, allows string }{
		"PL-1":                  {g0, g1c},
		":PL-2":                 {g1c, isolation.LostUpdate},
		"PL-2+":                 {isolation.ReadSkew, isolation.NonAdjacent},
		"PL-SI":                 {isolation.NonAdjacent, isolation.WriteSkew},
		"prefix":                {isolation.Internal, isolation.LostUpdate},
		"conflict-serializable": {isolation.WriteSkew, g0 + isolation.Process},
		"strong-serializable":   {isolation.WriteSkew + isolation.Realtime, ""},
		"strong-session-PL-1":   {g0 + isolation.Process, g0 + isolation.Realtime},
		"strong-session-PL-2":   {g1c + isolation.Process, g0 + isolation.Realtime},
		"strong-PL-1":           {g0 + isolation.Realtime, g1c},
		"strong-read-committed": {g1c + isolation.Realtime, isolation.ReadSkew},
	} {
		m, err := isolation.ParseModels(name)
		if err != nil || !m[0].Forbids(want.forbids) || m[0].Forbids(want.allows) {
			t.Errorf("%s is %v, %v", name, m, err)
		}
	}
}

// A weak model with real-time order must not hide what another model forbids by process order.
func TestProcessOrderBesideWeakRealtimeModel(t *testing.T) {
	c := isolation.Checker{
		Models: []isolation.Model{"strong-read-uncommitted", "strong-session-serializable"},
	}
	for _, test := range anomalies {
		if strings.HasSuffix(test.want, isolation.Process) &&
			c.Check(test.transactions).Verdict != checker.Invalid {
			t.Errorf("%s is not found", test.want)
		}
	}
}

func TestTransactionWithoutMicroOperationsMayHaveWrittenAnything(t *testing.T) {
	for _, test := range []struct {
		outcome history.Outcome
		model   isolation.Model
		want    checker.Verdict
	}{
		{history.Info, isolation.Serializable, checker.Unknown},
		{history.Fail, isolation.ReadUncommitted, checker.Unknown},
		{history.Fail, isolation.ReadCommitted, checker.Invalid}, // a phantom or an aborted read
		{history.OK, isolation.ReadUncommitted, checker.Invalid},
	} {
		all := transactions{ended(test.outcome, txn(0, 1)), txn(2, 3, r(1, 5))}
		got := isolation.Checker{Models: []isolation.Model{test.model}}.Check(all)
		if got.Verdict != test.want {
			t.Errorf("%+v: got %+v", test, got)
		}
	}
}
