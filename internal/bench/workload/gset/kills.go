package gset

import "maelraft/internal/bench/workload"

// underKills is the workload of a test with kills. It repeats no element from before a kill,
// because that would restore the element if the nodes have lost it.
type underKills struct{ *Workload }

// ForKills implements workload.KillAware.
func (w *Workload) ForKills() workload.Workload { return underKills{w} }

// Retire implements workload.Retirer.
func (w underKills) Retire() { w.retired = w.added }
