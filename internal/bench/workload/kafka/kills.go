package kafka

import (
	"maps"
	"math/rand/v2"
	"sync"

	"maelraft/internal/bench/workload"
)

// underKills is the workload of a test with kills. A later commit would hide a lost one, so a kill
// ends the commits of each key that has had one. Sends and polls go on, since they hide nothing.
type underKills struct {
	*Workload
	commits *commitFilter
}

// ForKills implements workload.KillAware.
func (w *Workload) ForKills() workload.Workload {
	return underKills{w, &commitFilter{committed: map[string]bool{}}}
}

// Next implements workload.Workload.
func (w underKills) Next(draws *rand.Rand) workload.Operation {
	o := w.Workload.Next(draws)
	if poll, ok := o.(*Poll); ok {
		poll.filter = w.commits
	}
	return o
}

// Retire implements workload.Retirer.
func (w underKills) Retire() { w.commits.retire() }

// commitFilter withholds the commits of retired keys. It is safe for concurrent use. A nil
// commitFilter withholds none.
type commitFilter struct {
	mu                 sync.Mutex
	committed, retired map[string]bool
}

func (f *commitFilter) retire() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.retired = maps.Clone(f.committed)
}

// withheld returns the retired ones among the keys of a poll, and records that the client commits
// the others.
func (f *commitFilter) withheld(keys []string) (retired []string) {
	if f == nil {
		return nil
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, key := range keys {
		f.committed[key] = true
		if f.retired[key] {
			retired = append(retired, key)
		}
	}
	return retired
}
