package virtual

import (
	"testing"

	"maelraft/internal/short"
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
			"", behind, RuleNoCatchUp, "n2 answers", adviceSnapshotReply, false,
		}},
		{"not installed", isNew, "if", stall{
			"", behind, RuleNoCatchUp, "n2 has answered a snapshot", "", true,
		}},
		{"no handler", isHandled, `self.net.reply(message, {"type": "error", "term": 0})`, stall{
			"", behind, RuleNoCatchUp, "n2 answers InstallSnapshot with an error", "", true,
		}},
		{"last chunk never sent", `"data": snapshot["values"],
        }, on_reply)`, `"data": snapshot["values"], "done": False,
        }, lambda reply: None)`, stall{
			"", behind, RuleNoCatchUp, "a chunk of a snapshot up to index 2", "", true,
		}},
	}
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			if c.slow {
				short.Skip(t, "the calm phase gives Python nodes many turns")
			}
			t.Parallel()
			c.check(t, snapshotsDriver(t, c.old, c.replacement))
		})
	}
}

func TestLeaderIsRightToIgnoreAnEarlierTerm(t *testing.T) {
	short.Skip(t, "the calm phase gives Python nodes many turns")
	d := snapshotsDriver(t, `self.bug == "snapshot-reply-ignored"`, `reply["term"] < term`,
		`self.observe_term(body["term"])`, "pass")
	stall{"", behind, RuleNoCatchUp, "but with an earlier term", "", true}.check(t, d)
}
