package judge

import (
	"slices"
	"time"

	"maelraft/maelstrom/workbench/checker"
	"maelraft/maelstrom/workbench/figures"
	"maelraft/maelstrom/workbench/history"
	"maelraft/maelstrom/workbench/internal/observe"
	"maelraft/maelstrom/workbench/internal/raftcheck"
	"maelraft/maelstrom/workbench/internal/spec"
	"maelraft/maelstrom/workbench/load"
	"maelraft/maelstrom/workbench/network"
	"maelraft/maelstrom/workbench/protocol"
	"maelraft/maelstrom/workbench/report"
)

// Evidence is what the bench has observed of a test. A run fills in Violations and Gauge while the
// nodes run, and the rest by the time they have stopped.
type Evidence struct {
	Test    spec.Test
	Dir     string // of the run in the store
	History *history.History
	Facts   *figures.Facts // the raw data of the load

	Gauge       observe.Gauge
	Violations  observe.ViolationLog
	Missed      []MissedFault
	End         time.Duration // when the last operation of the load had ended
	Saturated   bool          // the CPUs were saturated during the load
	Failure     error         // what ended the test early
	Stopped     bool          // the user interrupted the test
	Aborted     bool          // a violation ended the test early
	Finals      *load.Finals
	Scenarios   []report.Scenario
	Stalls      []string      // describe the nodes that left input unread or a line unfinished
	AllMessages network.Stats // of all phases
	Disks       figures.Disks
	DiskFailure error // why a fault of a disk has not had its full effect
	Watched     bool  // the kernel has reported the nodes' syncs to the bench
	RefusedRing bool  // see disk.Watched

	// Judge and Stored.Causes add the rest before they apply the rules.
	checked checker.Result
	mute    *protocol.Violation // see figures.Facts.FindMute
	raft    *raftcheck.Result   // nil if the messages were not checked
	raftErr error               // why they were not, although they count
	isFile  bool                // maelraft check has read the history; only it sets stored
	stored  Stored
}

// complete derives the rest of a live test's evidence.
func (e *Evidence) complete(checked checker.Result) {
	e.checked = checked
	e.noteMalformed()
	e.raft, e.raftErr = e.checkRaft()
	if len(e.Test.Load.Scenarios) == 0 { // scenarios block the cluster on purpose
		e.mute = e.load().FindMute()
	}
}

// load returns the load in which the nodes had to serve requests. That is empty for a file, and for
// a test in which the nodes need not serve any.
func (e *Evidence) load() *figures.Facts {
	if e.isFile || e.Test.Rules.SafetyOnly {
		return &figures.Facts{}
	}
	return e.Facts
}

// InPhase returns the operations of a phase.
func InPhase(ops []*history.Op, phase history.Phase) []*history.Op {
	isOther := func(o *history.Op) bool { return o.Phase != phase }
	return slices.DeleteFunc(slices.Clone(ops), isOther)
}
