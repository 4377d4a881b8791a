package workbench

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"maelraft/maelstrom/workbench/checker"
	"maelraft/maelstrom/workbench/figures"
	"maelraft/maelstrom/workbench/history"
	"maelraft/maelstrom/workbench/internal/diagnosis"
	"maelraft/maelstrom/workbench/internal/subject"
	"maelraft/maelstrom/workbench/load"
	"maelraft/maelstrom/workbench/network"
	"maelraft/maelstrom/workbench/protocol"
	"maelraft/maelstrom/workbench/report"
)

// evidence holds what the bench has observed of a test, besides the history. Its methods decide the
// verdict, and have no access to the nodes or the clients.
type evidence struct {
	plan

	gauge      gauge
	watched    bool           // nodes were polled for their status
	end        time.Duration  // when the last operation of the load had ended
	saturated  bool           // the CPUs were saturated during the load
	failure    error          // what ended the test early, if the test still gets a verdict
	stopped    bool           // the user interrupted the test
	aborted    bool           // a violation ended the test early
	net        *network.Stats // message counts for the statistics; nil means all messages
	finals     *load.Finals
	scenarios  []report.Scenario
	processor  map[string]time.Duration // CPU time of each node during the load
	stalls     []string                 // see findStalls
	violations violationLog
	missed     []missedFault
	missedMu   sync.Mutex // held while the test runs and adds to missed

	// allMessages counts the messages of all phases.
	allMessages network.Stats
	// slownessRuledOut reports that the first finding has a cause that slowness cannot produce.
	slownessRuledOut bool
}

// judge fills in the verdicts, the reasons and the findings.
func (e *evidence) judge(
	ctx context.Context, r *report.Result, h *history.History, f *figures.Facts,
) error {
	j, err := judge(ctx, e.profile, h)
	if err != nil {
		return err
	}
	measured := *r
	explain := func() (atAnySpeed bool) {
		*r = measured
		e.applyRules(judgment{checked: j.checked, causes: slices.Clone(j.causes)}, r, h, f)
		return diagnosis.Explain(r, e.toExplain(h, e.failure))
	}
	if explain() && r.Excused && r.Verdict == checker.Unknown {
		e.slownessRuledOut = true
		explain()
	}
	return nil
}

// toExplain returns the input of the diagnosis. The journal of a running cluster is of no use to
// it, because that lacks the messages between the nodes.
func (e *evidence) toExplain(h *history.History, failure error) diagnosis.Run {
	run := diagnosis.Run{History: h, Failure: failure, Stalls: e.stalls, Stopped: e.stopped}
	if len(e.opts.Cluster) == 0 {
		run.Dir, run.LogDir = e.dir, filepath.Join(e.dir, logsDir)
		run.Storage, run.HasNodeArgs = e.opts.storage(), len(e.opts.NodeArgs) > 0
	}
	return run
}

// storage returns what the options reveal about where the nodes keep their data.
func (o Options) storage() diagnosis.Storage {
	switch {
	case o.hasDirectories() || o.hasNodeArg("--data-dir"):
		return diagnosis.InDirectories
	case isOwnProgram(o.Bin):
		return diagnosis.InMemory
	}
	return diagnosis.UnknownStorage
}

// isOwnProgram reports whether bin is the running executable, by any path or link.
func isOwnProgram(bin string) bool {
	self, _ := os.Executable() // after an error, SameFile gets nil and reports false
	one, _ := os.Stat(self)
	other, _ := os.Stat(bin)
	return os.SameFile(one, other)
}

// applyRules adds the rules of a test to the checker's judgment, and concludes the result.
func (e *evidence) applyRules(j judgment, r *report.Result, h *history.History, f *figures.Facts) {
	j.untimed = e.isUntimed(loading)
	early := e.isUntimed(finishing) || e.failure != nil // the nodes had no time to converge
	if early {
		j.distrustTiming()
	}
	if e.departsFromMaelstrom(r.Violations) {
		j.addOfficial(testRule("changed-course"), checker.Unknown,
			"the strict rules changed the course of the test; "+
				"add --maelstrom-quirks to get Maelstrom's verdict")
	}
	if e.opts.needsSuccess(h) && !e.distortsStats(r.Violations, h) {
		e.judgeStats(&j, h)
	}
	e.judgeDenial(&j, f)
	j.judgeScenarios(e.scenarios)
	j.judgeMissedFaults(e.missed, h)
	if e.stopped {
		others := len(j.causes)
		j.add(testRule("stopped"), checker.Unknown,
			fmt.Sprintf("the test was stopped after %.1f s of load", e.end.Seconds()))
		j.lead(others)
	}
	least, _ := e.opts.leastOK() // validated
	if e.opts.behavior.maelstromStats {
		j.checkAvailability(h.Ops, least) // Maelstrom counts its final operations too
	} else {
		j.checkAvailability(f.Ops, least)
	}
	e.judgeMute(&j, r, f)
	e.judgeViolations(&j, r, h)
	if since, found := f.FindAbsence(); found && len(e.opts.Cluster) > 0 {
		j.failStrictUnless(j.untimed, "outage", fmt.Sprintf(
			"no node served anything for five client timeouts, starting at %.1f s", since.Seconds()))
	}
	if n := r.Finals; n != nil && n.Served < n.Asked {
		others := len(j.causes)
		j.failStrictUnless(early, "final-operations", fmt.Sprintf(
			"%d of %d final operations got no result, although all faults had ended; "+
				"the first was %s",
			n.Asked-n.Served, n.Asked, n.Unserved[0]))
		j.showWith(mostTelling(unserved(inPhase(h.Ops, history.Final))), others)
	}
	r.Raft = e.checkRaft(&j, f.Net)
	j.blameBusy(r.Busy, r.Quirks)
	r.Checked, r.Excused = j.checked, j.downgraded
	if j.strict() != checker.Valid || j.official() != checker.Valid {
		r.Stalls = e.stalls
	}
	e.judgeLeniencies(&j, h)
	r.Conclude(j.causes)
}

// distortsStats reports whether the strict rules may be why a function never succeeded. A malformed
// reply makes only its own operation fail.
func (e *evidence) distortsStats(violations []*protocol.Violation, h *history.History) bool {
	if !e.departsFromMaelstrom(violations) {
		return false
	}
	isSkippedLine := func(v *protocol.Violation) bool {
		return isRejected(v) && e.violations.opOf(v) == nil
	}
	if e.aborted || slices.ContainsFunc(violations, isSkippedLine) {
		return true
	}
	op := checkStats(h.Ops).Op
	return op == nil || op.Code == history.Malformed
}

// judgeStats applies checkStats. A breach belongs to the load if the load alone shows one.
func (e *evidence) judgeStats(j *judgment, h *history.History) {
	phase := finishing
	if checkStats(inPhase(h.Ops, history.Load)).Strict == checker.Invalid {
		phase = loading
	}
	c := checkStats(h.Ops)
	c.Strict = j.downgrade(c.Strict, e.isUntimed(phase))
	c.Official = c.Strict
	j.record(c)
}

// judgeViolations adds the protocol violations and the error that ended the test. If there is such
// an error or a rejected line, these precede the reasons of their severity, which they may explain.
func (e *evidence) judgeViolations(j *judgment, r *report.Result, h *history.History) {
	others := len(j.causes)
	for _, v := range e.violations.firstOfEachRule(r.Violations) {
		op := e.violations.opOf(v)
		j.record(report.Cause{
			Subject: subject.OfViolation(v), Text: v.Error(),
			Official: checker.Valid, Strict: checker.Invalid, Op: op,
			Blocking: isRejected(v) && !isSurplus(v, r) && (op == nil || j.isBlockedBy(op, h)),
		})
	}
	if e.failure != nil {
		j.record(failureCause(e.failure))
	}
	if e.failure != nil || slices.ContainsFunc(r.Violations, isRejected) {
		j.lead(others)
	}
}

// judgeMute reports a node that stopped answering although it could reach a majority.
func (e *evidence) judgeMute(j *judgment, r *report.Result, f *figures.Facts) {
	mute := f.FindMute()
	if mute == nil || e.opts.Scenario != "" { // scenarios block the cluster on purpose
		return
	}
	first := slices.IndexFunc(f.Ops, func(o *history.Op) bool {
		return o.Node == mute.Node && o.Invoked.Time == mute.At
	})
	defer j.showWith(f.Ops[first], len(j.causes))
	switch {
	case e.starvedIn(loading):
		j.failStrictUnless(j.untimed, "mute-node", fmt.Sprintf("node %s: %s", mute.Node, mute.Why))
	case e.saturated:
		j.addStrict(testRule("mute-node"), checker.Unknown, fmt.Sprintf(
			"node %s: %s, but this machine had no idle CPU time: %s",
			mute.Node, mute.Why, e.opts.busyAdvice()))
	default:
		r.Violations = append(r.Violations, mute)
		r.ViolationCount++
		j.addStrict(subject.OfViolation(mute), checker.Invalid, mute.Error())
	}
}

func unserved(ops []*history.Op) []*history.Op {
	return slices.DeleteFunc(slices.Clone(ops), (*history.Op).Served)
}

func inPhase(ops []*history.Op, phases ...history.Phase) []*history.Op {
	return slices.DeleteFunc(slices.Clone(ops), func(o *history.Op) bool { return !slices.Contains(phases, o.Phase) })
}
