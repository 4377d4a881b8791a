package maelstrom

import (
	"time"

	"maelraft/internal/base/jsonl"
	"maelraft/internal/testkit/testcluster"
)

// swarmPipeDelay is added to every latency. Without it, an exchange of messages that only a timer
// ends would keep virtual time from advancing.
const swarmPipeDelay = 100 * time.Microsecond

// swarmLink is one direction between two nodes.
type swarmLink struct {
	rand *swarmRand
	cuts int // the number of faults that cut it; guarded by swarm.cutting
}

func (s *swarm) connect(r *swarmRand) {
	s.links = map[[2]string]*swarmLink{}
	for _, from := range s.names {
		for _, to := range s.names {
			s.links[[2]string{from, to}] = &swarmLink{rand: r.fork()}
		}
	}
	cfg := testcluster.Config{Names: s.names, Fail: s.fail, Faults: s.disturb}
	if *swarmMessages {
		cfg.Watch = func(_ jsonl.Message, line []byte) { s.record("%.400s", line) }
	}
	s.cluster = testcluster.New(cfg)
	s.setLatency(s.Latency)
}

// latency returns the current one.
func (s *swarm) latency() time.Duration { return s.cluster.Latency() - swarmPipeDelay }

func (s *swarm) setLatency(latency time.Duration) {
	s.record("LATENCY %v", latency)
	s.cluster.SetLatency(latency + swarmPipeDelay)
}

// delay slows down the links of one node.
func (s *swarm) delay(node string, extra time.Duration) (heal func()) {
	s.record("FAULT delay %s %v", node, extra)
	s.cluster.Slow(node, extra)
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
			if from != to && isCut(from, to) {
				cut = append(cut, [2]string{from, to})
			}
		}
	}
	s.record("FAULT cut %v", cut)
	s.countCuts(cut, 1)
	return func() {
		s.record("HEAL %v", cut)
		s.countCuts(cut, -1)
	}
}

// countCuts keeps a link cut until all the faults that cut it have ended.
func (s *swarm) countCuts(links [][2]string, change int) {
	s.cutting.Lock()
	defer s.cutting.Unlock()
	for _, ends := range links {
		s.links[ends].cuts += change
		s.cluster.Cut(ends[0], ends[1], s.links[ends].cuts > 0)
	}
}

// disturb is testcluster.Config.Faults. It loses, reorders and duplicates messages.
func (s *swarm) disturb(from, to string, delay time.Duration) []time.Duration {
	delays, r := []time.Duration{delay}, s.links[[2]string{from, to}].rand
	if !s.faultsAreOn() {
		return delays
	}
	if s.has("loss") && r.oneIn(s.MessageOdds) {
		return nil
	}
	if s.has("reorder") {
		delays[0] = r.upTo(2 * delay)
	}
	if s.has("duplicate") && r.oneIn(s.MessageOdds) {
		// A later copy would extend the fault into the checks of progress.
		if late := r.upTo(oneOf(r, 3*delay, 3*time.Second)); s.now()+late < s.faultsEnd.Load() {
			delays = append(delays, late)
		}
	}
	return delays
}
