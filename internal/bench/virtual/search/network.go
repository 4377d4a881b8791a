package search

import (
	"math/rand/v2"
	"slices"

	"maelraft/internal/bench/virtual"
)

// A network decides which message between nodes arrives next. Its faults are not actions: a lost
// message is never delivered, a held one late, and a duplicated one twice.
type network struct {
	random *rand.Rand
	rates  *profile

	inFlight []*virtual.Message
	held     []*virtual.Message
	minority []string // the nodes that are partitioned from the others
	deaf     string   // a node that can send, but whose incoming messages are held back
	// delays, if a script has set it, selects new messages to hold back.
	delays func(*virtual.Message) bool
}

func (n *network) chance(p float64) bool { return n.random.Float64() < p }

func (n *network) isBusy() bool { return len(n.inFlight) > 0 }

func (n *network) isCutOff(node string) bool { return slices.Contains(n.minority, node) }

func (n *network) heal() { n.minority, n.deaf = nil, "" }

// send loses a new message, holds it back, or puts it in flight.
func (n *network) send(m *virtual.Message) {
	switch {
	case n.delays != nil && n.delays(m):
		n.held = append(n.held, m)
	case n.chance(n.rates.drop):
	case n.chance(n.rates.hold), m.IsReply() && n.chance(n.rates.holdReply):
		n.held = append(n.held, m)
	default:
		n.inFlight = append(n.inFlight, m)
	}
}

// next takes a message out of flight. It returns nil if the partition stops that message.
func (n *network) next() *virtual.Message {
	i := 0
	if n.chance(n.rates.reorder) {
		i = n.random.IntN(len(n.inFlight))
	}
	m := n.inFlight[i]
	n.inFlight = slices.Delete(n.inFlight, i, i+1)
	if n.isCutOff(m.Src) != n.isCutOff(m.Dest) {
		if n.chance(n.rates.hold) {
			n.held = append(n.held, m)
		}
		return nil
	}
	if m.Dest == n.deaf {
		n.held = append(n.held, m)
		return nil
	}
	if m.MayRepeat() && n.chance(n.rates.duplicate) {
		n.held = append(n.held, m)
	}
	return m
}

// holds reports whether any such message is held back.
func (n *network) holds(is func(*virtual.Message) bool) bool {
	return slices.ContainsFunc(n.held, is)
}

// holdFrom holds back the messages of a node that are in flight.
func (n *network) holdFrom(node string) {
	transfer(&n.inFlight, &n.held, func(m *virtual.Message) bool { return m.Src == node })
}

// releaseRequests puts the held messages in flight that are not replies.
func (n *network) releaseRequests() {
	n.release(func(m *virtual.Message) bool { return !m.IsReply() })
}

// releaseSome puts about a third of the held messages in flight.
func (n *network) releaseSome() {
	n.release(func(*virtual.Message) bool { return n.random.IntN(3) == 0 })
}

// takeHeldFor removes and returns the messages that were held back from a node.
func (n *network) takeHeldFor(node string) (taken []*virtual.Message) {
	transfer(&n.held, &taken, func(m *virtual.Message) bool { return m.Dest == node })
	return taken
}

func (n *network) release(isReleased func(*virtual.Message) bool) {
	transfer(&n.held, &n.inFlight, isReleased)
}

// transfer moves the chosen messages from one list to the end of another.
func transfer(from, to *[]*virtual.Message, isChosen func(*virtual.Message) bool) {
	var kept []*virtual.Message
	for _, m := range *from {
		if isChosen(m) {
			*to = append(*to, m)
		} else {
			kept = append(kept, m)
		}
	}
	*from = kept
}
