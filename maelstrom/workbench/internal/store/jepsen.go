package workbench

import (
	"errors"
	"os"
	"path/filepath"
	"slices"

	"maelraft/maelstrom/workbench/checker/isolation"
)

// openJepsenStore makes the directory of the test with Jepsen's name and links, and starts
// jepsen.log.
func (p *plan) openJepsenStore() (err error) {
	root, workload := p.opts.Store, p.opts.Workload
	if p.dir, err = newStore(root, workload, storeTime+"Z0700", p.unstored); err != nil {
		return err
	}
	name := filepath.Base(p.dir)
	link(root, "current", filepath.Join(workload, name), p.unstored)
	link(filepath.Dir(p.dir), latestLink, name, p.unstored)
	log := appendingFile{filepath.Join(p.dir, "jepsen.log"), p.unstored}
	p.out.CopyTo(log)
	_, err = log.Write([]byte(p.opts.caller.banner + "\n"))
	return err
}

// appendingFile is a file of the store that is opened for each write, so it needs no closing.
type appendingFile struct {
	path     string
	unstored *storeErrors
}

func (a appendingFile) Write(text []byte) (n int, err error) {
	f, err := os.OpenFile(a.path, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o644)
	if err == nil {
		n, err = f.Write(text)
		err = errors.Join(err, f.Close())
	}
	a.unstored.add(filepath.Base(a.path), err)
	return n, err
}

// ruledOutModels returns Elle's names of the weakest consistency models that forbid one of the
// anomalies, and of the stronger ones.
func ruledOutModels(anomalies []string) (weakest, stronger []string) {
	for _, m := range isolation.Models() {
		name := string(m)
		if m == isolation.StrictSerializable {
			name = "strong-serializable"
		}
		weakerForbids := func(anomaly string) bool {
			return m.Forbids(anomaly) && !slices.Contains(isolation.RuledOut(anomaly), m)
		}
		switch {
		case slices.ContainsFunc(anomalies, weakerForbids):
			stronger = append(stronger, name)
		case slices.ContainsFunc(anomalies, m.Forbids):
			weakest = append(weakest, name)
		}
	}
	return weakest, stronger
}
