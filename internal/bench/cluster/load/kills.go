package load

import (
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/workload"
)

// This file passes kills and outcomes on to a workload that protects its updates against kills.

// Killed reports that nodes have been killed. A workload.Retirer learns of that before it draws
// its next operation. Any goroutine may call Killed.
func (r *Run) Killed() {
	r.killed.Store(true)
	r.everKilled.Store(true)
}

// retireAfterKill tells the workload if nodes have been killed since the last call.
func (r *Run) retireAfterKill() {
	if w, ok := r.Listener.(workload.Retirer); ok && r.killed.Swap(false) {
		w.Retire()
	}
}

// observe tells the workload that an operation has completed.
func (r *Run) observe(op *history.Op) {
	if w, ok := r.Listener.(workload.Observer); ok {
		w.Observe(op)
	}
}
