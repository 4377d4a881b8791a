package uniqueids

import "maelraft/internal/bench/workload"

// underKills is the workload of a test with kills. A restarted node must answer again, and must not
// start its ids over.
type underKills struct{ *Workload }

// ForKills implements workload.KillAware.
func (w *Workload) ForKills() workload.Workload { return underKills{w} }

// FinalNeedsKill implements workload.LossChecker.
func (underKills) FinalNeedsKill() bool { return true }

// Final asks for one more id.
func (underKills) Final() []workload.Operation { return []workload.Operation{&Generate{}} }
