package txn

import (
	"math/rand/v2"

	"maelraft/internal/bench/checker/isolation"
	"maelraft/internal/bench/workload"
)

// revisitEvery is the mean number of reads per one of a retired key.
const revisitEvery = 4

// underKills is the workload of registers in a test with kills. A kill retires the keys, so that
// the final reads find them as the kill left them.
type underKills struct {
	*Workload
	retired []int // the keys of the latest kill that had any
}

// ForKills implements workload.KillAware. Lists need no variant, because an append hides no other.
func (w *Workload) ForKills() workload.Workload {
	if w.write == isolation.Append {
		return w
	}
	return &underKills{Workload: w}
}

// Next directs some reads to retired keys, which a node may lack only for a while after a restart.
func (w *underKills) Next(draws *rand.Rand) workload.Operation {
	t := w.Workload.Next(draws).(*Transaction)
	for i, m := range t.MicroOps {
		if m.F == isolation.Read && len(w.retired) > 0 && draws.IntN(revisitEvery) == 0 {
			t.MicroOps[i].Key = w.retired[draws.IntN(len(w.retired))]
		}
	}
	return t
}

// Retire implements workload.Retirer.
func (w *underKills) Retire() {
	if retired := w.keys.Retire(); len(retired) > 0 {
		w.retired = retired
	}
}
