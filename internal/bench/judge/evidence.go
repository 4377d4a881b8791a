package judge

import (
	"slices"
	"time"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/cluster/load"
	"maelraft/internal/bench/cluster/network"
	"maelraft/internal/bench/cluster/protocol"
	"maelraft/internal/bench/figures"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/options/spec"
	"maelraft/internal/bench/raft/raftcheck"
	"maelraft/internal/bench/result"
)

// Evidence is what the bench has observed of a test. A run fills in Violations and Gauge while the
// nodes run, and the rest by the time they have stopped.
type Evidence struct {
	Test    spec.Test
	Dir     string // of the run in the store
	History *history.History
	Facts   *figures.Facts // the raw data of the load

	Gauge       Gauge
	Violations  ViolationLog
	Missed      []MissedFault
	End         time.Duration // when the last operation of the load had ended
	Saturated   bool          // the CPUs were saturated during the load
	Finals      *load.Finals
	Scenarios   []result.Scenario
	Stalls      []string      // describe the nodes that left input unread or a line unfinished
	AllMessages network.Stats // of all phases
	Disks       figures.Disks
	DiskFailure error // why a fault of a disk has not had its full effect
	Watched     bool  // the kernel has reported the nodes' syncs to the bench
	RefusedRing bool  // see disk.Watched
	// AlwaysSaturated is Saturated for the whole test.
	AlwaysSaturated bool

	// RecordEnding sets these.
	Failure error // what ended the test early, unless one of the next two is set
	Stopped bool  // the user interrupted the load
	Aborted bool  // a violation ended the test early
	isVoid  bool  // Failure means that the bench could not run the test as requested

	// Decide adds these before it applies the rules.
	checked checker.Result
	mute    *protocol.Violation // see figures.Facts.FindMute
	raft    *raftcheck.Result   // nil if the messages were not checked
	raftErr error               // why they were not, although they count

	isFile bool // maelraft check has read the history; only it sets stored
	stored Stored
	played *Played // nil unless the run is in virtual time
}

// isLive reports whether the evidence is that of a test that has just run in real time.
func (e *Evidence) isLive() bool { return !e.isFile && e.played == nil }

// complete derives the rest of the evidence.
func (e *Evidence) complete(checked checker.Result) {
	e.checked = checked
	if e.endedByError() {
		e.checked = e.provenPart(checked)
	}
	if e.stored.Run == nil && !e.History.Foreign { // a run has recorded its violations
		e.noteMalformed()
	}
	if !e.isLive() {
		return
	}
	e.raft, e.raftErr = e.checkRaft()
	// Scenarios block the cluster on purpose, and a node that has crashed is silent anyway.
	if len(e.Test.Load.Scenarios) == 0 && e.Failure == nil {
		e.mute = e.load().FindMute()
	}
}

// summarize adds to r the parts of the evidence that its causes are about.
func (e *Evidence) summarize(r *result.Result) {
	r.Checked = e.checked
	if e.raft != nil && (e.raft.Messages > 0 || e.Failure == nil) {
		r.Raft = &e.raft.Raft
	}
	if !e.isLive() {
		return
	}
	r.Saturated = e.Saturated
	r.MaxOutage = e.Test.Rules.MaxOutage
	r.Finals = e.Finals
	r.Scenarios = e.Scenarios
	r.Busy = e.busyReason()
	r.Unserved = CountUnserved(e.History)
	r.NullLists = CountNullLists(e.History)
	r.Violations = e.Violations.Kept()
	r.ViolationCount = e.Violations.Total()
	if e.isMuteAViolation() {
		r.Violations = append(r.Violations, e.mute)
		r.ViolationCount++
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
