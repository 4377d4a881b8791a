package virtual

// latency is in microseconds. With none, equal timeouts would never split a vote.
const latency = 10

// Nodes that answer each other without end would never let the clock reach a timer. So after
// maxBurst deliveries in a row without progress, the messages in flight are lost, as in a full
// buffer. The limit halves with each such loop, down to minBurst, so that a stall takes few actions.
const (
	maxBurst = 512
	minBurst = 16
)

// soundNetwork delivers the messages of a calm phase once and in order.
type soundNetwork struct {
	inFlight []Action
	burst    int // deliveries since the last progress or quiet moment
	loops    int // bursts that were cut off since the last progress
	allLoops int // and in the whole phase
}

func (n *soundNetwork) send(m *Message, now int64) {
	n.inFlight = append(n.inFlight,
		Action{Do: Deliver, Node: m.Dest, Message: m.Name, At: now + latency})
}

func (n *soundNetwork) isQuiet() bool { return len(n.inFlight) == 0 }

func (n *soundNetwork) progress() { n.burst, n.loops = 0, 0 }

// first returns the next delivery, if there is one.
func (n *soundNetwork) first() (Action, bool) {
	if n.isQuiet() {
		return Action{}, false
	}
	return n.inFlight[0], true
}

// executed takes the message of an action out of flight, if it was in flight.
func (n *soundNetwork) executed(a Action) {
	if !n.isQuiet() && n.inFlight[0] == a {
		n.inFlight = n.inFlight[1:]
		n.burst++
	}
}

// endTurn cuts off a loop. It is called when the messages of a turn have been sent.
func (n *soundNetwork) endTurn() {
	if !n.isQuiet() && n.burst >= max(maxBurst>>n.loops, minBurst) {
		n.inFlight = nil
		n.loops++
		n.allLoops++
	}
	if n.isQuiet() {
		n.burst = 0
	}
}
