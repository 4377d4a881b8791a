package judge

import (
	"cmp"
	"slices"
	"sync"

	"maelraft/internal/bench/cluster/protocol"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/result/wording"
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
		rule.asks = brokenRule(op)
		rule.null = op.NullReply != nil
	}
	return rule
}

// brokenRule returns the rule that a reply has broken. Earlier releases stored it only in the text.
func brokenRule(op *history.Op) string {
	if op.Rule != "" {
		return op.Rule
	}
	text, _ := op.Violation()
	return wording.RuleOf(text)
}

// ViolationLog counts violations and keeps the first of each rule. It is safe for concurrent use.
type ViolationLog struct {
	mu     sync.Mutex
	first  []*protocol.Violation
	ops    map[*protocol.Violation]*history.Op // of those kept that are about a reply to a client
	byRule map[protocolRule]int
	count  int
}

// Add records a violation, and reports whether it is the first of its rule.
func (l *ViolationLog) Add(v *protocol.Violation) (first bool) { return l.AddFor(nil, v) }

// AddFor is Add for a violation in a reply to op, which may be nil.
func (l *ViolationLog) AddFor(op *history.Op, v *protocol.Violation) (first bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.byRule == nil {
		l.byRule = map[protocolRule]int{}
		l.ops = map[*protocol.Violation]*history.Op{}
	}
	rule := ruleOf(v, op)
	l.count++
	l.byRule[rule]++
	if l.byRule[rule] <= maxViolations {
		l.first = append(l.first, v)
		l.ops[v] = op
	}
	return l.byRule[rule] == 1
}

// OpOf returns the operation whose reply is the violation, or nil.
func (l *ViolationLog) OpOf(v *protocol.Violation) *history.Op {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.ops[v]
}

// Kept returns the violations that were kept, earliest first.
func (l *ViolationLog) Kept() []*protocol.Violation {
	l.mu.Lock()
	defer l.mu.Unlock()
	byTime := func(a, b *protocol.Violation) int { return cmp.Compare(a.At, b.At) }
	return slices.SortedStableFunc(slices.Values(l.first), byTime)
}

// Total returns the number of all violations.
func (l *ViolationLog) Total() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.count
}

// FirstOfEachRule returns the first violation of each rule.
func (l *ViolationLog) FirstOfEachRule() (first []*protocol.Violation) {
	seen := map[protocolRule]bool{}
	for _, v := range l.Kept() {
		if rule := ruleOf(v, l.OpOf(v)); !seen[rule] {
			seen[rule] = true
			first = append(first, v)
		}
	}
	return first
}
