package workbench

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"maelraft/maelstrom/workbench/checker"
	"maelraft/maelstrom/workbench/network"
	"maelraft/maelstrom/workbench/report"
)

const twoLeaders = `{"id":1,"src":"n0","dest":"n2","sent_ns":1,"body":{"type":"append_entries","term":1}}
{"id":2,"src":"n1","dest":"n2","sent_ns":2,"body":{"type":"append_entries","term":1}}
{"note":"2 messages"}
`

// planWithJournal returns the plan of a test of three nodes that has stored a journal.
func planWithJournal(t *testing.T, o Options, journal string) *plan {
	p := &plan{
		opts: o, dir: t.TempDir(), nodes: []string{"n0", "n1", "n2"}, journal: &network.Journal{},
	}
	writeFile(t, p.dir, network.MessagesFile, journal)
	return p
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
		p, j := planWithJournal(t, Options{Raft: c.raft}, c.journal), judgment{}
		r := p.checkRaft(&j, network.Stats{ServersByType: map[string]int{"append_entries": 2}})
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
		p := planWithJournal(t, Options{}, journal)
		r := p.checkRaft(&judgment{}, network.Stats{ServersByType: map[string]int{"sync": 2}})
		if (r != nil) != want {
			t.Errorf("%s: got %+v", fields, r)
		}
	}
}

func TestNodeThatIsNoRaft(t *testing.T) {
	o := toyOptions(t, 0.2)
	r, text, err := run(t, "", o)
	if err != nil || r.Verdict != checker.Valid || r.Raft != nil || strings.Contains(text, "Raft:") {
		t.Fatal(err, text)
	}
	writeFile(t, r.Store, network.MessagesFile, twoLeaders)
	checked, text := mustCheck(t, CheckOptions{Raft: true}, r.Store)
	if checked.Verdict != checker.Invalid || !strings.Contains(text, "one-leader-per-term (§5.2)") {
		t.Error(text)
	}
	onlyHistory := CheckOptions{Files: []string{filepath.Join(r.Store, historyFile)}, Raft: true}
	if _, err := Check(t.Context(), onlyHistory, io.Discard); err == nil {
		t.Error("check --raft accepted a history without messages")
	}

	o.Raft = true
	r, text, err = run(t, "", o)
	if err != nil || r.Verdict != checker.Invalid || !strings.Contains(text, "recognizable Raft message") {
		t.Error(err, text)
	}
}

func TestRaftNeedsMessages(t *testing.T) {
	for _, change := range []func(*Options){
		func(o *Options) { o.MessagesLimit = 0 },
		func(o *Options) { o.NodeCount = 1 },
		func(o *Options) { o.Cluster = []string{"a", "b"} },
	} {
		o := DefaultOptions()
		o.Raft = true
		if change(&o); o.validateRaft() == nil {
			t.Errorf("accepted %+v", o)
		}
	}
}

func TestAbortedTestKeepsRaftFindings(t *testing.T) {
	o := toyOptions(t, 0.01)
	var ran *bench
	mustRun(t, "", o, func(b *bench) { ran = b })
	var out strings.Builder
	ran.opts.Raft, ran.nodes, ran.out = true, []string{"n0", "n1", "n2"}, report.NewPrinter(&out, false)
	writeFile(t, ran.dir, network.MessagesFile, twoLeaders)
	r := ran.giveUp(io.ErrUnexpectedEOF)
	stored, _ := os.ReadFile(filepath.Join(ran.dir, resultsFile))
	const finding = "one-leader-per-term"
	if r.Verdict != checker.Unknown || !strings.Contains(out.String(), finding+" (") || !strings.Contains(string(stored), finding) {
		t.Errorf("verdict %s, output %s", r.Verdict, &out)
	}
}

func TestRaftNamesReachTheCheckAndTheReplay(t *testing.T) {
	const names = "push=append_entries,epoch=term"
	journal := strings.ReplaceAll(twoLeaders, `"append_entries","term"`, `"push","epoch"`)
	p := planWithJournal(t, Options{RaftNames: names}, journal)
	if r := p.checkRaft(&judgment{}, network.Stats{}); r == nil || len(r.Findings) != 1 || r.Names != names {
		t.Errorf("got %+v", r)
	}
	program, err := virtualOutput{Store: "store"}.program("", "", names, nil)
	if command := programCommand("maelraft replay", program); err != nil || !strings.Contains(command, names) {
		t.Errorf("got %s, %v", command, err)
	}
	if with(DefaultOptions(), Options{RaftNames: "push=?"}).Validate() == nil {
		t.Error("a draft was accepted as the names")
	}
}
