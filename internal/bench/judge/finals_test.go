package judge

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"maelraft/internal/bench/cluster/load"
	"maelraft/internal/bench/faults"
	"maelraft/internal/bench/history"
)

// unreadAfter returns the evidence of a test of lin-kv in which n0 has failed its final read. The
// note is as in "start-kill n1 n2".
func unreadAfter(note string, edits ...edit) *Evidence {
	e := evidenceOf("read unavailable final n1, read timeout final", finals(0, 1))
	e.Test.Load.NeedsMajority = true
	words := strings.Fields(note)
	value, _ := json.Marshal(map[string][]string{"nodes": words[1:]})
	n := history.Note{F: words[0], Value: value}
	e.History.Notes = []history.Note{n, n} // a node counts once
	for _, edit := range edits {
		edit(e)
	}
	return e
}

func TestLostDataExcusesUnservedFinals(t *testing.T) {
	const invalid = "final-operations valid/invalid #1"
	const unknown = "final-operations valid/unknown #1"
	ofSets := func(e *Evidence) { e.Test.Load.NeedsMajority = false }
	checkRule(t, unservedFinals, map[string]ruleCase{
		"all are killed":          {unreadAfter("start-kill n0 n1 n2"), invalid},
		"a minority is wiped":     {unreadAfter("start-wipe n1"), invalid},
		"a majority is wiped":     {unreadAfter("start-wipe n1 n2"), unknown},
		"only the wiped fails":    {unreadAfter("start-wipe n0"), unknown},
		"sets need no majority":   {unreadAfter("start-wipe n1 n2", ofSets), invalid},
		"only safety is demanded": {unreadAfter("start-kill n1", safetyOnly), ""},
	})
}

func TestUnservedFinalsSayWhatWasLost(t *testing.T) {
	staysDown := func(e *Evidence) { e.Finals.Down = []string{"n1"} }
	for want, e := range map[string]*Evidence{
		"although all faults had ended": unreadAfter("start-kill n1"),
		"although a majority was up":    unreadAfter("start-kill n1", staysDown),
		"has wiped 2 of 3 nodes":        unreadAfter("start-wipe n1 n2"),
	} {
		if text := unservedFinals(e)[0].Text; !strings.Contains(text, want) {
			t.Errorf("%q lacks %q", text, want)
		}
	}
}

func TestWipesExcuseRequestsThatHadNoChanceBefore(t *testing.T) {
	t.Parallel()
	// wipe hits the nodes after some operations, and leaves the final read of n0 unserved.
	wipe := func(after int, nodes ...string) edit {
		return func(e *Evidence) {
			value, _ := json.Marshal(map[string][]string{"nodes": nodes})
			at := history.Moment{Index: 2 * after}
			e.History.Notes = []history.Note{{Moment: at, F: "start-wipe", Value: value}}
			e.Test.Load.NeedsMajority = true
			e.Finals = &load.Finals{Asked: 1, Failed: []string{"n0"}}
		}
	}
	noFinals := func(e *Evidence) { e.Finals = nil }
	served := func(e *Evidence) { e.Finals.Served = 1 }
	noWipe := func(e *Evidence) { e.History.Notes = nil; e.Finals.Failed = nil }
	failed, majority := often("cas timeout"), []string{"n1", "n2"}
	for name, c := range map[string]struct {
		e    *Evidence
		want bool
	}{
		"wiped at once":     {evidenceOf(failed, wipe(0, majority...)), true},
		"had a chance":      {evidenceOf(failed, wipe(9, majority...)), false},
		"but was cut off":   {evidenceOf(failed, wipe(9, majority...), isolated), true},
		"served until then": {evidenceOf("cas mismatch,"+failed, wipe(1, majority...)), true},
		"a minority":        {evidenceOf(failed, wipe(0, "n1")), false},
		"no final reads":    {evidenceOf(failed, wipe(0, majority...), noFinals), false},
		"serves at the end": {evidenceOf(failed, wipe(0, majority...), served), false},
		"no wipe":           {evidenceOf(failed, wipe(0), noWipe), false},
	} {
		if c.e.stoppedAfterLoss() != c.want {
			t.Errorf("%s: want %v", name, c.want)
		}
		isExplained := strings.Contains(c.e.denial()[0].Text, "lost their data")
		if isExplained != c.want || (c.want && !c.e.excusesFailures()) {
			t.Errorf("%s: %s", name, c.e.denial()[0].Text)
		}
	}
}

func TestDenialAdvisesALongerTestIfAllClientsWaited(t *testing.T) {
	t.Parallel()
	for last, want := range map[struct {
		at   time.Duration
		kind string
	}]bool{
		{1500 * time.Millisecond, ""}: true, {1500 * time.Millisecond, faults.Kill}: false,
		{500 * time.Millisecond, ""}: false, {3 * time.Second, ""}: false,
	} {
		e := evidenceOf("read timeout, read timeout")
		e.Test.Load.TimeLimit = 2 * time.Second
		e.Facts.Phases = []faults.Phase{{}, {At: last.at, Kind: last.kind}}
		if text := e.denial()[0].Text; strings.Contains(text, "--time-limit") != want {
			t.Errorf("%+v: %s", last, text)
		}
	}
}

func TestFaultsMayLeaveNoTimeForTheFirstElection(t *testing.T) {
	t.Parallel()
	cutAt := func(at time.Duration) edit {
		return func(e *Evidence) {
			isolated(e)
			e.History.Workload = "lin-kv"
			e.Facts.Phases[1].At = at
		}
	}
	refused, early := often("read unavailable")+"read final", cutAt(load.FirstElection)
	for name, c := range map[string]struct {
		e    *Evidence
		want bool
	}{
		"cut before it":      {evidenceOf(refused, early), true},
		"cut after it":       {evidenceOf(refused, cutAt(load.FirstElection+time.Second)), false},
		"another error":      {evidenceOf(often("read timeout")+"read final", early), false},
		"no leader at all":   {evidenceOf(often("read unavailable"), early), false},
		"a leader has shown": {evidenceOf("write,"+refused, early), false},
	} {
		if got := c.e.excusesFailures(); got != c.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}
