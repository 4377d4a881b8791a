package judge

import (
	"encoding/json"
	"strings"
	"testing"

	"maelraft/maelstrom/workbench/history"
	"maelraft/maelstrom/workbench/internal/diagnosis"
)

// unreadAfter returns the evidence of a test of lin-kv in which n0 has failed its final read. The
// note is as in "start-kill n1 n2".
func unreadAfter(note string, edits ...edit) *Evidence {
	e := evidenceOf("read unavailable final n1, read timeout final", finals(0, 1))
	e.Test.Load.Workload = "lin-kv"
	words := strings.Fields(note)
	value, _ := json.Marshal(map[string][]string{"nodes": words[1:]})
	n := history.Note{F: words[0], Value: value}
	e.History.Notes = []history.Note{n, n} // a node counts once
	for _, edit := range edits {
		edit(e)
	}
	return e
}

func withoutDirectories(e *Evidence) { e.Test.Nodes.Storage = diagnosis.UnknownStorage }

func TestLostDataExcusesUnservedFinals(t *testing.T) {
	const invalid = "final-operations valid/invalid #1"
	const unknown = "final-operations valid/unknown #1"
	ofSets := func(e *Evidence) { e.Test.Load.Workload = "g-set" }
	checkRule(t, unservedFinals, map[string]ruleCase{
		"all are killed":          {unreadAfter("start-kill n0 n1 n2"), invalid},
		"a minority is wiped":     {unreadAfter("start-wipe n1"), invalid},
		"a majority is wiped":     {unreadAfter("start-wipe n1 n2"), unknown},
		"only the wiped fails":    {unreadAfter("start-wipe n0"), unknown},
		"a minority in memory":    {unreadAfter("start-kill n1", withoutDirectories), invalid},
		"a majority in memory":    {unreadAfter("start-kill n1 n2", withoutDirectories), unknown},
		"a pause loses nothing":   {unreadAfter("start-pause n1 n2", withoutDirectories), invalid},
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
		"has killed 2 of 3 nodes":       unreadAfter("start-kill n1 n2", withoutDirectories),
	} {
		if text := unservedFinals(e)[0].Text; !strings.Contains(text, want) {
			t.Errorf("%q lacks %q", text, want)
		}
	}
}
