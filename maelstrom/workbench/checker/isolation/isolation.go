// Package isolation finds out how well transactions were isolated from one another. What they read
// tells which must have come before which; where that goes round in a circle, no order of
// transactions explains what was read, and the kind of circle says which promise was broken. This
// is the method of Elle (Kingsbury and Alvaro, 2020), in time linear in the size of the history.
//
// Transactions work on lists or on registers. Lists tell more: a read shows in which order the
// appends came.
package isolation

import (
	"slices"

	"maelraft/maelstrom/workbench/checker"
	"maelraft/maelstrom/workbench/history"
)

// Transaction is what a client asked for in one piece, and what it was told.
type Transaction struct {
	*history.Op
	MicroOps []MicroOp
}

// Checker judges histories by what a store promises.
type Checker struct {
	// Models are the promises.
	Models []Model
	// Last has the values that stood in registers when nobody wrote any more, of those keys on
	// which all nodes agreed. Without them, few of the writes to a register have an order.
	Last map[int]int
	// LikeElle infers no more than Elle does, as Maelstrom calls it, so that verdicts agree.
	LikeElle bool
}

// Check judges a history. It must have every transaction that wrote something, and nobody may have
// written the same value twice to a key; otherwise the verdict is unknown.
func (c Checker) Check(transactions []Transaction) checker.Reading {
	happened := func(t Transaction) bool { return t.Outcome == history.OK }
	a := &analysis{Checker: c, transactions: transactions, forbidden: map[string]bool{}}
	if !slices.ContainsFunc(transactions, happened) || !a.collectWrites() {
		return checker.Reading{Verdict: checker.Unknown}
	}
	a.found.Verdict = checker.Valid
	a.collectReads()
	a.judgePhantomsLikeElle()
	a.findLostUpdates()
	a.graph.vertices = int32(len(transactions))
	if a.registers {
		a.orderRegisters()
	} else {
		a.orderLists()
	}
	a.findCycles()
	if a.gaveUp {
		return checker.Reading{Verdict: checker.Unknown}
	}
	return a.found
}

// analysis is what is known about a history. Transactions and writes go by their places.
type analysis struct {
	Checker
	transactions []Transaction
	found        checker.Reading
	forbidden    map[string]bool // by anomaly, as far as somebody asked

	registers bool // or lists
	writes    []write
	byValue   map[keyValue]int32
	keys      []*key
	byKey     map[int]*key
	readings  int32 // how many reads were looked at
	gaveUp    bool  // as Elle would
	graph     graph
}

type keyValue struct{ key, value int }

// write is an append to a list or a write to a register.
type write struct {
	keyValue
	by, at int32 // transaction (none for a value from before the history), and place in it
	last   bool  // the transaction wrote no more to the key
	shown  int32 // the last read that returned it
	place  int32 // in the list, from 1 on; 0 if it is not known
}

// none is a write that does not exist: the one before the first.
const none = -1

// key is what happened to one key. Only transactions that may have happened count.
type key struct {
	name    int
	writes  []int32
	reads   []read
	updates []update
	// The lengths of the longest list that was read, and of the longest with a phantom element.
	longestRead, longestPhantom int
	phantomReader               int32 // the transaction that read the latter
}

// read is what a transaction saw of a key: a list of writes, or the only one that a register shows.
type read struct {
	by   int32
	seen []int32
}

// last returns the newest write that was seen.
func (r read) last() int32 {
	if len(r.seen) == 0 {
		return none
	}
	return r.seen[len(r.seen)-1]
}

// update says that a transaction read a key and then wrote it.
type update struct {
	saw, wrote int32
	sawEmpty   bool // it read [] rather than null, which only Elle takes for another version
}

// mayCount says whether a transaction may have happened.
func (a *analysis) mayCount(n int32) bool { return a.transactions[n].Outcome != history.Fail }

// collectWrites notes who wrote what. It returns false if that is ambiguous.
func (a *analysis) collectWrites() bool {
	a.byValue, a.byKey = map[keyValue]int32{}, map[int]*key{}
	appends, readsRegister := false, false
	for n, t := range a.transactions {
		latest := map[int]int32{}
		for i, m := range t.MicroOps {
			if m.F == Read {
				_, single := m.Value.(int)
				readsRegister = readsRegister || single
				continue
			}
			w := keyValue{m.Key, m.written()}
			if _, twice := a.byValue[w]; twice {
				return false
			}
			a.registers, appends = a.registers || m.F == Write, appends || m.F == Append
			id := int32(len(a.writes))
			a.writes = append(a.writes, write{keyValue: w, by: int32(n), at: int32(i)})
			a.byValue[w], latest[m.Key] = id, id
			if t.Outcome != history.Fail {
				a.key(m.Key).writes = append(a.key(m.Key).writes, id)
			}
		}
		for _, id := range latest {
			a.writes[id].last = true
		}
	}
	if len(a.writes) == 0 {
		a.registers = readsRegister
	}
	return !a.registers || !appends
}

func (a *analysis) key(name int) *key {
	k := a.byKey[name]
	if k == nil {
		k = &key{name: name}
		a.byKey[name] = k
		a.keys = append(a.keys, k)
	}
	return k
}
