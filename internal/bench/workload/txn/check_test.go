package txn_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"strings"
	"testing"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/checker/isolation"
	"maelraft/internal/bench/workload"
	"maelraft/internal/bench/workload/benchtest"
	"maelraft/internal/bench/workload/txn"
	"maelraft/internal/testkit/short"
)

// withModel returns a workload that checks against the given model.
func withModel(
	m isolation.Model, registers bool, writesPerKey int,
) func([]string) workload.Workload {
	return func([]string) workload.Workload {
		o := txn.Defaults()
		o.Models, o.WritesPerKey = []isolation.Model{m}, writesPerKey
		if registers {
			return txn.RWRegister(o)
		}
		return txn.ListAppend(o)
	}
}

// A reply must repeat the request, with the results of the reads. Maelstrom accepts any reply
// with the functions of the workload.
func TestReplyMustMatchRequest(t *testing.T) {
	request := `[["r",1,null],["w",2,3]]`
	for answer, right := range map[string]bool{
		`[["r",1,null],["w",2,3]]`:           true,
		`[["r",1,7],["w",2,3]]`:              true,
		`[["r",1,[7]],["w",2,3]]`:            false,
		`[["r",1,7],["w",2,4]]`:              false,
		`[["r",1,7],["w",2,null]]`:           false,
		`[["r",1,7],["append",2,3]]`:         false,
		`[["r",1,7.0],["w",2,3.0]]`:          false,
		`[["r",5,7],["w",2,3]]`:              false,
		`[["r",1,7]]`:                        false,
		`[["r",1,7],["w",2,3],["r",1,null]]`: false,
	} {
		for _, lenient := range []bool{false, true} {
			op := withModel(isolation.ReadCommitted, true, 4)(nil).Empty("txn").(workload.Operation)
			if err := json.Unmarshal([]byte(request), op.Entry().Value); err != nil {
				t.Fatal(err)
			}
			client := workload.NewClient("n0", func(context.Context, []byte) ([]byte, error) {
				return []byte(`{"type":"txn_ok","in_reply_to":1,"txn":` + answer + `}`), nil
			})
			client.Lenient = lenient
			err := op.Invoke(t.Context(), client)
			var malformed *workload.Malformed
			tolerated := lenient && !strings.Contains(answer, "append")
			if errors.As(err, &malformed) == (right || tolerated) {
				t.Errorf("%s, lenient %v: %v", answer, lenient, err)
			}
		}
	}
}

// The final values of all nodes are compared. A final value counts as the last write only if every
// node returned it.
func TestFinalValues(t *testing.T) {
	for _, test := range []struct {
		name, events string
		registers    bool
		official     checker.Verdict
		want         map[string]int
	}{
		{"one alone", `n0 load ok [["append",1,1]]`, false, checker.Unknown, nil},
		{"one alone", `n0 load ok [["w",1,1]]`, true, checker.Invalid, nil},
		{"only the final reads commit", `n0 load fail [["w",1,1]]
			n0 final ok [["r",1,null]]
			n1 final ok [["r",1,null]]`, true, checker.Invalid, map[string]int{isolation.EmptyGraph: 1}},
		{"lost", `n0 load ok [["w",1,1]]
			n0 final ok [["r",1,null]]
			n1 final ok [["r",1,null]]`, true, checker.Invalid, map[string]int{txn.LostWrite: 1}},
		{"lost in a list", `n0 load ok [["append",1,1]]
			n1 load ok [["append",1,2]]
			n0 final ok [["r",1,[2]]]
			n1 final ok [["r",1,[2]]]`, false, checker.Unknown, map[string]int{txn.LostWrite: 1}},
		{"replaced", `n0 load ok [["w",1,1]]
			n0 load ok [["r",1,1],["w",1,2]]
			n0 final ok [["r",1,1]]
			n1 final ok [["r",1,1]]`, true, checker.Valid, map[string]int{isolation.CyclicVersions: 1}},
		{"replaced for one", `n0 load ok [["w",1,1]]
			n0 load ok [["r",1,1],["w",1,2]]
			n0 final ok [["r",1,1]]`, true, checker.Valid, nil},
		{"different", `n0 load ok [["w",1,1]]
			n0 final ok [["r",1,1]]
			n1 final ok [["r",1,null]]`, true, checker.Invalid, map[string]int{txn.Disagree: 1}},
		{"only the silent node may have it", `n0 load ok [["w",1,1]]
			n0 final info [["r",1,null]]
			n1 final ok [["r",1,null]]`, true, checker.Invalid, map[string]int{checker.SilentNode: 1}},
		{"silent", `n0 load ok [["w",1,1]]
			n0 final ok [["r",1,1]]
			n1 final info [["r",1,null]]`, true, checker.Invalid, map[string]int{checker.SilentNode: 1}},
	} {
		r := benchtest.Read(t, strings.NewReader(file(test.events)),
			withModel(isolation.ReadUncommitted, test.registers, 4))
		if r.Official.Verdict != test.official || !maps.Equal(r.Strict.Counts, test.want) {
			t.Errorf("%s: official %s, strict %v", test.name, r.Official.Verdict, r.Strict.Counts)
		}
	}
}

// A loss precedes the cycle that it causes, and that cycle states no order for the lost append.
func TestLossComesFirstWithItsSize(t *testing.T) {
	events := file(`n0 load ok [["append",1,1]]
		n0 load ok [["append",1,2]]
		n0 load ok [["append",1,3]]
		n0 final ok [["r",1,[3]]]
		n1 final ok [["r",1,[3]]]`)
	r := benchtest.Read(t, strings.NewReader(events),
		withModel(isolation.StrictSerializable, false, 4)).Strict
	if got := r.Anomalies[0].Meaning; !strings.HasPrefix(got, "2 of 3 acknowledged appends") {
		t.Error(got)
	}
	cycle := strings.Join(r.Anomalies[2].Story.Strings(), "\n")
	if !strings.Contains(cycle, "in key 1 is lost") || strings.Contains(cycle, "only then") {
		t.Error(cycle)
	}
}

func TestStaleReadListsTheWriteThatItReturned(t *testing.T) {
	events := file(`n0 load info [["append",1,1]]
		n0 load ok [["append",1,2]]
		n1 load ok [["r",1,[1]]]`)
	r := benchtest.Read(t, strings.NewReader(events),
		withModel(isolation.StrictSerializable, false, 4)).Strict
	if got := r.Anomalies[0].Story[2].Text; !strings.HasPrefix(got, "T3 is [append 1 1]") {
		t.Error(got)
	}
}

// A write of unknown outcome has committed if a transaction has read it, unless the model allows
// reads of aborted writes.
func TestWriteThatWasReadMustRemain(t *testing.T) {
	const lost = `
		n0 final ok [["r",1,null]]
		n1 final ok [["r",1,null]]`
	for _, test := range []struct {
		name, events string
		model        isolation.Model
		want         int
	}{
		{"a register", `n0 load info [["w",1,1]]
			n0 load ok [["r",1,1]]` + lost, isolation.ReadCommitted, 1},
		{"a list", `n0 load info [["append",1,1]]
			n0 load ok [["r",1,[1]]]` + lost, isolation.ReadCommitted, 1},
		{"a dirty read", `n0 load info [["w",1,1]]
			n0 load ok [["r",1,1]]` + lost, isolation.ReadUncommitted, 0},
		{"never read", `n0 load info [["w",1,1]]
			n0 load ok [["r",1,null]]` + lost, isolation.ReadCommitted, 0},
		{"overwritten", `n0 load info [["w",1,1]]
			n0 load ok [["r",1,1],["w",1,2]]
			n0 final ok [["r",1,2]]
			n1 final ok [["r",1,2]]`, isolation.ReadCommitted, 0},
	} {
		registers := !strings.Contains(test.events, "append")
		r := benchtest.Read(t, strings.NewReader(file(test.events)),
			withModel(test.model, registers, 4)).Strict
		if r.Counts[txn.LostWrite] != test.want || (r.Verdict == checker.Valid) != (test.want == 0) {
			t.Errorf("%s: %s, %v", test.name, r.Verdict, r.Counts)
		}
	}
}

// A transaction that was read during the load cannot take effect between the final reads.
func TestWriteThatWasReadIsNotLate(t *testing.T) {
	for read, want := range map[string]int{"null": 0, "[1]": 1} {
		events := file(`n1 load info [["append",1,1]]
			n1 load ok [["r",1,` + read + `]]
			n0 final ok [["r",1,null]]
			n1 final ok [["r",1,[1]]]`)
		r := benchtest.Read(t, strings.NewReader(events),
			withModel(isolation.ReadCommitted, false, 4))
		if r.Strict.Counts[txn.Disagree] != want {
			t.Errorf("after a read of %s: %v", read, r.Strict.Counts)
		}
	}
}

// A lost update rules out the strong models, and a long chain of transactions that all miss one
// write leaves causal consistency undecided.
func TestSummaryAdmitsItsLimit(t *testing.T) {
	short.Skip(t, "it spends the budget of a search")
	var events strings.Builder
	events.WriteString(`n0 load ok [["w",0,1]]
		n0 load ok [["r",1,null],["w",1,1]]
		n0 load ok [["r",1,null],["w",1,2]]`)
	for key := 1; key < 4000; key++ {
		fmt.Fprintf(&events, "\n"+`n0 load ok [["r",0,null],["r",%d,1],["w",%d,1]]`, key, key+1)
	}
	r := benchtest.Read(t, strings.NewReader(file(events.String())),
		withModel(isolation.ReadCommitted, true, 4))
	if !strings.Contains(r.Summary, "read-atomic; the search under stronger models reached") {
		t.Error(r.Summary)
	}
}

func TestSummaryClaimsOnlyWhatIsProven(t *testing.T) {
	const writes = `n0 load ok [["w",1,1]]
		n0 load ok [["w",1,2]]`
	const unordered = "Some writes are unordered, but no anomaly of "
	for last, want := range map[string]string{
		`ok [["r",1,2]]`: "The history satisfies strict-serializable, and nothing stronger",
		`ok [["r",1,1]]`: unordered +
			"strong-session-serializable was found; the stronger models are violated",
		`info [["w",1,3]]` + "\n" + `n0 load ok [["w",1,4]]`: unordered +
			"strict-serializable was found",
	} {
		r := benchtest.Read(t, strings.NewReader(file(writes+"\nn0 load "+last)),
			withModel(isolation.Serializable, true, 4))
		if r.Summary != want {
			t.Errorf("after %s: %s", last, r.Summary)
		}
	}
}

func TestFindingCitesNoModelThatWasNotAskedFor(t *testing.T) {
	for model, want := range map[isolation.Model]string{
		isolation.ReadUncommitted: "under every model",
		isolation.ReadCommitted:   "under every model",
		isolation.Serializable:    "Forbidden by read-atomic",
	} {
		for write, registers := range map[string]bool{"w": true, "append": false} {
			events := file(`n0 load ok [["` + write + `",1,1],["r",1,null]]`)
			r := benchtest.Read(t, strings.NewReader(events), withModel(model, registers, 4))
			if got := r.Strict.Anomalies[0].Meaning; !strings.Contains(got, want) {
				t.Errorf("%s, %s: %s", model, write, got)
			}
		}
	}
}

// file returns a history of sequential transactions. Each line of events has a node, a phase, an
// outcome and a value.
func file(events string) string {
	text := `{"workload":"txn","nodes":["n0","n1"]}` + "\n"
	for i, line := range strings.Split(events, "\n") {
		e := strings.Fields(line)
		for j, kind := range []string{"invoke", e[2]} {
			text += fmt.Sprintf(
				`{"index":%d,"process":%d,"node":%q,"phase":%q,"type":%q,"f":"txn","value":%s}`+"\n",
				2*i+j, i, e[0], e[1], kind, e[3])
		}
	}
	return text
}
