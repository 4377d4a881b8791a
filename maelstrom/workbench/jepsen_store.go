package workbench

import (
	"errors"
	"os"
	"path/filepath"
	"time"

	"maelraft/maelstrom/workbench/internal/jepsenstore"
	"maelraft/maelstrom/workbench/network"
)

// openJepsenStore makes the directory of a maelstrom test with Jepsen's name and links, and starts
// jepsen.log.
func (b *bench) openJepsenStore() (err error) {
	root, workload := b.opts.Store, b.opts.Workload
	if b.dir, err = newStore(root, workload, storeTime+"Z0700", time.Now()); err != nil {
		return err
	}
	name := filepath.Base(b.dir)
	link(root, "current", filepath.Join(workload, name))
	link(filepath.Dir(b.dir), latestLink, name)
	log := appendingFile(filepath.Join(b.dir, "jepsen.log"))
	b.out.CopyTo(log)
	_, err = log.Write([]byte(maelstromBanner + "\n"))
	return err
}

// appendingFile is the path of a file that is opened for each write, so it needs no closing.
type appendingFile string

func (path appendingFile) Write(text []byte) (int, error) {
	f, err := os.OpenFile(string(path), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o644)
	if err != nil {
		return 0, err
	}
	n, err := f.Write(text)
	return n, errors.Join(err, f.Close())
}

// storeJepsenFiles writes the files that users of Maelstrom expect. A write error is only a warning.
func (b *bench) storeJepsenFiles(r Result) {
	if err := jepsenstore.Write(b.dir, b.jepsenRun(r)); err != nil {
		b.out.Warn("WARN " + err.Error())
	}
}

// jepsenRun describes a finished test for jepsenstore.Write and jepsenstore.Results.
func (b *bench) jepsenRun(r Result) jepsenstore.Run {
	least, _ := b.opts.leastOK() // validated
	run := jepsenstore.Run{
		History: b.load.History(), HistoryFile: filepath.Join(b.dir, historyFile),
		MessagesFile: filepath.Join(b.dir, network.MessagesFile),
		LeastOK:      least, Checked: r.Checked, Verdict: r.Verdict,
	}
	if b.cluster != nil { // it may have failed to start
		run.Net = b.cluster.Net.Snapshot()
	}
	return run
}
