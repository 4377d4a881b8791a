package diagnosis

import (
	"fmt"
	"maps"
	"slices"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/history"
)

// This file decides whether dropped messages account for the final reads of a counter. They do if
// every node ends with just the adds that have reached it, and the dropped messages had the rest. A
// node that also counts or merges wrongly ends with another value, and resending would not mend it.

// gossipNotResent explains a wrong final read by messages that were dropped and not sent again.
func (r *run) gossipNotResent(a checker.Anomaly) explanation {
	c, gossip := r.tally(a), r.gossip()
	if !slices.Contains(wrongCounts, a.Name) || !r.mayLackAdds(c) {
		return explanation{}
	}
	node := c.wrong[0].Node
	dropped := find(gossip, func(m *message) bool {
		return m.Dest == node && !m.delivered() && !m.isReply()
	})
	if dropped == nil {
		return explanation{}
	}
	// Messages of other types may be acknowledgments, or may have counts too.
	ofType := where(gossip, func(m *message) bool { return m.Type == dropped.Type })
	if m := c.droppedDelta(ofType, dropped); m != nil {
		return explanation{
			evidence: append(lines(m), node+" ends with only the deltas that have reached it"),
			advice: notRedelivered + "A repeated delta may count twice, so send counts instead, " +
				"and resend them periodically. " + r.countPerNode(),
			blamesDrop: true,
		}
	}
	for _, carriers := range [][]*message{ofType, gossip} {
		if m := r.droppedCount(c, carriers); m != nil {
			seen := fmt.Sprintf("%s never sent its count to %s again", m.Src, node)
			return explanation{
				evidence: append(lines(m), seen),
				advice: notRedelivered + "Resend each node's whole count periodically, " +
					"about once a second, even while no add arrives.",
				blamesDrop: true,
			}
		}
	}
	return explanation{}
}

// maxDeltaLeaves is how many numbers a message with a delta may have.
const maxDeltaLeaves = 8

// identities are the ways in which a receiver may recognize the copies of a delta: not at all, by
// its msg_id, by a number of its sender, or by an ID that stays when it is forwarded.
var identities = []func(*message) string{
	func(m *message) string { return fmt.Sprint(m.ID) },
	func(m *message) string { return m.Src + m.Body },
	func(m *message) string { return m.Src + m.payload() },
	(*message).payload,
}

// droppedDelta returns a message with a delta that the first wrong read lacks, if the nodes add up
// the deltas that reach them. Otherwise it returns nil. example has the format of those messages.
func (c tally) droppedDelta(gossip []*message, example *message) *message {
	paths := slices.Sorted(maps.Keys(example.leaves()))
	if len(paths) > maxDeltaLeaves {
		return nil
	}
	for _, identity := range identities {
		sent := distinct(gossip, identity)
		for _, path := range paths {
			if m := c.lackedDelta(sent, path); m != nil {
				return m
			}
		}
	}
	return nil
}

// distinct returns, by destination, one copy of each message. It prefers one that was delivered.
func distinct(all []*message, identity func(*message) string) map[string][]*message {
	copies, index := map[string][]*message{}, map[[2]string]int{}
	for _, m := range all {
		key := [2]string{m.Dest, identity(m)}
		if i, seen := index[key]; !seen {
			index[key], copies[m.Dest] = len(copies[m.Dest]), append(copies[m.Dest], m)
		} else if !copies[m.Dest][i].delivered() {
			copies[m.Dest][i] = m
		}
	}
	return copies
}

// lackedDelta is droppedDelta for distinct messages whose delta is at a given path.
func (c tally) lackedDelta(sent map[string][]*message, path string) *message {
	for _, read := range slices.Concat(c.wrong, c.right) {
		own, all := c.addedAt(read.Node), deltasOf(sent[read.Node], path)
		received := deltasOf(where(sent[read.Node], (*message).delivered), path)
		// A message may have the sum of several adds, and a retry may look like a new delta.
		wereSent := c.allows(own+all.sum()) || c.areAmong(all, read.Node)
		if valueOf(read) != own+received.sum() || !wereSent {
			return nil
		}
		if read == c.wrong[0] && c.areAmong(received, read.Node) {
			return nil // the node lacks no add, and has counted one twice
		}
	}
	return last(where(sent[c.wrong[0].Node], func(m *message) bool {
		return !m.delivered() && m.leaves()[path] != 0
	}))
}

// deltas says how often each delta occurs.
type deltas map[int]int

func deltasOf(all []*message, path string) deltas {
	found := deltas{}
	for _, m := range all {
		found[m.leaves()[path]]++
	}
	return found
}

func (d deltas) sum() (total int) {
	for delta, times := range d {
		total += delta * times
	}
	return total
}

// areAmong reports whether some deltas include those of all adds at other nodes than one.
func (c tally) areAmong(some deltas, node string) bool {
	needed := deltas{}
	for _, add := range c.adds {
		if delta := deltaOf(add); add.Node != node && delta != 0 {
			if needed[delta]++; needed[delta] > some[delta] {
				return false
			}
		}
	}
	return true
}

// droppedCount returns the last message with a count that the first wrong read lacks, if the nodes
// keep the newest counts that reach them. Otherwise it returns nil. It goes by the times of the
// messages, because their format may be anything.
func (r *run) droppedCount(c tally, gossip []*message) *message {
	node := c.wrong[0].Node
	for _, relays := range []bool{false, true} {
		actual := spreadCounts(gossip, relays, (*message).delivered)
		withoutDrops := spreadCounts(gossip, relays, func(*message) bool { return true })
		if !every(r.finalReads(), func(read *history.Op) bool {
			least, most := r.knownSum(c, read.Node, actual[read.Node])
			low, high := r.knownSum(c, read.Node, withoutDrops[read.Node])
			wouldBeRight := low <= c.most && c.least <= high
			return least <= valueOf(read) && valueOf(read) <= most && wouldBeRight
		}) {
			continue
		}
		for _, peer := range r.Nodes {
			isOnLink := func(m *message) bool { return m.Src == peer && m.Dest == node }
			m := last(where(gossip, isOnLink))
			isLacked := func(add *history.Op) bool {
				_, possibly := r.isKnown(add, actual[node])
				return add.Node == peer && deltaOf(add) != 0 && !possibly
			}
			if m != nil && !m.delivered() && slices.ContainsFunc(c.adds, isLacked) {
				return m
			}
		}
	}
	return nil
}

// knowledge has, for each peer of a node, the ID of the newest message whose count the node has.
type knowledge map[string]int

func (k knowledge) merge(other knowledge) {
	for peer, id := range other {
		k[peer] = max(k[peer], id)
	}
}

// spreadCounts returns what each node knows at the end. A message has the count of its sender, and
// with relays also the counts that this has received.
func spreadCounts(
	gossip []*message, relays bool, arrives func(*message) bool,
) map[string]knowledge {
	known, inFlight := map[string]knowledge{}, map[string][]*message{}
	content := map[*message]knowledge{}
	receive := func(m *message) {
		if known[m.Dest] == nil {
			known[m.Dest] = knowledge{}
		}
		known[m.Dest].merge(content[m])
		delete(content, m)
	}
	for _, m := range where(gossip, arrives) {
		inFlight[m.Src] = slices.DeleteFunc(inFlight[m.Src], func(earlier *message) bool {
			if earlier.End <= m.Sent {
				receive(earlier)
			}
			return earlier.End <= m.Sent
		})
		content[m], inFlight[m.Dest] = knowledge{m.Src: m.ID}, append(inFlight[m.Dest], m)
		if relays {
			content[m].merge(known[m.Src])
		}
	}
	for m := range content {
		receive(m)
	}
	return known
}

// isKnown reports whether the count that a node has of a peer includes an add of that peer. It may
// or may not if the peer sent it between the request and the reply.
func (r *run) isKnown(add *history.Op, k knowledge) (surely, possibly bool) {
	request := r.traffic().lastRequest(add)
	if request == nil || k[add.Node] <= request.ID {
		return false, false
	}
	return succeeded(add) && request.reply != nil && request.reply.ID < k[add.Node], true
}

// knownSum returns the bounds of the sum of the adds that a node has made or knows of.
func (r *run) knownSum(c tally, node string, k knowledge) (least, most int) {
	for _, add := range c.adds {
		surely, possibly := r.isKnown(add, k)
		if add.Node == node {
			surely, possibly = succeeded(add), true
		}
		delta := deltaOf(add)
		if surely {
			least, most = least+delta, most+delta
		} else if possibly {
			least, most = least+min(delta, 0), most+max(delta, 0)
		}
	}
	return least, most
}
