package systemtest

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/result/resultfile"
	"maelraft/internal/bench/store"
)

// nilSet is a node of broadcast or g-set that tells no peer, and has null for an empty set.
func nilSet(field string) func(*sketch) {
	return func(n *sketch) {
		var has []int
		add := func(m letter) {
			if e := m.int("message") + m.int("element"); !slices.Contains(has, e) {
				has = append(has, e)
			}
			n.ok(m, nil)
		}
		n.on["broadcast"], n.on["add"] = add, add
		n.on["read"] = func(m letter) { n.ok(m, fields{field: has}) }
	}
}

const nullNote = "null, which counts as an empty list"

func TestNullListIsANote(t *testing.T) {
	t.Parallel()
	for workload, field := range map[string]string{"broadcast": "messages", "g-set": "value"} {
		for _, quirks := range []bool{false, true} {
			o := Flags{NodeCount: 1, Seed: 3, MaelstromQuirks: quirks}
			r, text := mistake{node: nilSet(field), options: o}.run(t, workload)
			if r.Strict != checker.Valid || r.Official != checker.Valid || r.NullLists == 0 {
				t.Errorf("%s, quirks %t: %d nulls: %q", workload, quirks, r.NullLists, r.Reasons)
			}
			ofHistory := outputOfCheck(t, filepath.Join(r.Store, store.HistoryFile))
			for _, text := range []string{text, outputOfCheck(t, r.Store), ofHistory} {
				wantInAnswer(t, text, "VALID", nullNote)
			}
		}
	}
}

// Maelstrom accepts null for the messages of a key, but not for the object of all keys.
func TestOnlyANullObjectIsAViolation(t *testing.T) {
	t.Parallel()
	for _, polled := range []any{nil, fields{"0": nil}} {
		r, _ := mistake{node: forgetfulLog(polled)}.run(t, "kafka")
		isList, isNoted := polled != nil, r.NullLists > 0
		if r.Unserved.Count > 0 || (r.ViolationCount == 0) != isList || isNoted != isList {
			t.Errorf("%v: %+v, %d nulls, %v", polled, r.Unserved, r.NullLists, r.Violations)
		}
	}
}

func TestStoredNullListIsANote(t *testing.T) {
	t.Parallel()
	const dir = "../testdata/runs/88b39656/null-list"
	if !strings.Contains(readFile(t, dir, resultfile.Name), `"verdict": "invalid"`) {
		t.Fatal("the stored run has not failed")
	}
	wantInAnswer(t, outputOfCheck(t, dir), "VALID", nullNote)
	if r := checkPath(t, dir); r.Strict != checker.Valid {
		t.Errorf("the reasons are %q", r.Histories[0].Reasons)
	}
}
