package judge

import (
	"cmp"
	"encoding/json"
	"slices"
	"strings"
	"sync"

	"maelraft/maelstrom/workbench/history"
	"maelraft/maelstrom/workbench/internal/wording"
	"maelraft/maelstrom/workbench/protocol"
	"maelraft/maelstrom/workbench/report"
)

// maxViolations is how many violations of each rule are kept. The limit is per rule, so that a
// frequent violation cannot hide a rare one.
const maxViolations = 5

// protocolRule identifies a rule of the protocol. The bench has a fixed number of them.
type protocolRule struct {
	asks string
	mild bool
	null bool // it was read as empty
}

func ruleOf(v *protocol.Violation, op *history.Op) protocolRule {
	rule := protocolRule{asks: v.Asks, mild: v.Mild}
	if op != nil {
		rule.asks, rule.null = wording.RuleOf(v.Why), op.NullReply != nil
	}
	return rule
}

// ViolationLog counts violations and keeps the first of each rule. It is safe for concurrent use.
type ViolationLog struct {
	mu     sync.Mutex
	kept   []*protocol.Violation
	ops    map[*protocol.Violation]*history.Op // of those kept that are about a reply to a client
	byRule map[protocolRule]int
	count  int
}

// Add records a violation, and reports whether it is the first of its rule.
func (l *ViolationLog) Add(v *protocol.Violation) (first bool) { return l.addFor(nil, v) }

// addFor is Add for a violation in a reply to op, which may be nil.
func (l *ViolationLog) addFor(op *history.Op, v *protocol.Violation) (first bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.byRule == nil {
		l.byRule, l.ops = map[protocolRule]int{}, map[*protocol.Violation]*history.Op{}
	}
	rule := ruleOf(v, op)
	l.count++
	if l.byRule[rule]++; l.byRule[rule] <= maxViolations {
		l.kept, l.ops[v] = append(l.kept, v), op
	}
	return l.byRule[rule] == 1
}

// opOf returns the operation whose reply is the violation, or nil.
func (l *ViolationLog) opOf(v *protocol.Violation) *history.Op {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.ops[v]
}

// all returns the violations that were kept, earliest first, and the number of all violations.
func (l *ViolationLog) all() ([]*protocol.Violation, int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	byTime := func(a, b *protocol.Violation) int { return cmp.Compare(a.At, b.At) }
	return slices.SortedStableFunc(slices.Values(l.kept), byTime), l.count
}

// firstOfEachRule returns the first violation of each rule.
func (l *ViolationLog) firstOfEachRule(all []*protocol.Violation) (first []*protocol.Violation) {
	seen := map[protocolRule]bool{}
	for _, v := range all {
		if rule := ruleOf(v, l.opOf(v)); !seen[rule] {
			seen[rule] = true
			first = append(first, v)
		}
	}
	return first
}

// noteMalformed records each malformed reply as a protocol violation.
func (e *Evidence) noteMalformed() {
	for _, o := range e.History.Ops {
		if text, found := o.Violation(); found {
			v := &protocol.Violation{Node: o.Node, Why: text, At: o.Returned.Time}
			e.Violations.addFor(o, v)
		}
	}
}

// Violated reports whether a node has committed a protocol violation that counts for the verdict.
func (e *Evidence) Violated() bool {
	hasViolation := func(o *history.Op) bool {
		_, found := o.Violation()
		return found
	}
	_, count := e.Violations.all()
	return !e.Test.Rules.Quirks && (count > 0 || slices.ContainsFunc(e.History.Ops, hasViolation))
}

// departsFromMaelstrom reports whether the strict rules have changed the course of the test, so
// that it cannot show that Maelstrom would accept the nodes. They have if a violation ended the
// test, or if the bench rejected a line: Maelstrom accepts such a line or silences the node.
func (e *Evidence) departsFromMaelstrom(violations []*protocol.Violation) bool {
	return !e.Test.Rules.Quirks && (e.Aborted || slices.ContainsFunc(violations, isRejected))
}

// isRejected reports whether the bench has discarded the line that broke the protocol.
func isRejected(v *protocol.Violation) bool { return !v.Mild }

// isSurplus reports whether a skipped line went to a client although no client lacked a reply. It
// then explains no other finding. With quirks, it has silenced its node.
func isSurplus(v *protocol.Violation, r *report.Result) bool {
	var m struct{ Dest string }
	if r.Quirks || r.Unserved.Count > 0 || json.Unmarshal([]byte(v.Line), &m) != nil {
		return false
	}
	return strings.TrimRight(m.Dest, "0123456789") == "c"
}
