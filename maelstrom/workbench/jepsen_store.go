package workbench

import (
	"path/filepath"

	"maelraft/maelstrom/workbench/internal/jepsenstore"
)

// jepsenRun describes a finished test for jepsenstore.Write and jepsenstore.Results.
func (b *bench) jepsenRun(r Result) jepsenstore.Run {
	least, _ := b.opts.leastOK() // validated
	run := jepsenstore.Run{
		History: b.load.History(), HistoryFile: filepath.Join(b.dir, historyFile),
		LeastOK: least, Checked: r.Checked, Verdict: r.Verdict,
	}
	if b.cluster != nil { // it may have failed to start
		run.Net = b.cluster.Net.Snapshot()
	}
	return run
}
