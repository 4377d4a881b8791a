package diagnosis

import (
	"fmt"
	"slices"
	"strings"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/checker/sets"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/workload/broadcast"
	"maelraft/internal/bench/workload/gset"
)

// This file explains the anomalies of broadcast and g-set.

// added returns the element of an add or a broadcast, and its name in a sentence.
func added(op *history.Op) (element int, name string, ok bool) {
	switch o := op.Operation.(type) {
	case *broadcast.Broadcast:
		return o.Message, fmt.Sprint("message ", o.Message), true
	case *gset.Add:
		return o.Element, fmt.Sprint("element ", o.Element), true
	}
	return 0, "", false
}

// setOf returns the result of a read, and the empty set for any other operation.
func setOf(op *history.Op) history.Set {
	switch o := op.Operation.(type) {
	case *broadcast.Read:
		return o.Messages
	case *gset.Read:
		return o.Elements
	}
	return history.Set{}
}

func isRead(op *history.Op) bool { return op.Entry().F == "read" && succeeded(op) }

// elementUpdate returns the update of an add or a broadcast.
func elementUpdate(op *history.Op) update {
	element, name, _ := added(op)
	isIn := func(numbers []int) bool { return slices.Contains(numbers, element) }
	return update{op: op, name: name, isIn: isIn}
}

// ownReadWithout returns the final read of the node at which a lost element was added, if that
// lacks it too, or else nil.
func (r *run) ownReadWithout(a checker.Anomaly) *history.Op {
	if a.Name != sets.Lost || len(a.Ops) == 0 {
		return nil
	}
	element, _, ok := added(a.Ops[0])
	return find(r.finalReads(), func(read *history.Op) bool {
		return ok && read.Node == a.Ops[0].Node && !setOf(read).Elements.Has(element)
	})
}

// maxTraced is how many elements are followed to see whether the nodes pass any on.
const maxTraced = 8

// passesOn reports whether a node has sent an element that it had from another node.
func (r *run) passesOn() bool {
	t, adds := r.traffic(), where(r.Ops, isUpdate)
	// The last elements are the largest, and so the least likely to equal another number.
	return slices.ContainsFunc(adds[max(len(adds)-maxTraced, 0):], func(op *history.Op) bool {
		secondHand := func(m *message) bool { return m.Src != op.Node }
		return slices.ContainsFunc(t.carriers(elementUpdate(op)), secondHand)
	})
}

// sendsOnlyOwn reports whether each call with numbers has an element of its sender's own clients.
// Any other may be an attempt to forward, with the wrong value.
func (r *run) sendsOnlyOwn() bool {
	origins := map[int]string{}
	for _, op := range where(r.Ops, isUpdate) {
		if element, _, ok := added(op); ok {
			origins[element] = op.Node
		}
	}
	return every(r.traffic().betweenNodes(), func(m *message) bool {
		isOwn := func(element int) bool { return origins[element] == m.Src }
		return m.isReply() || len(m.numbers()) == 0 || slices.ContainsFunc(m.numbers(), isOwn)
	})
}

// notForwarded explains an element that no node has sent to any node that lacks it.
func (r *run) notForwarded(u update, carriers []*message) explanation {
	if len(carriers) == 0 || slices.ContainsFunc(carriers, u.isNeeded) {
		return explanation{}
	}
	lacking := listNodes(u.lacking)
	e := explanation{evidence: []string{fmt.Sprintf("no node sent %s to %s", u.name, lacking)}}
	holders := []string{u.op.Node}
	for _, m := range where(carriers, (*message).delivered) {
		holders = append(holders, m.Dest)
	}
	other := last(where(r.traffic().betweenNodes(), func(m *message) bool {
		return slices.Contains(holders, m.Src) && u.isNeeded(m) && !m.isReply()
	}))
	isLinked := slices.ContainsFunc(r.traffic().betweenNodes(), func(m *message) bool {
		return u.isNeeded(m) && !m.isReply()
	})
	// A node that has skipped one of its own links, as in random gossip, would skip some in
	// forwarding too.
	hasSkipped := slices.ContainsFunc(r.traffic().calls(u.op.Node, -forever, forever), u.isNeeded)
	switch {
	case len(holders) > 1 && isLinked && !hasSkipped && !r.passesOn() && r.sendsOnlyOwn():
		e.advice = fmt.Sprintf("Only %s sent it, and its receivers did not pass it on. Forward "+
			"what comes from another node too, the first time that it arrives.", u.op.Node)
	case other != nil:
		e.evidence = append(e.evidence,
			fmt.Sprintf("%s had it, and last sent %s this:", other.Src, other.Dest), other.String())
	case every(carriers, (*message).delivered):
		e.advice = fmt.Sprintf("The nodes that had it never send anything to %s. Make sure that "+
			"the links in use connect all nodes.", lacking)
	}
	return e
}

// elementNotSpread explains a lost element.
func elementNotSpread(r *run, a checker.Anomaly) explanation {
	t := r.traffic()
	if len(a.Ops) < 2 || !t.complete || t.usesServices() {
		return explanation{}
	}
	if _, _, ok := added(a.Ops[0]); !ok {
		return explanation{}
	}
	u := elementUpdate(a.Ops[0])
	u.lacking = nodesOf(a.Ops[1:])
	if e := r.lostInRestart(u); e.advice != "" && !r.failedBeforeKills() {
		return e
	}
	if e := elementGoneAfterRestart(r, a); e.advice != "" {
		return e
	}
	return r.followElement(u, a.Ops[1])
}

// followElement explains an element that a final read lacks by the messages that have carried it.
func (r *run) followElement(u update, read *history.Op) explanation {
	carriers := r.traffic().carriers(u)
	received := find(carriers, func(m *message) bool { return m.delivered() && u.isNeeded(m) })
	earliest, forgotten := find(carriers, u.isNeeded), r.strictExample(sets.Forgotten)
	wasRemoved := received != nil || slices.Contains(u.lacking, u.op.Node)
	switch {
	case forgotten.Name != "" && wasRemoved:
		return setReplaced(r, forgotten)
	case forgotten.Name != "" || slices.Contains(u.lacking, u.op.Node):
		return explanation{} // the element may have spread, and been removed later
	case !r.explainsHolders(u, carriers):
		return explanation{}
	case earliest != nil && earliest.End > read.Invoked.Time:
		return explanation{evidence: append(lines(earliest),
			"this first copy for "+earliest.Dest+" came too late for the final reads")}
	case received != nil:
		return r.receivedButMissing(received)
	}
	if e := r.notResent(u, carriers); e.advice != "" {
		return e
	}
	return r.notForwarded(u, carriers)
}

// explainsHolders reports whether each node that has an update at the end has received one of its
// carriers. Otherwise the nodes use a format in which the update cannot be recognized.
func (r *run) explainsHolders(u update, carriers []*message) bool {
	return every(r.Nodes, func(node string) bool {
		return node == u.op.Node || slices.Contains(u.lacking, node) ||
			slices.ContainsFunc(carriers, func(m *message) bool { return m.Dest == node })
	})
}

// lostInRestart explains an update that a node lacks which was killed after it had acknowledged it.
func (r *run) lostInRestart(u update) explanation {
	isLater := func(kill history.Moment) bool { return u.op.Returned.Index < kill.Index }
	kills := where(r.Kills(u.op.Node), isLater)
	hasElements := func(op *history.Op) bool { return setOf(op).Elements.Len() > 0 }
	isAcknowledged := succeeded(u.op) && len(kills) > 0
	if !isAcknowledged || !slices.Contains(u.lacking, u.op.Node) ||
		!slices.ContainsFunc(r.Ops, hasElements) {
		return explanation{}
	}
	// Copies at other nodes are no remedy, because the nemesis also kills all nodes at once.
	remedy := fmt.Sprintf("%s lost %s when it was killed. Store an update on disk before you "+
		"acknowledge it, and load it at the start.", u.op.Node, u.name)
	return r.blameRestart(kills, u.op, remedy)
}

// receivedButMissing shows an element that a node lacks although it has received it.
func (r *run) receivedButMissing(received *message) explanation {
	node := received.Dest
	e := explanation{evidence: lines(received, received.reply)}
	isLater := func(kill history.Moment) bool { return kill.Time > received.End }
	if kills := where(r.Kills(node), isLater); len(kills) > 0 {
		kill := history.Fault{Name: r.KillAt(kills[0]).Fault, Nodes: []string{node}, From: kills[0]}
		e.evidence = slices.Insert(e.evidence, 0, actively([]history.Fault{kill}))
	}
	return e
}

// keepsLatest reports whether each read of a node has the elements of the latest message like m.
// Otherwise the node removes elements on another occasion, such as when it sends them.
func (r *run) keepsLatest(m *message) bool {
	all := where(r.traffic().fromPeers(m.Dest, -forever, forever),
		func(other *message) bool { return other.Type == m.Type })
	reads := where(r.Ops, func(op *history.Op) bool { return op.Node == m.Dest && isRead(op) })
	return every(sample(reads), func(read *history.Op) bool {
		isMissing := func(element int) bool { return !setOf(read).Elements.Has(element) }
		latest := last(where(all,
			func(m *message) bool { return m.End < read.Invoked.Time-reaction }))
		return latest == nil || slices.ContainsFunc(all, func(m *message) bool {
			mayBeLatest := latest.End-reaction <= m.End && m.End <= read.Returned.Time
			return mayBeLatest && !slices.ContainsFunc(m.numbers(), isMissing)
		})
	})
}

// setReplaced finds that a node's set has shrunk to that in a message from a peer.
func setReplaced(r *run, a checker.Anomaly) explanation {
	earlier, later := a.Ops[0], a.Ops[1]
	gone := setOf(earlier).Elements.Minus(setOf(later).Elements)
	for _, m := range slices.Backward(
		r.traffic().fromPeers(later.Node, earlier.Invoked.Time, later.Returned.Time)) {
		numbers := m.numbers()
		if strings.Contains(m.payload(), "[") && !slices.ContainsFunc(numbers, gone.Has) &&
			(len(numbers) == 0 || every(numbers, setOf(later).Elements.Has)) {
			if !r.keepsLatest(m) {
				break
			}
			return explanation{
				evidence: lines(m),
				advice: fmt.Sprintf("%s replaced its set with that of %s. Merge the two instead: "+
					"take their union.", m.Dest, m.Src),
			}
		}
	}
	return explanation{}
}
