package txn_test

import (
	"iter"
	"slices"

	"maelraft/internal/bench/checker/isolation"
	"maelraft/internal/bench/history"
)

// The oracle follows the definitions of Cerone, Bernardi and Gotsman (CONCUR 2015). A history is
// legal if its committed transactions have a total order, and each sees a set of those before it,
// such that the axioms of the model hold. A read returns what the visible writes leave in the key,
// followed by the transaction's own. A list that is read is also a prefix of the list at the end.

// axioms is a set of conditions on an execution.
type axioms uint

const (
	committed  axioms = 1 << iota // only committed transactions are visible
	monotonic                     // a transaction that one read sees is visible to the next
	atomic                        // all reads of a transaction see the same transactions
	transitive                    // a transaction sees all that the visible ones saw
	prefix                        // a transaction sees a prefix of the order
	total                         // a transaction sees all that precede it
	cursor                        // no write to a key comes between a read and a write of it
	noConflict                    // of two transactions that write one key, one sees the other
	session                       // a client's transactions are in the order of their invocations
	realtime                      // a transaction follows those that completed before it began
)

const (
	readAtomic   = committed | monotonic | atomic
	updateAtomic = readAtomic | cursor | noConflict
	snapshot     = updateAtomic | transitive | prefix
	serializable = snapshot | total
)

// definitions has every model. Without predicates, two of Adya's levels coincide with other models.
var definitions = map[isolation.Model]axioms{
	"read-uncommitted":            0,
	"read-committed":              committed,
	"cursor-stability":            committed | cursor,
	"monotonic-atomic-view":       committed | monotonic,
	"read-atomic":                 readAtomic,
	"causal-cerone":               readAtomic | transitive,
	"prefix":                      readAtomic | transitive | prefix,
	"update-atomic":               updateAtomic,
	"parallel-snapshot-isolation": updateAtomic | transitive,
	"consistent-view":             updateAtomic | transitive,
	"snapshot-isolation":          snapshot,
	"repeatable-read":             serializable,
	"serializable":                serializable,

	"strong-session-read-uncommitted":   session,
	"strong-session-read-committed":     committed | session,
	"strong-session-snapshot-isolation": snapshot | session,
	"strong-session-serializable":       serializable | session,

	"strong-read-uncommitted":   session | realtime,
	"strong-read-committed":     committed | session | realtime,
	"strong-snapshot-isolation": snapshot | session | realtime,
	"strict-serializable":       serializable | session | realtime,
}

func (a axioms) has(other axioms) bool { return a&other != 0 }

// set is a set of transactions, as bits.
type set uint

// subsets yields each subset after its own subsets.
func (s set) subsets() iter.Seq[set] {
	return func(yield func(set) bool) {
		for sub := set(0); yield(sub) && sub != s; sub = (sub - s) & s {
		}
	}
}

// execution is the beginning of an order of transactions, with what each of them sees.
type execution struct {
	*sample
	axioms
	order []*transaction
	sees  map[*transaction]set
}

func (s *sample) isLegal(a axioms) bool {
	e := execution{sample: s, axioms: a, sees: map[*transaction]set{}}
	return e.completes()
}

// completes reports whether the execution has a legal continuation. A transaction of unknown
// outcome has committed if it is in the order.
func (e execution) completes() bool {
	placed := setOf(e.order)
	missing := e.where(isAcknowledged) &^ placed
	if missing == 0 && e.converges() && e.explainsDirtyReads() {
		return true
	}
	for _, t := range e.all {
		if t.bit&placed != 0 || t.Outcome == history.Fail || e.predecessors(t)&^placed != 0 {
			continue
		}
		if t.Phase == history.Final && missing&(t.bit-1) != 0 {
			continue // a final read follows the acknowledged transactions
		}
		next := e
		next.order = append(slices.Clip(e.order), t)
		if e.chooseVisible(t) && next.completes() {
			return true
		}
	}
	return false
}

// chooseVisible reports whether t can come next. It lets t see as little as possible, which leaves
// the later transactions every choice.
func (e execution) chooseVisible(t *transaction) bool {
	for visible := range setOf(e.order).subsets() {
		if e.maySee(t, visible) && e.explainsReads(t, 0, visible) {
			e.sees[t] = visible
			return true
		}
		if !e.has(atomic) {
			break // each read chooses for itself
		}
	}
	return false
}

// predecessors returns the transactions that the session or real time puts before t.
func (e execution) predecessors(t *transaction) set {
	return e.where(func(u *transaction) bool {
		isOrdered := e.has(realtime) || e.has(session) && u.Process == t.Process
		return isOrdered && isAcknowledged(u) && u.Returned.Index < t.Invoked.Index
	})
}

// maySee reports whether the axioms let t come next and see exactly these transactions.
func (e execution) maySee(t *transaction, visible set) bool {
	var required, earlier set
	if e.has(atomic) {
		required = e.predecessors(t)
	}
	for _, u := range e.order {
		isVisible := u.bit&visible != 0
		if isVisible && e.has(transitive) {
			required |= e.sees[u]
		}
		if isVisible && e.has(prefix) {
			required |= earlier
		}
		if e.has(total) || e.has(noConflict) && slices.ContainsFunc(t.keysWritten(), u.writesTo) {
			required |= u.bit
		}
		earlier |= u.bit
	}
	return required&^visible == 0
}

// explainsReads reports whether t can return its results from a micro-operation on, if it comes
// next and has seen the given transactions so far.
func (e execution) explainsReads(t *transaction, at int, seen set) bool {
	if at == len(t.ops) || !isAcknowledged(t) || !e.has(committed) {
		return true
	}
	if t.ops[at].F != isolation.Read {
		return e.explainsReads(t, at+1, seen)
	}
	for _, visible := range e.choices(seen) {
		got, possible := e.read(t, at, visible)
		if possible && slices.Equal(got, values(t.ops[at])) {
			return e.explainsReads(t, at+1, visible)
		}
	}
	return false
}

// choices returns what the next read of a transaction may see, the least first.
func (e execution) choices(seen set) (all []set) {
	if e.has(atomic) {
		return []set{seen}
	}
	for visible := range setOf(e.order).subsets() {
		if !e.has(monotonic) || seen&^visible == 0 {
			all = append(all, visible)
		}
	}
	return all
}

// read returns the result of a read of t, and whether the axioms allow it.
func (e execution) read(t *transaction, at int, visible set) (got []int, possible bool) {
	key := t.ops[at].Key
	got = e.apply(e.content(key, visible), t.ops[:at], key)
	newest := e.apply(e.content(key, setOf(e.order)), t.ops[:at], key)
	if e.has(cursor) && t.writesTo(key) {
		return got, slices.Equal(got, newest)
	}
	return got, e.registers || isPrefix(got, newest)
}

// content returns what some transactions of the order leave in a key.
func (e execution) content(key int, writers set) (content []int) {
	for _, t := range e.order {
		if t.bit&writers != 0 {
			content = e.apply(content, t.ops, key)
		}
	}
	return content
}

// explainsDirtyReads checks the reads of a complete execution under read uncommitted. A read may
// return any writes, but ends with its transaction's own. Those of committed transactions are in
// order, and a write follows the versions that were read before it.
func (e execution) explainsDirtyReads() bool {
	if e.has(committed) {
		return true
	}
	for t, at := range e.reads() {
		key, got := t.ops[at].Key, values(t.ops[at])
		own := e.apply(nil, t.ops[:at], key)
		if !slices.Equal(got[max(len(got)-len(own), 0):], own) || !e.wasWritten(key, got) {
			return false
		}
		kept := e.withoutDirty(t, at)
		if !e.registers && !isPrefix(kept, e.content(key, setOf(e.order))) {
			return false
		}
		if e.registers && len(own) == 0 && len(kept) > 0 && !e.overwritesFollow(t, at, kept[0]) {
			return false
		}
	}
	return true
}

// overwritesFollow reports whether a value that t read precedes the writes made after that read.
// As in Elle, its own write need only follow the first committed version that it read.
func (e execution) overwritesFollow(t *transaction, at, value int) bool {
	key, isFirst := t.ops[at].Key, true
	for i, m := range t.ops[:at] {
		isFirst = isFirst && (m.Key != key || len(e.withoutDirty(t, i)) < len(values(m)))
	}
	earlier := e.order[:slices.Index(e.order, e.writer(value))]
	return !slices.ContainsFunc(earlier, func(u *transaction) bool {
		isLater := e.has(realtime) && t.Returned.Index < u.Invoked.Index
		return u.writesTo(key) && (u == t && isFirst || isLater)
	})
}

// withoutDirty returns the result of a read without aborted writes, and without its own later ones.
func (e execution) withoutDirty(t *transaction, at int) []int {
	return slices.DeleteFunc(slices.Clone(values(t.ops[at])), func(value int) bool {
		isFuture := slices.ContainsFunc(t.ops[at:], func(m isolation.MicroOp) bool {
			return m.F != isolation.Read && m.Value == value
		})
		return isFuture || !slices.Contains(e.order, e.writer(value))
	})
}

// converges reports whether the final reads return what the committed transactions leave. They may
// lack a late one, which has no acknowledgement and no reader in the load. A final read that is
// clearly later than another may have more of those, and otherwise the two are equal.
func (e execution) converges() bool {
	late := e.where(func(t *transaction) bool {
		return t.Outcome == history.Info && !(e.has(committed) && e.isReadInLoad(t))
	})
	for key := range e.keys {
		if !e.explainsFinals(e.finals, key, late) {
			return false
		}
	}
	return true
}

func (e execution) explainsFinals(finals []*transaction, key int, late set) bool {
	if len(finals) == 0 {
		return true
	}
	got := values(finals[0].ops[key])
	if len(finals) > 1 && !e.mayFollow(got, values(finals[1].ops[key])) {
		return false
	}
	for missing := range late.subsets() {
		if e.endsWith(finals[0], key, setOf(e.order)&^missing) &&
			e.explainsFinals(finals[1:], key, missing) {
			return true
		}
	}
	return false
}

// mayFollow reports whether the second final read can return other values than the first. Only a
// transaction of unknown outcome can still write.
func (e execution) mayFollow(first, second []int) bool {
	if !e.staggered {
		return slices.Equal(first, second)
	}
	isAdded := func(value int) bool {
		writer := e.writer(value)
		return writer != nil && writer.Outcome == history.Info && !slices.Contains(first, value)
	}
	if e.registers && slices.ContainsFunc(second, isAdded) {
		return true
	}
	return slices.Equal(first, slices.DeleteFunc(slices.Clone(second), isAdded))
}

// endsWith reports whether a final read returns what the writers leave in a key.
func (e execution) endsWith(final *transaction, key int, writers set) bool {
	got, want := values(final.ops[key]), e.content(key, writers)
	if e.has(committed) {
		return slices.Equal(got, want)
	}
	kept := e.withoutDirty(final, key)
	if !e.registers || len(got) == 0 {
		return slices.Equal(kept, want)
	}
	// Under read uncommitted, the value may be an aborted or an intermediate one.
	return len(kept) == 0 || len(want) > 0 && e.writer(kept[0]) == e.writer(want[0])
}

func isPrefix(part, whole []int) bool {
	return len(part) <= len(whole) && slices.Equal(part, whole[:len(part)])
}
