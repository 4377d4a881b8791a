package maelstrom

import (
	"sync/atomic"
	"time"
)

// swarmPipeDelay is added to every latency. Without it, an exchange of messages that only a timer
// ends would keep virtual time from advancing.
const swarmPipeDelay = 100 * time.Microsecond

// swarmLink is one direction between two nodes.
type swarmLink struct {
	rand        *swarmRand
	cuts        atomic.Int32 // the number of faults that cut it
	extraDelay  atomicDuration
	lastArrival atomicDuration
}

func (s *swarm) connect(r *swarmRand) {
	s.links = map[[2]string]*swarmLink{}
	for _, from := range s.names {
		for _, to := range s.names {
			s.links[[2]string{from, to}] = &swarmLink{rand: r.fork()}
		}
	}
	s.latency.Store(s.Latency)
}

func (s *swarm) setLatency(latency time.Duration) {
	s.record("FAULT latency %v", latency)
	s.latency.Store(latency)
}

// delay slows down the links of one node.
func (s *swarm) delay(node string, extra time.Duration) (heal func()) {
	s.record("FAULT delay %s %v", node, extra)
	for ends, l := range s.links {
		if ends[0] == node || ends[1] == node {
			l.extraDelay.Store(extra)
		}
	}
	return func() { s.delay(node, 0) }
}

// A grudge reports whether a link is cut, as in Jepsen.
type grudge = func(from, to string) bool

func isolate(node string) grudge {
	return func(from, to string) bool { return from == node || to == node }
}

func separate(a, b string) grudge {
	return func(from, to string) bool { return from == a && to == b || from == b && to == a }
}

// spare exempts the links of one node from a grudge.
func spare(hub string, isCut grudge) grudge {
	return func(from, to string) bool { return from != hub && to != hub && isCut(from, to) }
}

func (s *swarm) cut(isCut grudge) (heal func()) {
	var cut [][2]string
	for _, from := range s.names {
		for _, to := range s.names {
			if ends := [2]string{from, to}; from != to && isCut(from, to) {
				s.links[ends].cuts.Add(1)
				cut = append(cut, ends)
			}
		}
	}
	s.record("FAULT cut %v", cut)
	return func() {
		s.record("HEAL %v", cut)
		for _, ends := range cut {
			s.links[ends].cuts.Add(-1)
		}
	}
}

// transmit passes a message to the process that has the receiver's name when it arrives.
func (s *swarm) transmit(from, to string, text []byte, receive func(*swarmProcess)) {
	l := s.links[[2]string{from, to}]
	isOn := func(fault string) bool { return s.faultsAreOn() && s.has(fault) }
	if l.cuts.Load() > 0 || isOn("loss") && l.rand.oneIn(s.MessageOdds) {
		return
	}
	if *swarmMessages {
		s.record("%s -> %s %.400s", from, to, text)
	}
	latency := s.latency.Load() + l.extraDelay.Load() + swarmPipeDelay
	delay := max(latency, l.lastArrival.Load()+1-s.now()) // keeps the order
	l.lastArrival.Store(s.now() + delay)
	if isOn("reorder") {
		delay = l.rand.upTo(2 * latency)
	}
	deliver := func() { receive(s.process(to)) }
	time.AfterFunc(delay, deliver)
	if isOn("duplicate") && l.rand.oneIn(s.MessageOdds) {
		time.AfterFunc(l.rand.upTo(oneOf(l.rand, 3*latency, 3*time.Second)), func() {
			if isOn("duplicate") { // a late copy would extend the fault into the checks of progress
				deliver()
			}
		})
	}
}
