package scenario

import (
	"slices"
	"time"

	"maelraft/internal/bench/cluster/clock"
	"maelraft/internal/bench/cluster/network"
)

// A lesson shows the cluster at each step, with a caption that must be true at that moment. On a
// busy machine, the script may wake long after the message that it waits for, and a node may answer
// late. So in a lesson, the network pauses for each step: it holds all new messages, the nodes
// answer the requests that they already have, and only then is the step recorded. The pause lasts
// until the script next waits, so its rules for the next step are in place by then.
//
// Outside lessons, nothing in this file has an effect.

// maxPause limits a pause. After a longer one, the followers of a lesson may have timed out.
const maxPause = 750 * time.Millisecond

// pause is the state of the current or the next pause. traffic.mu guards it.
type pause struct {
	breakpoint Match     // starts the next pause; nil if the next step does
	since      time.Time // zero unless the network is paused
	cause      *Message  // the message that matched the breakpoint, or nil
	recorded   bool      // the step has been recorded, so the pause may end
	held       []*Message
}

func (p *pause) isActive() bool { return !p.since.IsZero() }

// apply returns the fate of a message, given what the rules have decided.
func (p *pause) apply(m *Message, action network.Action) network.Action {
	if !p.isActive() && p.breakpoint != nil && p.breakpoint(m) {
		p.since, p.cause, p.breakpoint = time.Now(), m, nil
	}
	if !p.isActive() || action != network.Pass {
		return action
	}
	p.held = append(p.held, m)
	return network.Hold
}

// end ends the pause, and returns the held messages that precede the next breakpoint.
func (p *pause) end() (released []*Message) {
	held := p.held
	*p = pause{breakpoint: p.breakpoint}
	return filter(held, func(m *Message) bool { return p.apply(m, network.Pass) == network.Pass })
}

func (s *Script) isLesson() bool { return s.cfg.Pause > 0 }

// pauseAt sets a breakpoint: the next step of a lesson shows the next matching message in flight.
// Until that step, the script must not wait for anything that follows from this message.
func (s *Script) pauseAt(matches ...Match) {
	if !s.isLesson() {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.pause.breakpoint = All(matches...)
}

// pauseForStep returns the time of a step. In a lesson, that is the middle of a pause.
func (s *Script) pauseForStep() time.Duration {
	if !s.isLesson() {
		return s.cfg.Now()
	}
	s.Until("the nodes to reach the next step", func() bool {
		cause, paused := s.startPause()
		return paused && s.allAnswered() && !s.isPartialBroadcast(cause)
	})
	at := s.cfg.Now() + s.cfg.Pause/2
	clock.Sleep(s.ctx, s.cfg.Pause)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.pause.recorded = true
	return at
}

// startPause pauses the network, unless a breakpoint is yet to do so.
func (t *traffic) startPause() (cause *Message, paused bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if !t.pause.isActive() && t.pause.breakpoint == nil {
		t.pause.since = time.Now()
	}
	return t.pause.cause, t.pause.isActive()
}

// isPartialBroadcast reports whether m is a request of a kind that its sender has not yet sent to
// all nodes in its term. A snapshot goes only to the nodes that need it.
func (s *Script) isPartialBroadcast(m *Message) bool {
	if m == nil || !Any(Campaign, AppendEntries)(m) {
		return false
	}
	sent := s.Seen(From(m.From), Kind(m.Kind), InTerm(m.Term))
	return slices.ContainsFunc(s.cfg.Nodes, func(id string) bool {
		return id != m.From && !slices.ContainsFunc(sent, To(id))
	})
}

// resume ends a pause whose step has been recorded. It ends the attempt if a pause is too long.
func (s *Script) resume() {
	var released []*Message
	s.mu.Lock()
	tooLong := s.pause.isActive() && time.Since(s.pause.since) > maxPause
	if s.pause.recorded {
		released = s.pause.end()
	}
	s.mu.Unlock()
	s.Deliver(released...)
	if tooLong {
		s.Stop("the pause for a step took more than %v", maxPause)
	}
}

// cancelPause removes the breakpoint and ends any pause.
func (t *traffic) cancelPause() {
	t.mu.Lock()
	t.pause.breakpoint = nil
	released := t.pause.end()
	t.mu.Unlock()
	t.Deliver(released...)
}

// forbidInLesson ends the attempt of a lesson if a matching message has been sent. It is for
// messages that contradict a caption and come from a node's timer, which no pause can stop.
func (s *Script) forbidInLesson(why string, matches ...Match) {
	if s.isLesson() && len(s.Seen(matches...)) > 0 {
		s.Stop("%s", why)
	}
}
