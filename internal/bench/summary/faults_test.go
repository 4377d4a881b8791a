package summary

import (
	"strings"
	"testing"
	"time"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/figures"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/result"
)

func TestFaultsOfSeveralTestsAddUp(t *testing.T) {
	one := figures.Faults{
		Effective: map[string]int{"kill": 0, "loss": 1}, Dropped: 3,
		Requests: 9, Served: 7, WithoutMajority: 1,
		OtherErrors: []figures.ErrorCount{{Code: history.Timeout, Count: 1}},
	}
	sum := one
	sum.Add(figures.Faults{})
	sum.Add(one)
	const want = "Withstood 2 faults (loss) and 6 dropped messages. No effect: kill. " +
		"Served 14 of 18 requests. Of the other 4, 2 went to a node without a majority, and 2 " +
		"timed out."
	got := strings.Join(append(FaultNotes(sum), loadNotes(sum, figures.Unserved{Count: 4})...), " ")
	if got != want || one.Effective["loss"] != 1 {
		t.Errorf("%s\nThe first test now has %v.", got, one.Effective)
	}
}

func TestNoFaultIsWithstoodUnlessWritesResume(t *testing.T) {
	f := figures.Faults{
		Effective: map[string]int{"kill": 1}, Uncounted: true,
		Stops: figures.Stops{Failing: 1, At: time.Second},
	}
	const one = "Tested with 1 fault (kill). " +
		"At 1.0 s, writes stopped and did not resume."
	if got := strings.Join(FaultNotes(f), " "); got != one {
		t.Error(got)
	}
	f.Add(figures.Faults{Effective: map[string]int{"kill": 1}})
	const sum = "Tested with 2 faults (kill). In 1 test, writes stopped and did not resume."
	if got := strings.Join(FaultNotes(f), " "); got != sum {
		t.Error(got)
	}
}

func TestLossOfACutIsToldOnce(t *testing.T) {
	for tells, want := range map[bool]int{false: 1, true: 0} {
		f := result.Finding{Text: "It is lost.", TellsCut: tells}
		r := result.Result{Verdict: checker.Invalid, Findings: []result.Finding{f}}
		r.Faults.Disks.Lost = map[string]int64{"n0/log": 7}
		if got := HeadlineOf(r).Remarks; len(got) != want {
			t.Errorf("the advice tells it: %v; got %q", tells, got)
		}
	}
}

func TestLossesOfTwoCutsAreToldInThePlural(t *testing.T) {
	f := figures.Faults{Effective: map[string]int{"power-cut": 1}} // a crash followed the second
	for range 2 {
		f.Disks.AddCut("n0", figures.Losses{Lost: map[string]int64{"n0/log": 7}})
	}
	if got := GuessNotes(f); len(got) != 1 || !strings.HasPrefix(got[0], "The power cuts lost") {
		t.Errorf("got %q", got)
	}
}
