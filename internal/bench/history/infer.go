package history

import (
	"bytes"
	"cmp"
	"fmt"
	"iter"
	"maps"
	"slices"
)

// This file infers what Maelstrom's histories omit: the workload and the nodes.

// clues collects the evidence from which the workload is inferred.
type clues struct{ adds, lists, numbers, transactions bool }

// workloadByFunction holds the functions that occur in only one workload.
var workloadByFunction = map[string]string{
	"echo": "echo", "generate": "unique-ids", "broadcast": "broadcast", "write": "lin-kv",
	"cas": "lin-kv", "send": "kafka", "poll": "kafka", "assign": "kafka", "crash": "kafka",
}

// workload considers one more event. It returns the name of the workload once the events so far
// identify it, and "" until then.
func (c *clues) workload(e *lineEvent) string {
	if e.Process == Nemesis {
		return ""
	}
	if e.F == "txn" || isTransaction(e.Value) {
		c.transactions = true
		return transactions(e.Value)
	}
	switch first := e.Value[0]; e.F {
	case "add":
		if first == '-' {
			return "pn-counter"
		}
		c.adds = true
	case "read":
		if e.Type == Invocation && first == '[' {
			return "lin-kv" // the reads of other workloads have no argument
		}
		if e.Type == string(OK) {
			c.lists, c.numbers = c.lists || first == '[', c.numbers || first != '['
		}
	}
	if c.adds && c.lists {
		return "g-set"
	}
	return workloadByFunction[e.F]
}

// transactions returns the workload of a transaction, or "" if the transaction only reads.
func transactions(value []byte) string {
	switch {
	case bytes.Contains(value, []byte(`["append",`)):
		return listAppend
	case bytes.Contains(value, []byte(`["w",`)):
		return rwRegister
	}
	return ""
}

// bestGuess returns the workload after the last event, or "" if it is still ambiguous.
func (c *clues) bestGuess() string {
	if c.transactions {
		return listAppend // the checker of transactions that only read accepts registers too
	}
	if c.adds && c.numbers {
		return "g-counter" // or a pn-counter that was never decremented
	}
	return ""
}

// inferWorkload guesses the workload of the events. It is "" if they do not identify it.
func (d dialect) inferWorkload(all []*lineEvent) guess {
	var evidence clues
	for _, e := range all {
		if workload := evidence.workload(e); workload != "" {
			clue := fmt.Sprintf("the %.40s of %s on line %d",
				cmp.Or(e.F, "txn"), d.show(e.Value), e.line)
			return guess{workload, clue}
		}
	}
	return guess{workload: evidence.bestGuess()}
}

// inferMissing fills in the nodes and the final reads of a history that does not record them.
func (h *History) inferMissing(test TestOptions, hasTimes bool) {
	if len(h.Ops) == 0 {
		return
	}
	if h.Ops[0].Node != "" && len(h.Nodes) > 0 {
		return // the history records its nodes
	}
	infersFinals := h.Workload == "g-set" && !h.hasFinal()
	if infersFinals && hasTimes {
		h.markSettledReads()
	} else if infersFinals {
		h.Remarks = append(h.Remarks, "without times, the file does not show which reads are "+
			`final: add the times, or give these reads the field "final?" with the value true`)
	}
	if h.Ops[0].Node != "" {
		h.Nodes = h.namesInOps()
	} else {
		h.findNodes(test)
	}
	if infersFinals {
		h.unmarkRepeatedReads()
	}
}

func (h *History) hasFinal() bool {
	return slices.ContainsFunc(h.Ops, func(o *Op) bool { return o.Phase == Final })
}

// findNodes assigns a node to each operation. Jepsen assigns threads to nodes round-robin, and a
// thread never changes its node. Node names appear only in the test's options and in the notes
// of faults; without those, each thread is treated as a node of its own.
func (h *History) findNodes(test TestOptions) {
	threads := test.Concurrency
	if len(h.Nodes) == 0 {
		h.Nodes = test.Nodes
	}
	if len(h.Nodes) == 0 {
		h.Nodes = h.namesInNotes()
	}
	if threads < 1 || threads > maxThreads {
		threads = h.threads()
		// In the start of a history, a process that seems to continue a thread may be a thread that
		// starts late, at another node. The reads of the two must not be compared.
		if processes := h.processes(); threads < processes && h.lacksFinalReads() {
			threads, h.Nodes = processes, nil
		}
	}
	if len(h.Nodes) == 0 {
		h.Remarks = append(h.Remarks,
			"the file names no nodes: each client thread is treated as a separate node")
		for thread := range threads {
			h.Nodes = append(h.Nodes, fmt.Sprintf("thread %d's node", thread))
		}
	}
	for _, o := range h.Ops {
		o.Node = h.Nodes[o.Process%threads%len(h.Nodes)]
	}
}

// lacksFinalReads reports whether a history of sets or counters ends before its final reads.
func (h *History) lacksFinalReads() bool { return needsFinalReads[h.Workload] && !h.hasFinal() }

// processes returns the number after that of the highest process, but at most maxThreads.
func (h *History) processes() (n int) {
	for _, o := range h.Ops {
		n = max(n, min(o.Process, maxThreads-1)+1)
	}
	return n
}

// maxThreads limits the inferred number of threads.
const maxThreads = 10_000

// threads infers the number of client threads, n. The threads start as processes 0 to n-1. After an
// Info outcome, the thread of process p continues as process p+n.
func (h *History) threads() int {
	first, last := map[int]*Op{}, map[int]*Op{} // by process
	for _, o := range h.Ops {
		if first[o.Process] == nil {
			first[o.Process] = o
		}
		last[o.Process] = o
	}
	follows := func(process, threads int) bool {
		before := last[process-threads]
		return before != nil && before.Outcome == Info &&
			before.Returned.Index < first[process].Invoked.Index
	}
	processes := slices.Sorted(maps.Keys(first))
	most := h.processes()
	for threads := 1; threads < most; threads++ {
		i, _ := slices.BinarySearch(processes, threads)
		if !slices.ContainsFunc(processes[i:], func(p int) bool { return !follows(p, threads) }) {
			return threads
		}
	}
	return most
}

// namesInNotes returns the node names that appear in partition notes.
func (h *History) namesInNotes() []string {
	names := map[string]bool{}
	for _, n := range h.Notes {
		for name := range n.grudge() {
			names[name] = true
		}
	}
	return sortNodes(maps.Keys(names))
}

// namesInOps returns the nodes that the operations name.
func (h *History) namesInOps() []string {
	names := map[string]bool{}
	for _, o := range h.Ops {
		if o.Node != "" {
			names[o.Node] = true
		}
	}
	return sortNodes(maps.Keys(names))
}

// sortNodes sorts names so that n2 comes before n10.
func sortNodes(names iter.Seq[string]) []string { return slices.SortedFunc(names, shorterFirst) }

func shorterFirst(a, b string) int { return cmp.Or(len(a)-len(b), cmp.Compare(a, b)) }
