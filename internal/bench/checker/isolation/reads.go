package isolation

import (
	"fmt"
	"slices"

	"maelraft/internal/bench/history"
)

// expectation is what a transaction must read from a key, given its own earlier reads and writes.
type expectation struct {
	values []int
	whole  bool  // values is the whole content rather than a suffix
	own    []int // the transaction's appends, or its last write to a register

	read    bool  // the transaction read the key before writing it
	version int32 // the version that this read observed
	wrote   bool
}

// allows reports whether a read may return the values.
func (e expectation) allows(values []int) bool {
	before := len(values) - len(e.values)
	if before < 0 {
		return false // too short
	}
	if before > 0 && e.whole {
		return false // too long
	}
	return slices.Equal(values[before:], e.values)
}

// contradicts reports whether a read conflicts with earlier reads or writes of its own transaction.
func (a *analysis) contradicts(e expectation, values []int) bool {
	if a.LikeElle && e.values != nil && values == nil {
		return true // to Elle, null differs even from an empty list
	}
	return !e.allows(values)
}

// collectReads records the reads of committed transactions, and reports the anomalies that need no
// dependency graph.
func (a *analysis) collectReads() {
	a.isSettled = make([]bool, len(a.transactions))
	expected := map[int]expectation{} // by key
	for n, t := range a.transactions {
		if t.Outcome != history.OK {
			continue
		}
		a.isSettled[n] = true
		clear(expected)
		for i, m := range t.MicroOps {
			e := expected[m.Key]
			if m.F == Read {
				e = a.collectRead(int32(n), int32(i), e)
			} else {
				e = a.followWrite(m, e)
			}
			expected[m.Key] = e
		}
	}
}

// followWrite returns the expectation after the transaction's own write.
func (a *analysis) followWrite(m MicroOp, e expectation) expectation {
	value := m.written()
	if e.read && !e.wrote {
		k := a.byKey[m.Key]
		k.updates = append(k.updates, update{
			saw: e.version, wrote: a.byValue[keyValue{m.Key, value}],
			sawEmpty: a.LikeElle && e.values != nil && len(e.values) == 0,
		})
	}
	e.wrote = true
	if a.registers {
		e.values, e.whole = []int{value}, true
		e.own = e.values
	} else {
		e.own = append(e.own, value)
		// After an append, Elle too knows that a list that was read as null was empty.
		e.values, e.whole = append(slices.Clip(e.values), value), e.whole || e.read
	}
	return e
}

// collectRead checks a read against its expectation and records it for dependency inference.
func (a *analysis) collectRead(by, at int32, e expectation) expectation {
	m := a.transactions[by].MicroOps[at]
	values := m.values()
	if a.contradicts(e, values) {
		// Under weak models Elle lets a transaction miss its own writes. The strict check never
		// does, but those models let others commit between a read and the first own write.
		report := a.report
		if own := (expectation{values: e.own}); !own.allows(values) && !a.LikeElle {
			report = a.add
		}
		report(Internal, []int32{by},
			"T1 read %s in key %d, but its own earlier operations imply %s",
			formatValues(values), m.Key, formatValues(e.values))
	}
	r := read{by, at, a.resolveWrites(by, at, m.Key, values)}
	isRereadForElle := a.LikeElle && e.read // Elle uses only the first read of a register
	// A register read reveals nothing about other transactions if it follows the transaction's own
	// write, or returns a value that was never written.
	uninformative := a.registers && (e.wrote || isRereadForElle || len(r.seen) < len(values))
	k := a.key(m.Key)
	if !uninformative {
		k.reads = append(k.reads, r)
	}
	if !uninformative && !e.wrote && !e.read {
		e.read, e.version = true, r.last()
	}
	e.values, e.whole = values, !a.LikeElle || values != nil // Elle forgets that it read null
	return e
}

// resolveWrites maps the values of a read to their writes, and reports values that must not be
// visible. The strict check omits those from the result, whereas Elle orders them like any other.
func (a *analysis) resolveWrites(by, at int32, key int, values []int) (seen []int32) {
	a.readCount++
	seen = make([]int32, 0, len(values))
	aborted := int32(none)
	k := a.key(key)
	k.longestRead = max(k.longestRead, len(values))
	for _, value := range values {
		id, known := a.findWrite(keyValue{key, value})
		if !known {
			a.phantom(by, k, value, len(values))
			continue
		}
		w := &a.writes[id]
		if w.by == none {
			seen = append(seen, id)
			continue
		}
		if w.shown == a.readCount {
			a.report(Duplicate, []int32{by}, "T1 read %d twice in key %d", value, key)
			continue
		}
		w.shown = a.readCount
		switch writer := a.transactions[w.by]; {
		case w.by == by && w.at > at:
			a.reportFutureRead(by, w.keyValue)
			if !a.LikeElle {
				continue
			}
		case writer.Outcome == history.Fail:
			a.report(AbortedRead, []int32{by, w.by},
				"T1 read %d in key %d, which T2 wrote, but T2 aborted", value, key)
			aborted = id
			if !a.LikeElle {
				continue
			}
		case aborted != none && writer.Outcome == history.OK:
			a.report(DirtyUpdate, slices.Compact([]int32{a.writes[aborted].by, w.by, by}),
				"T2 appended %d to key %d after T1's %d, but T1 aborted",
				value, key, a.writes[aborted].value)
			aborted = none
		}
		if a.transactions[by].Phase != history.Final {
			a.isSettled[w.by] = true
		}
		seen = append(seen, id)
	}
	a.checkIntermediate(read{by, at, seen})
	return seen
}

// reportFutureRead reports a read of a value that the same transaction writes later.
func (a *analysis) reportFutureRead(by int32, w keyValue) {
	if a.LikeElle && a.registers {
		return // Elle looks for future reads only in lists
	}
	a.report(FutureRead, []int32{by}, "T1 read %d in key %d before it wrote it", w.value, w.key)
}

// checkIntermediate reports a read that ends with a write which was not its transaction's last.
func (a *analysis) checkIntermediate(r read) {
	if r.last() == none {
		return
	}
	if w := a.writes[r.last()]; w.by != r.by && !w.last {
		a.report(IntermediateRead, []int32{r.by, w.by},
			"T1 read %d in key %d, which is not T2's last write to that key", w.value, w.key)
	}
}

// findWrite returns the write of a value. Elle treats a register value that no transaction wrote as
// a version that predates the history, so findWrite adds a write without a transaction for it.
func (a *analysis) findWrite(value keyValue) (id int32, known bool) {
	if id, known = a.byValue[value]; known || !a.LikeElle || !a.registers {
		return id, known
	}
	id = int32(len(a.writes))
	a.writes = append(a.writes, write{keyValue: value, by: none, last: true})
	a.byValue[value] = id
	return id, true
}

// phantom handles a value that no transaction wrote, in a read of the given length.
func (a *analysis) phantom(by int32, k *key, value, length int) {
	switch {
	case a.LikeElle:
		if length > k.longestPhantom {
			k.longestPhantom, k.phantomReader = length, by
		}
	case a.hasUnrecordedWriter:
		a.lacksWrites = true
	default:
		a.report(Phantom, []int32{by}, "T1 read %d in key %d, which no transaction wrote",
			value, k.name)
	}
}

// judgePhantomsLikeElle says why Elle gives up, or returns "". Elle does so if the longest read of
// a list has an element that no transaction appended. A shorter read with such an element is not a
// prefix of the longest.
func (a *analysis) judgePhantomsLikeElle() (why string) {
	for _, k := range a.keys {
		if k.longestPhantom == 0 {
			continue
		}
		if k.longestPhantom == k.longestRead {
			return fmt.Sprintf("Elle gives up, because a read of key %d has an element that "+
				"no transaction appended", k.name)
		}
		a.report(IncompatibleOrder, []int32{k.phantomReader},
			"T1 read an element in key %d that a longer read does not have", k.name)
	}
	return ""
}

// findLostUpdates looks for transactions that read the same version of a key and then both wrote.
func (a *analysis) findLostUpdates() {
	for _, k := range a.keys {
		first := map[update]int32{} // by version read, the first write; none once reported
		for _, u := range k.updates {
			saw := update{saw: u.saw, sawEmpty: u.sawEmpty}
			other, twice := first[saw]
			if !twice {
				first[saw] = u.wrote
				continue
			}
			if other == none {
				continue
			}
			first[saw] = none
			one, two := a.writes[other], a.writes[u.wrote]
			a.report(LostUpdate, []int32{one.by, two.by},
				"both read the same version of key %d; then T1 wrote %d, and T2 wrote "+
					"%d", one.key, one.value, two.value)
		}
	}
}
