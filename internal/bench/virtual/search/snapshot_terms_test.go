package search

import (
	"path/filepath"
	"strings"
	"testing"

	"maelraft/internal/bench/virtual"
	"maelraft/internal/testkit/short"
	"maelraft/scripts/python"
)

// playScripted plays the clusters in which each receiver meets each sender, until one breaks a
// rule. The program is the Raft with snapshots, in which pairs of texts have been replaced.
func playScripted(t *testing.T, edits ...string) *virtual.Finding {
	t.Helper()
	skipIfShort(t)
	program := withSnapshots(t)
	// Like many correct leaders, this one never backs up below a match index.
	base := python.Edit(t, "../../../../docs/course/solutions/raft.py",
		"and prev_index > 1:", "and prev_index > max(1, self.match_index[peer]):")
	program.Args[2] = python.Edit(t, filepath.Join(filepath.Dir(base), "snapshots.py"), edits...)
	var numbers []int
	for i := range 50 {
		numbers = append(numbers, 1+len(cells)+1+i)
	}
	config := Config{Program: program, Clusters: 1, Snapshots: true, Tables: true}
	_, f := playSearch(t, config, numbers...)
	return f
}

const (
	adoptsTerm    = `self.observe_term(body["term"])`
	restartsTimer = "self.reset_election_timer()"
	readsReply    = `self.observe_term(reply["term"])
            if self.role != raft.LEADER`
)

func TestScriptsFindMistakesWithSnapshots(t *testing.T) {
	short.SkipLong(t, "it searches each seeded bug")
	for _, c := range []struct{ name, old, new, rule, says string }{
		{
			"a deposed leader's is installed", `if not self.is_stale(body["term"]):`, "if True:",
			virtual.RuleReactions, "it installed",
		},
		{"its term is not adopted", adoptsTerm, "pass", virtual.RuleReactions, "asked for votes"},
		{"the timer runs on", restartsTimer, "pass", virtual.RuleReactions, "timed out"},
		{
			"the reply's term is ignored", readsReply, "if self.role != raft.LEADER",
			virtual.RuleReactions, "went on",
		},
		{
			"it clears the vote", restartsTimer,
			restartsTimer + "; self.store.set_term(self.store.term, None)", "one-vote-per-term", "",
		},
		{
			"compaction drops the stored vote", `"voted_for": self.voted_for`, `"voted_for": None`,
			"one-vote-per-term", "restarted",
		},
		{
			"the reply counts for a newer one",
			`self.match_index[peer] = max(self.match_index[peer], snapshot["index"])`,
			`self.match_index[peer] = self.store.snapshot["index"]`, virtual.RuleNoCatchUp, "",
		},
		{
			"the store shares a loaded one", `dict(self.store.snapshot["values"])`,
			`self.store.snapshot["values"]`, "not-linearizable", "",
		},
		{
			"the store shares an installed one", `dict(snapshot["values"])`, `snapshot["values"]`,
			"not-linearizable", "",
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			f := playScripted(t, c.old, c.new)
			if f == nil || f.Rule != c.rule || !strings.Contains(f.Text, c.says) {
				t.Errorf("got %+v, want %s with %q", f, c.rule, c.says)
			}
		})
	}
}

// This Raft fills in the term of its reply before it adopts the snapshot's, stops waiting for a
// reply after 50 ms, and only answers a snapshot that arrives again.
func TestScriptsAcceptAnUnusualRaft(t *testing.T) {
	f := playScripted(t,
		adoptsTerm, `if vars(self).get("last") == message:
            return self.net.reply(message, {"type": "install_snapshot_res", "term": body["term"]})
        self.last, before = message, self.store.term
        `+adoptsTerm,
		"super().reset(storage)", "super().reset(storage); self.last = None",
		`"install_snapshot_res", "term": self.store.term`, `"install_snapshot_res", "term": before`,
		"term, snapshot =", "sent = self.net.now(); term, snapshot =",
		readsReply, `if self.net.now() > sent + 0.05:
                return
            `+readsReply)
	if f != nil {
		t.Errorf("got %+v", f)
	}
}
