package driver

import (
	"fmt"
	"log/slog"
	"time"

	"maelraft/raft"
)

// A state machine that hangs looks like a cluster without a quorum: Raft goes on, but no request
// ends. So the driver names the call. It does nothing else, because the call may only be slow.

// Hung returns an error while a call of the state machine has not returned for three seconds, or
// for 30 if it captures or restores the state. The error names the method and the entry. Hung takes
// no lock, and also works while the driver stops.
func (d *Driver[C, R]) Hung() error {
	for i := range d.replica.health.machine {
		if err := d.replica.health.machine[i].hung(); err != nil {
			return err
		}
	}
	return nil
}

// machineCall is a kind of call of the state machine.
type machineCall int

const (
	inApply machineCall = iota
	inQuery
	inSnapshot
	inRestore
	machineCalls
)

// describe names a call of a machine that has executed an index, and says how long it may take.
func (c machineCall) describe(executed raft.Index) (what string, limit time.Duration) {
	switch c {
	case inApply:
		return fmt.Sprintf("Apply of entry %d", executed+1), callHangsAfter
	case inQuery:
		return fmt.Sprintf("Query after entry %d", executed), callHangsAfter
	case inSnapshot:
		return fmt.Sprintf("Snapshot after entry %d", executed), snapshotHangsAfter
	}
	return fmt.Sprintf("Restore after entry %d", executed), snapshotHangsAfter
}

// machineWatch has a watch for each kind of call.
type machineWatch [machineCalls]callWatch

func (m *machineWatch) enter(c machineCall) *callWatch { return m[c].enter() }

// sample looks for a call that hangs, and logs the start and the end of that.
func (m *machineWatch) sample(log *slog.Logger, executed raft.Index) {
	for c := range machineCalls {
		began, ended := m[c].sample(c.describe(executed))
		if began {
			log.Warn("STATE MACHINE HUNG: this node answers no request until the call returns",
				"error", m[c].found.Load().err)
		}
		if ended > 0 {
			log.Warn("the call of the state machine has returned", "after", ended)
		}
	}
}
