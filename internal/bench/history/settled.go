package history

import (
	"slices"
	"strings"
	"time"
)

// settleTime is how long nodes have to converge: Maelstrom's 10 s, less a margin for its timers.
const settleTime = 9900 * time.Millisecond

// markSettledReads finds the final reads of g-set, which Maelstrom does not mark. A read is final
// if the history shows that the nodes had time to converge: every add and every fault had ended at
// least settleTime before it. A pause alone shows nothing.
func (h *History) markSettledReads() {
	if h.endsWithFault() {
		return
	}
	var lastChange time.Duration
	for _, n := range h.Notes {
		lastChange = max(lastChange, n.Time)
	}
	for _, o := range h.Ops {
		if o.Entry().F != "read" {
			lastChange = max(lastChange, o.Returned.Time)
		}
	}
	for _, o := range h.Ops {
		if o.Invoked.Time-lastChange >= settleTime {
			o.Phase = Final
		}
	}
}

// unmarkRepeatedReads leaves each node no final read before its last successful one. Nothing but
// its time has made such a read final, and the node may have caught up since.
func (h *History) unmarkRepeatedReads() {
	hasLater := map[string]bool{} // by node
	for _, o := range slices.Backward(h.Ops) {
		if o.Phase != Final {
			continue
		}
		if hasLater[o.Node] {
			o.Phase = ""
		}
		hasLater[o.Node] = hasLater[o.Node] || o.Outcome == OK
	}
}

// endsWithFault reports whether a fault may still be active at the end of a history of Maelstrom.
// Its nemesis ends start-partition with stop-partition, pause with resume, and kill with start.
func (h *History) endsWithFault() bool {
	kills := slices.ContainsFunc(h.Notes, func(n Note) bool { return n.F == "kill" })
	active := map[string]bool{}
	for _, n := range h.Notes {
		switch {
		case strings.HasPrefix(n.F, "stop"):
			delete(active, "start"+strings.TrimPrefix(n.F, "stop"))
		case n.F == "resume":
			delete(active, "pause")
		case n.F == "start" && kills:
			delete(active, "kill")
		default:
			active[n.F] = true
		}
	}
	return len(active) > 0
}
