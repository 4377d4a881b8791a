package echo

import "maelraft/internal/bench/workload"

// underKills is the workload of a test with kills. A restarted node must answer again.
type underKills struct{ *Workload }

// ForKills implements workload.KillAware.
func (w *Workload) ForKills() workload.Workload { return underKills{w} }

// FinalNeedsKill implements workload.LossChecker.
func (underKills) FinalNeedsKill() bool { return true }

// Final asks for one more echo.
func (underKills) Final() []workload.Operation {
	return []workload.Operation{&Echo{Texts{Sent: []byte(`"Please echo once more"`)}}}
}
