package judge

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/cluster/network"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/raft/course"
	"maelraft/internal/bench/raft/raftcheck"
	"maelraft/internal/bench/raft/scenario"
	"maelraft/internal/bench/result"
	"maelraft/maelstrom/transport"
)

const twoLeaders = `{"id":1,"src":"n0","dest":"n2","sent_ns":1,"body":{"type":"append_entries","term":1}}
{"id":2,"src":"n1","dest":"n2","sent_ns":2,"body":{"type":"append_entries","term":1}}
{"note":"2 messages"}
`

// withJournal returns the evidence of a test of three nodes that has stored a journal.
func withJournal(t *testing.T, journal string) *Evidence {
	e := evidenceOf("read")
	e.Dir, e.Test.Output.MessagesLimit = t.TempDir(), 1
	path := filepath.Join(e.Dir, network.MessagesFile)
	if err := os.WriteFile(path, []byte(journal), 0o600); err != nil {
		t.Fatal(err)
	}
	return e
}

// twoVotes is a journal in which n2 votes twice, and restart one line that may go between.
const (
	twoVotes = `{"id":1,"src":"n2","dest":"n0","sent_ns":1,"body":` + vote + `}
%s{"id":4,"src":"n2","dest":"n1","sent_ns":4,"body":` + vote + `}
{"note":"all messages"}
`
	vote    = `{"type":"request_vote_res","term":1,"vote_granted":true}`
	restart = `{"id":2,"src":"c0","dest":"n2","sent_ns":2,"body":{"type":"init"}}` + "\n"
)

func TestOnlyProvenViolationsOfRaftCount(t *testing.T) {
	_, oneLeader, _ := strings.Cut(twoLeaders, "\n")
	doubleVote, lostVote := fmt.Sprintf(twoVotes, ""), fmt.Sprintf(twoVotes, restart)
	plain := func(*Evidence) {}
	flag := func(e *Evidence) { e.Test.Rules.Raft = true }
	stored := func(e *Evidence) { e.Test.Nodes.HasDirectories = true }
	staged := func(e *Evidence) { e.Test.Load.Scenarios = []scenario.Scenario{{}} }
	graded := func(e *Evidence) { e.Test.Rules.Raft, e.Test.Caller.Challenge = true, "raft-safety" }
	of := func(journal string, edit edit) *Evidence {
		e := withJournal(t, journal)
		e.Facts.Net.ServersByType = map[string]int{"append_entries": 2}
		edit(e)
		return e
	}
	checkRule(t, brokenRaft, map[string]ruleCase{
		"two votes":              {of(doubleVote, plain), "one-vote-per-term valid/invalid"},
		"with --raft":            {of(doubleVote, flag), "one-vote-per-term invalid/invalid"},
		"no election":            {of(twoLeaders, plain), ""},
		"none in a scenario":     {of(twoLeaders, staged), "one-leader-per-term valid/invalid"},
		"too few messages":       {of(oneLeader, plain), ""},
		"a lost vote":            {of(lostVote, stored), "one-vote-per-term valid/invalid"},
		"nowhere to keep it":     {of(lostVote, plain), ""},
		"nowhere, with --raft":   {of(lostVote, flag), "raft unknown/unknown"},
		"nowhere, in the course": {of(lostVote, graded), "one-vote-per-term invalid/invalid"},
	})
	for journal, want := range map[string]string{
		oneLeader: "no reply to RequestVote", lostVote: "one-vote-per-term is broken, but a node",
	} {
		if r := judged(of(journal, flag)); !strings.Contains(strings.Join(r.Reasons, " "), want) {
			t.Errorf("got %q, want %q", r.Reasons, want)
		}
	}
}

func TestResultSaysHowFarRaftWasChecked(t *testing.T) {
	flag := func(e *Evidence) { e.Test.Rules.Raft = true }
	wiped := func(e *Evidence) {
		e.Facts.Net.ServersByType = map[string]int{"append_entries": 2}
		e.History.Notes = []history.Note{{F: "start-wipe"}}
	}
	const empty = `{"note":"no messages"}` + "\n"
	for name, c := range map[string]struct {
		journal string
		edits   []edit
		want    bool
	}{
		"no message":           {empty, []edit{flag}, true},
		"none before an error": {empty, []edit{flag, failing(errBroken)}, false},
		"some before an error": {twoLeaders, []edit{flag, failing(errBroken)}, true},
		"none before a wipe":   {twoLeaders, []edit{wiped}, true},
	} {
		e := withJournal(t, c.journal)
		for _, edit := range c.edits {
			edit(e)
		}
		if r := judged(e).Raft; (r != nil) != c.want {
			t.Errorf("%s: got %+v", name, r)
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
		e.Facts.Net.ServersByType = map[string]int{"sync": 2}
		r := judged(e).Raft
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
	if r := judged(e).Raft; r == nil || len(r.Findings) != 1 || r.Names != names {
		t.Errorf("got %+v", r)
	}
}

func TestPostponedRuleLeavesVerdictValid(t *testing.T) {
	found := raftcheck.Result{
		Messages: 1, Rules: []result.RaftRule{{Name: "election-restriction", Violations: 1}},
	}
	for name, wantReasons := range map[string]int{"raft-replication": 0, "raft-safety": 1} {
		if got := raftCauses(found, course.Find(name)[0].Postponed()); len(got) != wantReasons {
			t.Errorf("%s: the causes are %+v", name, got)
		}
	}
}

func TestJournalThatLacksMessagesProvesNoMissingRaft(t *testing.T) {
	found := raftcheck.Result{Inconclusive: []string{"the journal is cut"}}
	found.Note, found.Counts = "it is cut", true
	if got := describe(reported(raftCauses(found, nil))); got != "raft unknown/unknown" {
		t.Errorf("got %q", got)
	}
}

func TestBrokenRaft(t *testing.T) {
	counts := func(journal string, edits ...edit) *Evidence {
		e := withJournal(t, journal)
		e.Test.Rules.Raft = true
		for _, edit := range edits {
			edit(e)
		}
		return e
	}
	_, oneLeader, _ := strings.Cut(twoLeaders, "\n")
	oneLeader = strings.Replace(oneLeader, "2 messages", "1 messages", 1)
	noJournal := func(e *Evidence) { e.Dir, e.Test.Output.MessagesLimit = t.TempDir(), 0 }
	postponing := func(e *Evidence) { e.Test.Caller.Postponed = []string{"commit-by-majority"} }
	checkRule(t, brokenRaft, map[string]ruleCase{
		"a broken rule":    {counts(twoLeaders), "one-leader-per-term invalid/invalid"},
		"no Raft":          {counts(`{"note":"0 messages"}` + "\n"), "raft invalid/invalid"},
		"no journal":       {counts("", noJournal), "raft unknown/unknown"},
		"a stage's duties": {counts(oneLeader, postponing), ""},
	})
}

func TestNodesWithoutMessagesHaveNoRaftResult(t *testing.T) {
	for name, edit := range map[string]edit{
		"no journal": func(e *Evidence) { e.Dir = t.TempDir() },
		"none kept":  func(e *Evidence) { e.Test.Output.MessagesLimit = 0 },
		"a cluster":  func(e *Evidence) { e.Test.Nodes.Cluster = []*transport.Remote{{}} },
		"no Raft":    func(e *Evidence) { e.Test.Nodes.RaftNames = "" },
	} {
		e := withJournal(t, twoLeaders)
		e.Test.Nodes.RaftNames = "epoch=term"
		edit(e)
		if r := judged(e); r.Raft != nil || r.Verdict != checker.Valid {
			t.Errorf("%s: got %+v", name, r)
		}
	}
}
