package judge

import (
	"encoding/json"
	"slices"
	"strings"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/cluster/protocol"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/result/subject"
)

// noteMalformed records each malformed reply as a protocol violation.
func (e *Evidence) noteMalformed() {
	for _, o := range slices.Concat(e.History.Ops, e.History.FinalWrites) {
		if text, found := o.Violation(); found {
			v := &protocol.Violation{Node: o.Node, Why: text, At: o.Returned.Time}
			e.Violations.AddFor(o, v)
		}
	}
}

// violations reports the first violation of each rule of the protocol. They may explain the other
// causes if the bench has rejected a line, a node was mute, or an error has ended the test.
func violations(e *Evidence) (all []cause) {
	position := rankOrdinary
	if e.hasRejectedLine() || e.isMuteAViolation() || e.Failure != nil {
		position = rankEnding
	}
	for _, v := range e.Violations.FirstOfEachRule() {
		c := forStrict(subject.OfViolation(v), checker.Invalid, v.Error())
		c.Op = e.Violations.OpOf(v)
		c.Blocking = isRejected(v) && !e.isSurplus(v) && (c.Op == nil || e.isBlockedBy(c.Op))
		c.rank = position
		all = append(all, c)
	}
	return all
}

// changedCourse reports a test that cannot show that Maelstrom would accept the nodes.
func changedCourse(e *Evidence) []cause {
	if !e.departsFromMaelstrom() {
		return nil
	}
	return []cause{forOfficial(testRule("changed-course"), checker.Unknown,
		"the strict rules changed the course of the test; "+
			"add --maelstrom-quirks to get Maelstrom's verdict")}
}

// departsFromMaelstrom reports whether the strict rules have changed the course of a live test.
// They have if a violation ended the test, or if the bench rejected a line: Maelstrom accepts such
// a line or silences the node.
func (e *Evidence) departsFromMaelstrom() bool {
	return !e.isFile && !e.Test.Rules.Quirks && (e.Aborted || e.hasRejectedLine())
}

func (e *Evidence) hasRejectedLine() bool {
	return slices.ContainsFunc(e.Violations.Kept(), isRejected)
}

// isRejected reports whether the bench has discarded the line that broke the protocol.
func isRejected(v *protocol.Violation) bool { return !v.Mild }

// isSurplus reports whether a skipped line went to a client although no client lacked a reply. It
// then explains no other finding. With quirks, it has silenced its node.
func (e *Evidence) isSurplus(v *protocol.Violation) bool {
	var m struct{ Dest string }
	if e.Test.Rules.Quirks || json.Unmarshal([]byte(v.Line), &m) != nil {
		return false
	}
	return strings.TrimRight(m.Dest, "0123456789") == "c" && CountUnserved(e.History).Count == 0
}

// isBlockedBy reports whether malformed replies like that to op can explain why Maelstrom rejects
// a history: no such operation succeeded, or a final one failed and results are only missing.
func (e *Evidence) isBlockedBy(op *history.Op) bool {
	if op.Code != history.Malformed {
		return false
	}
	succeeded := func(o *history.Op) bool {
		return o.Outcome == history.OK && o.Entry().F == op.Entry().F
	}
	if !slices.ContainsFunc(e.History.Ops, succeeded) {
		return true
	}
	failedAlike := func(o *history.Op) bool {
		return o.Code == history.Malformed && brokenRule(o) == brokenRule(op)
	}
	failedFinal := slices.ContainsFunc(InPhase(e.History.Ops, history.Final), failedAlike)
	return failedFinal && !hasSafetyAnomaly(e.checked.Official)
}
