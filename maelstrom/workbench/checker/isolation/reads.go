package isolation

import (
	"slices"

	"maelraft/maelstrom/workbench/history"
)

// expectation is what a transaction must find in a key, after what it did there itself.
type expectation struct {
	values []int
	whole  bool // these are all; otherwise others may stand before them

	read    bool  // before it wrote, the transaction read the key
	version int32 // and saw this
	wrote   bool
}

// allows says whether a read may return the values.
func (e expectation) allows(values []int) bool {
	before := len(values) - len(e.values)
	return (before == 0 || before > 0 && !e.whole) && slices.Equal(values[before:], e.values)
}

// contradicts says whether a read differs from what its own transaction read or wrote before.
func (a *analysis) contradicts(e expectation, values []int) bool {
	if a.LikeElle && e.values != nil && values == nil {
		return true // to Elle, null differs even from an empty list
	}
	return !e.allows(values)
}

// collectReads notes what transactions saw, and reports what a read shows all by itself.
func (a *analysis) collectReads() {
	expected := map[int]expectation{} // by key
	for n, t := range a.transactions {
		if t.Outcome != history.OK {
			continue
		}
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

// followWrite says what a transaction must find after a write of its own.
func (a *analysis) followWrite(m MicroOp, e expectation) expectation {
	value := m.written()
	if e.read && !e.wrote {
		k := a.byKey[m.Key]
		k.updates = append(k.updates, update{
			saw: e.version, wrote: a.byValue[keyValue{m.Key, value}],
			sawEmpty: a.LikeElle && e.values != nil && len(e.values) == 0,
		})
	}
	if e.wrote = true; a.registers {
		e.values, e.whole = []int{value}, true
	} else {
		// After an append, Elle too knows that a list that was read as null was empty.
		e.values, e.whole = append(slices.Clip(e.values), value), e.whole || e.read
	}
	return e
}

// collectRead judges a read by what it should have found, and keeps what it says of others.
func (a *analysis) collectRead(by, at int32, e expectation) expectation {
	m := a.transactions[by].MicroOps[at]
	values := m.values()
	if a.contradicts(e, values) {
		// Only Elle finds it normal, under weak models, that a transaction misses its own writes.
		report := a.report
		if e.wrote && !a.LikeElle {
			report = a.add
		}
		report(Internal, []int32{by}, "T1 read %s in key %d, where it had left %s",
			words(values), m.Key, words(e.values))
	}
	r := read{by, a.recognize(by, at, m.Key, values)}
	// A register says nothing of others if it shows the transaction's own write, or no write at
	// all.
	mute := a.registers && (e.wrote || a.LikeElle && e.read || len(r.seen) < len(values))
	if k := a.key(m.Key); !mute {
		k.reads = append(k.reads, r)
	}
	if !mute && !e.wrote && !e.read {
		e.read, e.version = true, r.last()
	}
	e.values, e.whole = values, !a.LikeElle || values != nil // Elle forgets that it read null
	return e
}

// recognize returns the writes behind values that a transaction read. It reports those that
// should not be there. The strict reading leaves them out, whereas Elle orders them like any other.
func (a *analysis) recognize(by, at int32, key int, values []int) (seen []int32) {
	a.readings++
	seen = make([]int32, 0, len(values))
	refused := int32(none)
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
		switch writer := a.transactions[w.by]; {
		case w.shown == a.readings:
			a.report(Duplicate, []int32{by}, "T1 read %d twice in key %d", value, key)
			continue
		case w.by == by && w.at > at:
			a.reportFutureRead(by, w.keyValue)
			if !a.LikeElle {
				continue
			}
		case writer.Outcome == history.Fail:
			a.report(AbortedRead, []int32{by, w.by},
				"T1 read %d in key %d, which T2 wrote, but T2 was refused", value, key)
			if refused = id; !a.LikeElle {
				continue
			}
		case refused != none && writer.Outcome == history.OK:
			a.report(DirtyUpdate, []int32{a.writes[refused].by, w.by},
				"T2 appended %d to key %d behind the %d of T1, but T1 was refused",
				value, key, a.writes[refused].value)
			refused = none
		}
		w.shown = a.readings
		seen = append(seen, id)
	}
	a.checkIntermediate(read{by, seen})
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
			"T1 read %d in key %d, after which T2 wrote more to it", w.value, w.key)
	}
}

// findWrite returns the write of a value. Elle takes a register's value that no transaction wrote
// for a version from before the history, so findWrite adds a write without a transaction for it.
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
	if !a.LikeElle {
		a.report(Phantom, []int32{by}, "T1 read %d in key %d, which nobody wrote", value, k.name)
	} else if length > k.longestPhantom {
		k.longestPhantom, k.phantomReader = length, by
	}
}

// judgePhantomsLikeElle gives up, as Elle does, if the longest read of a list has an element that
// no transaction appended. A shorter read with such an element is no prefix of the longest.
func (a *analysis) judgePhantomsLikeElle() {
	for _, k := range a.keys {
		if k.longestPhantom == 0 {
			continue
		}
		if k.longestPhantom == k.longestRead {
			a.gaveUp = true
			return
		}
		a.report(IncompatibleOrder, []int32{k.phantomReader},
			"T1 read an element in key %d that a longer read does not have", k.name)
	}
}

// findLostUpdates looks for transactions that read the same version of a key and then both wrote.
func (a *analysis) findLostUpdates() {
	for _, k := range a.keys {
		first := map[update]int32{} // the write by what was read; none once it was reported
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
				"both read the same in key %d; then T1 wrote %d, and T2 wrote %d without knowing of it",
				one.key, one.value, two.value)
		}
	}
}
