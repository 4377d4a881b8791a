package judge

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"maelraft/maelstrom/workbench/checker"
	"maelraft/maelstrom/workbench/internal/course"
	"maelraft/maelstrom/workbench/internal/raftcheck"
	"maelraft/maelstrom/workbench/network"
	"maelraft/maelstrom/workbench/report"
)

const twoLeaders = `{"id":1,"src":"n0","dest":"n2","sent_ns":1,"body":{"type":"append_entries","term":1}}
{"id":2,"src":"n1","dest":"n2","sent_ns":2,"body":{"type":"append_entries","term":1}}
{"note":"2 messages"}
`

// withJournal returns the evidence of a test of three nodes that has stored a journal.
func withJournal(t *testing.T, journal string) *Evidence {
	e := &Evidence{Dir: t.TempDir()}
	e.Test.Nodes.Names, e.Test.Output.MessagesLimit = []string{"n0", "n1", "n2"}, 1
	path := filepath.Join(e.Dir, network.MessagesFile)
	if err := os.WriteFile(path, []byte(journal), 0o600); err != nil {
		t.Fatal(err)
	}
	return e
}

func TestRaftFindingsCountOnlyWithTheFlag(t *testing.T) {
	_, oneLeader, _ := strings.Cut(twoLeaders, "\n")
	for _, c := range []struct {
		journal  string
		raft     bool
		findings int
		want     checker.Verdict
	}{
		{twoLeaders, false, 1, checker.Valid},
		{twoLeaders, true, 1, checker.Invalid},
		{oneLeader, true, 0, checker.Unknown}, // most rules cannot be checked
	} {
		e, j := withJournal(t, c.journal), judgment{}
		e.Test.Rules.Raft = c.raft
		r := e.checkRaft(&j, network.Stats{ServersByType: map[string]int{"append_entries": 2}})
		wrongVerdict := j.strict() != c.want || j.official() != c.want
		if len(r.Findings) != c.findings || r.Counts != c.raft || wrongVerdict {
			t.Errorf("%+v: got %+v, %+v", c, r, j)
		}
	}
}

func TestRaftIsFoundByItsFields(t *testing.T) {
	for fields, want := range map[string]bool{
		`"term":1,"prev_index":0,"prev_term":0`: true,
		`"term":1,"log":[1],"commit":1`:         false,
	} {
		journal := strings.ReplaceAll(twoLeaders, `"append_entries","term":1`, `"sync",`+fields)
		e := withJournal(t, journal)
		r := e.checkRaft(&judgment{}, network.Stats{ServersByType: map[string]int{"sync": 2}})
		if (r != nil) != want {
			t.Errorf("%s: got %+v", fields, r)
		}
	}
}

func TestRaftNamesReachTheCheck(t *testing.T) {
	const names = "push=append_entries,epoch=term"
	journal := strings.ReplaceAll(twoLeaders, `"append_entries","term"`, `"push","epoch"`)
	e := withJournal(t, journal)
	e.Test.Nodes.RaftNames = names
	if r := e.checkRaft(&judgment{}, network.Stats{}); r == nil || len(r.Findings) != 1 ||
		r.Names != names {
		t.Errorf("got %+v", r)
	}
}

func TestPostponedRuleLeavesVerdictValid(t *testing.T) {
	found := raftcheck.Result{Raft: report.Raft{
		Messages: 1, Rules: []report.RaftRule{{Name: "election-restriction", Violations: 1}},
	}}
	for name, wantReasons := range map[string]int{"raft-replication": 0, "raft-safety": 1} {
		var j judgment
		j.addRaft(found, course.Find(name)[0].Postponed())
		if len(j.causes.Reasons(false)) != wantReasons {
			t.Errorf("%s: the reasons are %q", name, j.causes.Reasons(false))
		}
	}
}
