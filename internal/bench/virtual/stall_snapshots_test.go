package virtual

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"maelraft/internal/testkit/short"
	"maelraft/scripts/python"
)

// snapshotsDriver runs the Raft with snapshots, in which pairs of texts have been replaced. It
// takes a snapshot after each entry.
func snapshotsDriver(t *testing.T, edits ...string) *Driver {
	t.Helper()
	file := python.Edit(t, plantsDir+"/snapshots.py", edits...)
	args := []string{"-S", file, "--snapshot-entries", "1"}
	return newDriver(t, Config{Bin: python.Require(t), Args: args})
}

// In behind, n0 commits and compacts an entry that n2 lacks, and has another one after it.
var behind = after(Calm{Running: []string{"n0", "n2"}}, withLeader(
	write("n0", 1), delivery("n0", "n1", "append_entries", 4),
	delivery("n1", "n0", "append_entries_res", 5), write("n0", 2))...)

func TestStallsAtSnapshotsAreExplained(t *testing.T) {
	short.Skip(t, whyStallsAreSlow)
	const (
		isIgnored = `self.bug == "snapshot-reply-ignored"`
		isHandled = `self.on_install_snapshot(message)`
		isNew     = `if is_new or`
	)
	cases := []struct {
		name, old, replacement string
		stall
	}{
		{"reply ignored", isIgnored, "True", stall{
			"", behind, RuleNoCatchUp, "n2 answers", adviceSnapshotReply,
		}},
		{"not installed", isNew, "if", stall{
			"", behind, RuleNoCatchUp, "n2 has answered a snapshot", "",
		}},
		{"no handler", isHandled, `self.net.reply(message, {"type": "error", "term": 0})`, stall{
			"", behind, RuleNoCatchUp, "n2 answers InstallSnapshot with an error", "",
		}},
		{"ignored", isHandled, "pass", stall{
			"", behind, RuleNoSteadyLeader, "It has not answered that.", "",
		}},
		{"never sent", "self.install_snapshot(peer)", "pass", stall{
			"", behind, RuleNoSteadyLeader, "n2 campaigns", "",
		}},
		{"last chunk never sent", `"data": snapshot["values"],
        }, on_reply)`, `"data": snapshot["values"], "done": False,
        }, lambda reply: None)`, stall{
			"", behind, RuleNoCatchUp, "a chunk of a snapshot up to index 2", "",
		}},
	}
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			c.check(t, snapshotsDriver(t, c.old, c.replacement))
		})
	}
}

func TestSolutionKeepsItsDiskSmall(t *testing.T) {
	short.Skip(t, "a Python node syncs 100 writes")
	dir := t.TempDir()
	program := []string{"-S", "-B", python.Edit(t, plantsDir+"/snapshots.py"), "--data-dir", dir}
	c, err := newDriver(t, Config{Bin: python.Require(t), Args: program}).Start(1, 1)
	if err != nil {
		t.Fatal(err)
	}
	actions := []Action{do(Wake, "n0")}
	for value := range 100 {
		actions = append(actions, write("n0", value))
	}
	for _, a := range actions {
		if _, err := c.Do(a); err != nil {
			t.Fatal(err)
		}
	}
	journal, err := os.ReadFile(filepath.Join(dir, "journal"))
	entries := bytes.Count(journal, []byte(`"op"`))
	if served := c.Check().Served; err != nil || served != 100 || entries >= 10 {
		t.Errorf("after %d writes, the disk has %d entries (%v)", served, entries, err)
	}
}

func TestLeaderIsRightToIgnoreAnEarlierTerm(t *testing.T) {
	short.Skip(t, whyStallsAreSlow)
	d := snapshotsDriver(t, `self.bug == "snapshot-reply-ignored"`, `reply["term"] < term`,
		`self.observe_term(body["term"])`, "pass")
	stall{"", behind, RuleNoCatchUp, "but with an earlier term", ""}.check(t, d)
}
