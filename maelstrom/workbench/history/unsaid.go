package history

import (
	"bytes"
	"cmp"
	"fmt"
	"iter"
	"maps"
	"slices"
)

// What Maelstrom's histories leave unsaid: the workload and the nodes.

// clues tell whose operations events are.
type clues struct{ adds, lists, numbers bool }

// functionsOf are those that only one workload has.
var functionsOf = map[string]string{
	"echo": "echo", "generate": "unique-ids", "broadcast": "broadcast", "write": "lin-kv",
	"cas": "lin-kv", "send": "kafka", "poll": "kafka", "assign": "kafka", "crash": "kafka",
}

// workload returns the name of the workload as soon as the events so far leave no doubt, else "".
func (c *clues) workload(e Event) string {
	switch first := e.Value[0]; e.F {
	case "txn":
		return transactions(e.Value)
	case "add":
		if first == '-' {
			return "pn-counter"
		}
		c.adds = true
	case "read":
		if e.Type == Invocation && first == '[' {
			return "lin-kv" // others do not say what they read
		}
		if e.Type == string(OK) {
			c.lists, c.numbers = c.lists || first == '[', c.numbers || first != '['
		}
	}
	if c.adds && c.lists {
		return "g-set"
	}
	return functionsOf[e.F]
}

// transactions returns whose transaction it is, or "" if it only reads.
func transactions(value []byte) string {
	switch {
	case bytes.Contains(value, []byte(`["append",`)):
		return "txn-list-append"
	case bytes.Contains(value, []byte(`["w",`)):
		return "txn-rw-register"
	}
	return ""
}

// whole returns the name of the workload when there are no more events, or "" if it remains open.
func (c *clues) whole() string {
	if c.adds && c.numbers {
		return "g-counter" // or one that goes down, too, but never did
	}
	return ""
}

// complete adds what the file did not say.
func (h *History) complete() {
	if len(h.Ops) == 0 || h.Ops[0].Node != "" {
		return
	}
	h.findNodes()
	marked := slices.ContainsFunc(h.Ops, func(o *Op) bool { return o.Phase == Final })
	if h.Workload == "g-set" && !marked {
		h.markSettledReads()
	}
}

// findNodes uses that a thread always asks the same node, and that threads take turns among the
// nodes. Only faults name these, so without any, threads stand for them.
func (h *History) findNodes() {
	threads := h.threads()
	if len(h.Nodes) == 0 {
		h.Nodes = h.namesInNotes()
	}
	if len(h.Nodes) == 0 {
		h.Remarks = append(h.Remarks, "the file names no nodes: as a thread always asks the same one, "+
			"threads stand for them")
		for thread := range threads {
			h.Nodes = append(h.Nodes, fmt.Sprintf("thread %d's node", thread))
		}
	}
	for _, o := range h.Ops {
		o.Node = h.Nodes[o.Process%threads%len(h.Nodes)]
	}
}

// maxThreads is how many threads a history may have.
const maxThreads = 10_000

// threads returns how many threads there were. They begin as processes 0, 1, 2, ..., and one that
// does not know what came of an operation goes on as the process whose number is higher by as many
// as there are threads.
func (h *History) threads() int {
	first, last := map[int]*Op{}, map[int]*Op{} // by process
	highest := 0
	for _, o := range h.Ops {
		if first[o.Process] == nil {
			first[o.Process] = o
		}
		last[o.Process] = o
		highest = max(highest, o.Process)
	}
	follows := func(process, threads int) bool {
		before := last[process-threads]
		return before != nil && before.Outcome == Info &&
			before.Returned.Index < first[process].Invoked.Index
	}
	processes := slices.Sorted(maps.Keys(first))
	for threads := 1; threads <= min(highest, maxThreads); threads++ {
		i, _ := slices.BinarySearch(processes, threads)
		if !slices.ContainsFunc(processes[i:], func(p int) bool { return !follows(p, threads) }) {
			return threads
		}
	}
	return min(highest, maxThreads-1) + 1
}

// namesInNotes looks for nodes in what is said of partitions.
func (h *History) namesInNotes() []string {
	names := map[string]bool{}
	for _, n := range h.Notes {
		for name := range n.grudge() {
			names[name] = true
		}
	}
	return sortNodes(maps.Keys(names))
}

// sortNodes puts n2 before n10.
func sortNodes(names iter.Seq[string]) []string {
	return slices.SortedFunc(names, func(a, b string) int {
		return cmp.Or(len(a)-len(b), cmp.Compare(a, b))
	})
}
