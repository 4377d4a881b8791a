package systemtest

import (
	"strings"
	"testing"

	"maelraft/internal/testkit/short"
	"maelraft/scripts/python"
)

const (
	// oneVote gives n0 a single vote, twice.
	oneVote = `{"version":1,"seed":1,"nodes":5,"actions":[
{"id":1,"do":"wake","node":"n0"},
{"id":2,"do":"deliver","node":"n1","src":"n0","type":"request_vote","cause":1},
{"id":3,"do":"deliver","node":"n0","src":"n1","type":"request_vote_res","cause":2},
{"id":4,"do":"deliver","node":"n0","src":"n1","type":"request_vote_res","cause":2}]}`
	// readAtDeposed misses a write, which Maelstrom's rules accept: they ignore error 20.
	readAtDeposed = `{"version":1,"seed":1,"nodes":3,"actions":[
{"id":1,"do":"wake","node":"n0"},
{"id":2,"do":"deliver","node":"n1","src":"n0","type":"request_vote","cause":1},
{"id":3,"do":"deliver","node":"n0","src":"n1","type":"request_vote_res","cause":2},
{"id":4,"do":"wake","node":"n1"},
{"id":5,"do":"deliver","node":"n2","src":"n1","type":"request_vote","cause":4},
{"id":6,"do":"deliver","node":"n1","src":"n2","type":"request_vote_res","cause":5},
{"id":7,"do":"write","node":"n1","value":1},
{"id":8,"do":"deliver","node":"n2","src":"n1","type":"append_entries","cause":7},
{"id":9,"do":"deliver","node":"n1","src":"n2","type":"append_entries_res","cause":8},
{"id":10,"do":"read","node":"n0"}]}`
)

func TestStaleReadHasItsNeedsAndItsAdviceEverywhere(t *testing.T) {
	short.Skip(t, "it starts a cluster of Python nodes twice")
	t.Parallel()
	const needs = "This run needs: a read at n0, a deposed leader (step 10)."
	const advice = "The leader did not hear from a majority"
	file := writeTemp(t, "schedule.json", readAtDeposed)
	r := runVirtual(t, "replay", append(onPythonRaft(t, file), "--bug", "stale-read")...)
	r.expect(t, 1, needs, "Advice: "+advice, "[clock: ")
	if r.Finding.Needs != needs {
		t.Errorf("the document has the needs %q", r.Finding.Needs)
	}
	page := readFile(t, r.Store, "report.html")
	for text, want := range map[string]bool{
		needs: true, advice: true,
		"by the strict rules": false, "--maelstrom-quirks": false, "each set of rules": false,
	} {
		if strings.Contains(page, text) != want {
			t.Errorf("the page has %q: %v", text, !want)
		}
	}
}

func TestFormulaIsBlamedOnlyWithoutFaults(t *testing.T) {
	short.Skip(t, "it starts dozens of Python processes")
	t.Parallel()
	file := writeTemp(t, "schedule.json", oneVote)
	for _, c := range []struct {
		edits    []string
		needs    string
		isBlamed bool
	}{
		{[]string{"nodes // 2 + 1", "nodes // 2"}, "needs no fault", true},
		{[]string{
			"self.votes.add(peer)", "self.votes.add(len(self.votes))",
			"self.callbacks.pop(body", "self.callbacks.get(body",
		}, "a second time", false},
	} {
		r := runVirtual(t, "replay", file,
			"--bin", python.Require(t), "--", "-S", python.Edit(t, raftFile, c.edits...))
		r.expect(t, 1, "Broken: elected-by-majority", c.needs)
		if strings.Contains(r.text, "A majority of n nodes") != c.isBlamed {
			t.Errorf("want the formula: %v\n%s", c.isBlamed, r.text)
		}
	}
}

// On the wall clock, this history would get the advice to store the data before each reply.
func TestShrunkRunGetsNoAdviceOfAWorkload(t *testing.T) {
	short.Skip(t, "it starts a dozen Python processes")
	t.Parallel()
	file := writeTemp(t, "schedule.json", strings.NewReplacer(
		`"nodes":3`, `"nodes":3,"disks":true`,
		`{"id":10,"do":"read","node":"n0"}`,
		`{"id":10,"do":"restart","node":"n0"},{"id":11,"do":"cas","node":"n0","from":1,"value":2}`,
	).Replace(readAtDeposed))
	refusesItself := python.Edit(t, raftFile, `error(11, "this node is not the leader")`,
		`self.registers.apply(message["body"])`)
	r := runVirtual(t, "replay", file, "--bin", python.Require(t), "--", "-S", refusesItself)
	r.expect(t, 1, "error 20")
	if strings.Contains(r.text, "Advice:") {
		t.Error(r.text)
	}
}
