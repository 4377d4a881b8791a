package diagnosis

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/tidwall/gjson"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/workload"
	"maelraft/internal/bench/workload/counter"
)

// This file has the final state of a counter, and explains the anomalies of counters that are kept
// in a service. counters_gossip.go has those that nodes send to each other.

func (r *run) isCounter() bool { return strings.HasSuffix(r.Workload, "-counter") }

// tally is the final state of a counter.
type tally struct {
	adds         []*history.Op // those that may have taken effect
	least, most  int           // the bounds of their sum
	right, wrong []*history.Op // the nodes' final reads
	// stored is the sum of the keys that the nodes read from services.
	stored         int
	serviceIsRight bool
}

func deltaOf(op *history.Op) int { return op.Operation.(*counter.Add).Delta }

func valueOf(op *history.Op) int {
	if read, ok := op.Operation.(*counter.Read); ok && read.Value != nil {
		return *read.Value
	}
	return 0
}

func (c tally) allows(value int) bool { return c.least <= value && value <= c.most }

// tally returns the final state of the counter. The wrong reads of the anomaly come first.
func (r *run) tally(a checker.Anomaly) (c tally) {
	if !r.isCounter() {
		return c
	}
	for _, op := range r.Ops {
		switch {
		case op.Entry().F != "add" || workload.ByCode(op).Outcome == history.Fail:
			continue
		case succeeded(op):
			c.least, c.most = c.least+deltaOf(op), c.most+deltaOf(op)
		default:
			c.least, c.most = c.least+min(deltaOf(op), 0), c.most+max(deltaOf(op), 0)
		}
		c.adds = append(c.adds, op)
	}
	for _, read := range r.finalReads() {
		if c.allows(valueOf(read)) {
			c.right = append(c.right, read)
		} else {
			c.wrong = append(c.wrong, read)
		}
	}
	toFront(c.wrong, func(read *history.Op) bool { return slices.Contains(a.Ops, read) })
	s := r.traffic().store
	for key, update := range s.latest {
		if s.read[key] {
			c.stored += update.total()
		}
	}
	c.serviceIsRight = r.traffic().complete && len(s.latest) > 0 &&
		(c.allows(c.stored) || len(c.right) > 0)
	return c
}

// finalReads returns the last successful final read of each node that has one.
func (r *run) finalReads() (all []*history.Op) {
	for _, node := range r.Nodes {
		isFinalRead := func(op *history.Op) bool {
			return op.Node == node && op.Phase == history.Final && isRead(op)
		}
		if read := last(where(r.Ops, isFinalRead)); read != nil {
			all = append(all, read)
		}
	}
	return all
}

// total returns the sum of the numbers that an access has read or stored. a may be nil.
func (a *access) total() int {
	if a == nil {
		return 0
	}
	return sum(gjson.Parse(a.value))
}

// sum adds the numbers in a JSON value.
func sum(value gjson.Result) (total int) {
	if !value.IsArray() && !value.IsObject() {
		return int(value.Num)
	}
	value.ForEach(func(_, member gjson.Result) bool {
		total += sum(member)
		return true
	})
	return total
}

// staleCounter explains a wrong final read while the service has the whole sum.
func staleCounter(r *run, a checker.Anomaly) explanation {
	t, c := r.traffic(), r.tally(a)
	if !c.serviceIsRight || !r.mayLackAdds(c) {
		return explanation{}
	}
	op := c.wrong[0]
	outdated, lacking := t.outdatedRead(op)
	whole := fmt.Sprintf("No add is lost: the service holds the whole sum, %d.", c.stored)
	if len(c.right) > 0 {
		whole = fmt.Sprintf("No add is lost: %s ended with the whole sum, %d.",
			listNodes(nodesOf(c.right)), valueOf(c.right[0]))
	}
	switch {
	case outdated != nil && (len(c.right) > 0 || c.allows(valueOf(op)+lacking)):
		return explanation{
			text: fmt.Sprintf("%s ended with a stale value that it read from %s. %s",
				op.Node, outdated.service, whole),
			evidence: lines(outdated.before.message),
			advice:   t.readCurrent(op, outdated) + r.addedStaleness(outdated),
			// A node that last read before the request may only have been slow to poll.
			atAnySpeed: outdated.Sent >= op.Invoked.Time,
		}
	case len(t.accessesFor(op)) == 0 && len(t.betweenNodes()) == 0 && !t.knowsFinalState(op):
		return explanation{
			text: fmt.Sprintf("%s ended with a stale value from its own memory. %s",
				op.Node, whole),
			advice: t.readService(op.Node),
		}
	}
	return explanation{}
}

// outdatedRead looks at a node's last read of each key before it answered an operation. It returns
// a stale one or nil, and by how much the stale ones fall short of the final values.
func (t *traffic) outdatedRead(op *history.Op) (stale *access, lacking int) {
	seen := map[slot]bool{}
	for _, a := range slices.Backward(t.store.accesses) {
		if a.Src != op.Node || a.reply.Sent > op.Returned.Time || seen[a.slot] {
			continue
		}
		if a.isIdle() && a.Sent >= op.Invoked.Time {
			continue // this cas has only confirmed the read before it
		}
		seen[a.slot] = true
		final := t.store.latest[a.slot]
		if a.reply.stale && a.value != final.value {
			stale, lacking = cmp.Or(stale, a), lacking+final.total()-a.total()
		}
	}
	return stale, lacking
}

// knowsFinalState reports whether a node has read from a service after the last update there, and
// before it answered an operation.
func (t *traffic) knowsFinalState(op *history.Op) bool {
	lastUpdate := last(where(t.store.accesses, (*access).changes))
	return slices.ContainsFunc(t.store.accesses, func(a *access) bool {
		return a.Src == op.Node && a.Type == "read" && a.reply.Sent <= op.Returned.Time &&
			(lastUpdate == nil || a.reply.Sent > lastUpdate.reply.Sent)
	})
}

// Only lin-kv has current reads. These are the remedies for the other services.
const (
	refreshSeqKV = "seq-kv may serve a node an old state until that node changes something. " +
		"Before a read, write a new value to another key there and wait for the reply, or keep " +
		"the counter in lin-kv."
	leaveLwwKV = "lww-kv may always return an old value. Keep the counter in lin-kv."
)

// readService is the advice for a node that answers from its memory. A plain read of the service
// would end with the same finding, unless that is lin-kv.
func (t *traffic) readService(node string) string {
	advice := node + " answers reads from a cached value. Fetch the whole counter from the " +
		"service for each read, or periodically."
	switch {
	case len(t.to["seq-kv"]) > 0:
		return advice + " " + refreshSeqKV
	case len(t.to["lww-kv"]) > 0:
		return advice + " " + leaveLwwKV
	}
	return advice
}

// readCurrent says how to avoid a stale read.
func (t *traffic) readCurrent(op *history.Op, stale *access) string {
	if stale.service != "seq-kv" {
		return leaveLwwKV
	}
	idle := find(t.accessesFor(op), func(a *access) bool { return a.updates() && !a.changes() })
	if idle != nil {
		return fmt.Sprintf("The %s before the read stores the value that the key already has, so "+
			"seq-kv may serve it from an old state too. Store a new value each time, such as the "+
			"node's name and a count, in another key than the counter's, before you read.",
			idle.kind())
	}
	return refreshSeqKV
}

// addedStaleness returns a further line of advice if a challenge has made a read stale, or "".
func (r *run) addedStaleness(stale *access) string {
	from := r.result.StaleFrom
	if from == 0 || stale.service != "seq-kv" || stale.reply.Sent < from {
		return ""
	}
	return "\nThe bench has made seq-kv stale for this read. Maelstrom's is stale only by " +
		"chance, so the official test may pass."
}

func nodesOf(ops []*history.Op) []string {
	return namesOf(ops, func(op *history.Op) string { return op.Node })
}

// overwrittenCounter finds the write through which a service has lost an add.
func overwrittenCounter(r *run, a checker.Anomaly) explanation {
	t, c := r.traffic(), r.tally(a)
	if !r.serviceLacksAdds(c) {
		return explanation{}
	}
	lowers := func(a *access) bool {
		return r.Workload == "g-counter" && t.store.isVisible(a) && a.total() < a.before.total()
	}
	if len(t.betweenNodes()) > 0 { // a value may come from a peer, and a cas would store it too
		if write := last(where(t.store.accesses, lowers)); write != nil {
			seen := fmt.Sprintf("%s lowered the value of key %s:", write.Src, shortName(write.key))
			return explanation{
				evidence: append([]string{seen}, lines(write.before.message, write.message)...),
			}
		}
		return explanation{}
	}
	unread := map[slot]int{} // updates less reads
	for _, a := range t.store.accesses {
		if a.Type == "read" {
			unread[a.slot]--
		} else {
			unread[a.slot]++
		}
	}
	shown := t.accessesFor(r.addBehind(c.wrong[0]))
	write := find(append(shown, t.store.accesses...), func(a *access) bool {
		if !a.undoes() || !t.store.read[a.slot] || a.before.total() == a.basis.total() {
			return false
		}
		// A node that is the only writer of a key need not read it before each write.
		readsBeforeWrites := a.basis != nil && unread[a.slot] <= 0
		return a.before.Src != a.Src || readsBeforeWrites
	})
	if write == nil {
		return explanation{}
	}
	if !t.addsToRead(write) {
		// A cas from the value that was read would store the same wrong value.
		blind := *write
		blind.basis = nil
		return r.explainOverwrite(&blind)
	}
	return r.explainOverwrite(write)
}

// addsToRead reports whether a write stores the delta of an add plus a value that its node has read
// during that add.
func (t *traffic) addsToRead(write *access) bool {
	return slices.ContainsFunc(write.during, func(request *message) bool {
		isBasis := func(a *access) bool {
			return a.Type == "read" && a.Src == write.Src && a.slot == write.slot &&
				request.spans(a.message) && a.total()+deltaOf(request.op) == write.total()
		}
		return request.op.Entry().F == "add" && slices.ContainsFunc(t.store.accesses, isBasis)
	})
}

// mayLackAdds reports whether missing adds can explain the first wrong read. With negative deltas,
// they can explain any value.
func (r *run) mayLackAdds(c tally) bool {
	return len(c.wrong) > 0 && (r.Workload == "pn-counter" || valueOf(c.wrong[0]) < c.least)
}

// serviceLacksAdds reports whether the first wrong read has returned what a service holds, and lost
// updates can explain that value. They cannot if the nodes apply each add several times.
func (r *run) serviceLacksAdds(c tally) bool {
	t := r.traffic()
	if c.serviceIsRight || !r.mayLackAdds(c) || !t.complete {
		return false
	}
	changes := where(t.store.accesses, func(a *access) bool {
		return a.changes() && t.store.read[a.slot]
	})
	_, lacking := t.outdatedRead(c.wrong[0])
	return valueOf(c.wrong[0])+lacking == c.stored && len(changes) <= len(c.adds)+len(r.Nodes)
}

// addBehind returns an add to show beside a wrong sum, or nil. A sum does not tell which add it
// lacks, so this prefers one that has not changed a service by its delta or that has lost a call,
// and then one at another node than the read. Among these, it prefers one that
// overlaps no other.
func (r *run) addBehind(read *history.Op) *history.Op {
	t := r.traffic()
	adds := where(r.Ops, func(op *history.Op) bool { return op.Entry().F == "add" && isUpdate(op) })
	isOdd := func(add *history.Op) bool {
		accesses := t.accessesFor(add)
		isApplied := slices.ContainsFunc(accesses, func(a *access) bool {
			return a.updates() && a.total()-a.before.total() == deltaOf(add)
		})
		contradictsOutcome := len(accesses) > 0 && isApplied != succeeded(add)
		return contradictsOutcome || slices.ContainsFunc(t.callsFor(add), isCutOff)
	}
	isUnstored := func(add *history.Op) bool {
		return isOdd(add) && !slices.ContainsFunc(t.accessesFor(add), t.store.isVisible)
	}
	isElsewhere := func(add *history.Op) bool { return add.Node != read.Node }
	slices.Reverse(adds) // the first adds meet an empty counter, and show less
	toFront(adds, func(add *history.Op) bool { return every(t.callsFor(add), hasOneClient) })
	toFront(adds, func(add *history.Op) bool {
		return slices.ContainsFunc(t.callsFor(add), isCutOff)
	})
	toFront(adds, func(add *history.Op) bool {
		return slices.ContainsFunc(t.callsFor(add), func(call *message) bool {
			return isCutOff(call) && call.Dest == read.Node
		})
	})
	return cmp.Or(find(adds, isUnstored), find(adds, isOdd), find(adds, isElsewhere), first(adds))
}
