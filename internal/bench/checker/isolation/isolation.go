// Package isolation checks transactions against consistency models. From the values that
// transactions read, it infers which transaction must precede which. A cycle of such dependencies
// means that no serial order explains the reads, and the types of its edges determine which models
// are violated. This is the method of Elle (Kingsbury and Alvaro, 2020), in time linear in the size
// of the history. The strict check adds the models that are defined by what a transaction must see;
// see visibility.go. It also orders more writes; see inference.go.
//
// Transactions work on lists or on registers. Lists reveal more, because a read shows the order of
// all earlier appends.
package isolation

import (
	"slices"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/evidence"
	"maelraft/internal/bench/history"
)

// Transaction is an operation that consists of reads and writes.
type Transaction struct {
	*history.Op
	MicroOps []MicroOp
}

// Checker checks histories against consistency models.
type Checker struct {
	// Models are the models that the history must satisfy.
	Models []Model
	// Last holds, by key, the final value of each register on which all nodes agree. Without it,
	// few writes to a register can be ordered.
	Last map[int]int
	// LikeElle infers only what Elle infers with Maelstrom's settings, so that the verdicts agree.
	LikeElle bool
	// Decisive changes LikeElle as Maelstrom does for registers: a history without dependencies
	// has the anomaly EmptyGraph, and a search that is cut short counts as having found nothing.
	Decisive bool
}

// Check checks a history, which must include every transaction that wrote. The verdict is unknown
// if no transaction committed, or if a value was written twice to the same key. The Doubts of the
// result then say why.
func (c Checker) Check(transactions []Transaction) checker.Reading {
	return c.check(transactions).found
}

func (c Checker) check(transactions []Transaction) *analysis {
	a, ok := c.analyze(transactions)
	if ok {
		a.judge()
	}
	return a
}

// analyze builds the dependency graph, and reports the anomalies that need no search in it. It
// returns false if the history has no graph.
func (c Checker) analyze(transactions []Transaction) (a *analysis, ok bool) {
	happened := func(t Transaction) bool { return t.Outcome == history.OK }
	a = &analysis{
		Checker: c, transactions: transactions, noticed: map[string]bool{},
		views: map[view]*visibility{}, hasTotalOrders: map[reason]bool{},
	}
	if !slices.ContainsFunc(transactions, happened) {
		a.reportEmpty("no transaction committed, so there is nothing to check; " +
			"look at the errors and timeouts of the operations")
		return a, false
	}
	if !a.collectWrites() {
		return a, false
	}
	a.found.Verdict = checker.Valid
	a.hasUnrecordedWriter = slices.ContainsFunc(transactions, a.mayHaveUnrecordedWrites)
	a.collectReads()
	if why := a.judgePhantomsLikeElle(); why != "" {
		a.found = checker.Reading{Verdict: checker.Unknown, Doubts: []string{why}}
		return a, false
	}
	a.findLostUpdates()
	a.graph.vertices = int32(len(transactions))
	if a.registers {
		a.orderRegisters()
	} else {
		a.orderLists()
	}
	a.addProcesses()
	a.addRealtime()
	a.graph.sort()
	a.search = newSearch(&a.graph, len(transactions))
	return a, true
}

// judge reports the anomalies in the graph. The additions of the strict check would mostly repeat
// the anomalies that have been found under other names, so they need a history without any.
func (a *analysis) judge() {
	a.findCycles()
	searched := len(a.graph.edges)
	if !a.LikeElle && a.found.Verdict == checker.Valid {
		a.checkVisibility()
	}
	if !a.LikeElle && a.found.Verdict != checker.Invalid {
		a.checkInferredOrders(searched)
		a.findLongForks()
	}
	if a.lacksWrites {
		a.found.GiveUp("a read has a value that no known write explains, and a transaction that " +
			"timed out or failed has no value, or one that cannot be read; correct that value")
	}
}

// reportEmpty gives the verdict on a history from which no dependency follows.
func (a *analysis) reportEmpty(why string) {
	if !a.Decisive {
		a.found.GiveUp("%s", why)
		return
	}
	a.found.Add(checker.Anomaly{
		Name: EmptyGraph, Story: evidence.Remarks(why),
		Meaning: "Maelstrom rejects a history of registers in which it finds no dependency " +
			"between transactions.",
	})
}

// analysis is the state of one check. Transactions and writes are identified by their indexes.
type analysis struct {
	Checker
	transactions []Transaction
	found        checker.Reading
	noticed      map[string]bool // the names of the anomalies so far, also of allowed ones

	registers bool    // the keys hold registers rather than lists
	writes    []write // in order of their transactions
	byValue   map[keyValue]int32
	keys      []*key
	byKey     map[int]*key
	readCount int32 // number of reads processed
	// If a transaction may have unrecorded writes, a value without a writer is no phantom. A read
	// of such a value sets lacksWrites.
	hasUnrecordedWriter, lacksWrites bool
	// isSettled marks the transactions that had committed before the final reads, as far as known.
	isSettled []bool
	// hasOverlappingSession is set if real time does not include the order of each client, as in a
	// file without invocations.
	hasOverlappingSession bool

	graph    graph
	search   *search
	accesses *accesses // nil until a check of visibility or an inference needs it
	views    map[view]*visibility
	// hasTotalOrders holds the result of inferOrders for each order with which it has run.
	hasTotalOrders map[reason]bool
}

type keyValue struct{ key, value int }

// write is an append to a list or a write to a register.
type write struct {
	keyValue
	by, at int32 // transaction (none if the value predates the history), and index in it
	last   bool  // it is the transaction's last write to the key
	shown  int32 // number of the last read that returned it
	place  int32 // position in the list, counted from 1; 0 if unknown
	// follows is the latest write to the key that is known to precede it, or none.
	follows int32
}

// none stands for no write or no transaction. As a version, it is the initial state of a key.
const none = -1

// key holds the accesses to one key by transactions that may have committed.
type key struct {
	name    int
	writes  []int32
	reads   []read
	updates []update
	orders  []writeOrder // those that have been inferred
	// The lengths of the longest list that was read, and of the longest with a phantom element.
	longestRead, longestPhantom int
	phantomReader               int32 // the transaction that read the latter
}

// read is the writes that a transaction observed in a key: any number for a list, at most one for a
// register.
type read struct {
	by, at int32 // transaction, and index in it
	seen   []int32
}

// last returns the newest write that was seen.
func (r read) last() int32 {
	if len(r.seen) == 0 {
		return none
	}
	return r.seen[len(r.seen)-1]
}

// update records that a transaction read a key and then wrote it.
type update struct {
	saw, wrote int32
	sawEmpty   bool // it read [] rather than null; only Elle treats these as different versions
}

// mayHaveCommitted reports whether the outcome of a transaction is OK or unknown.
func (a *analysis) mayHaveCommitted(n int32) bool {
	return a.transactions[n].Outcome != history.Fail
}

// mayBeDirty reports whether a read of a transaction's write leaves open that it has committed.
func (a *analysis) mayBeDirty(n int32) bool {
	return a.transactions[n].Outcome == history.Info && !a.forbids(AbortedRead) && !a.LikeElle
}

// mayHaveUnrecordedWrites reports whether the history omits the micro-operations of a transaction
// whose writes the models allow a read to return.
func (a *analysis) mayHaveUnrecordedWrites(t Transaction) bool {
	if t.MicroOps != nil || t.Outcome == history.OK {
		return false
	}
	return t.Outcome == history.Info || !a.forbids(AbortedRead)
}

// collectWrites indexes all writes. It gives up and returns false if a value was written twice to
// one key, or if the history mixes lists and registers.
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
				a.found.GiveUp("%s is written to key %d twice, so a read does not identify its "+
					"writer; each write to a key needs its own value, and a reply must repeat it",
					Show(m.Value), m.Key)
				return false
			}
			a.registers, appends = a.registers || m.F == Write, appends || m.F == Append
			id := int32(len(a.writes))
			a.writes = append(a.writes, write{keyValue: w, by: int32(n), at: int32(i), follows: none})
			if previous, again := latest[m.Key]; again {
				a.writes[id].follows = previous
			}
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
	if a.registers && appends {
		a.found.GiveUp("the history has both appends and writes; check lists and registers apart")
		return false
	}
	return true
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
