package search

import (
	"path/filepath"
	"testing"

	"maelraft/scripts/python"
)

func TestRollbacksFindACommitIndexThatIsTooLow(t *testing.T) {
	skipIfShort(t)
	const (
		lost    = "acknowledged-entries-stay"
		raise   = "max(self.commit_index, min("
		figure2 = `max(0 if body["leader_commit"] > self.commit_index else self.commit_index, min(`
		accept  = "covered = "
		lower   = `self.commit_index = min(self.commit_index, body["leader_commit"])
        covered = `
	)
	for _, c := range []struct{ name, rule, file, old, replacement string }{
		{"correct", "", "raft.py", raise, raise},
		{"as in Figure 2", "", "raft.py", raise, figure2},
		{"at any request", lost, "raft.py", raise, "max(0, min("},
		{"at a heartbeat", lost, "snapshots.py", accept, `if not body["entries"]: ` + lower},
		{"at entries", lost, "snapshots.py", accept, `if body["entries"]: ` + lower},
		{
			"at a restart", lost, "snapshots.py",
			"self.commit_index = self.last_applied = self.store", "self.last_applied = self.store",
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			config := Config{Program: withSnapshots(t), Clusters: 1, Snapshots: true, Tables: true}
			edited := python.Edit(t, "../../../../docs/course/solutions/"+c.file, c.old,
				c.replacement)
			config.Program.Args[2] = filepath.Join(filepath.Dir(edited), "snapshots.py")
			first, got := 2+len(cells)+snapshotTermsLength+raceRounds*len(snapshotRaces), ""
			if _, f := playSearch(t, config, first, first+1); f != nil {
				got = f.Rule
			}
			if got != c.rule {
				t.Errorf("got %q, want %q", got, c.rule)
			}
		})
	}
}
