package scenario

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"maelraft/internal/base/printable"
	"maelraft/internal/bench/cluster/members"
	"maelraft/internal/bench/result"
)

// Time limits of the waits, in election timeouts. Each also gets slack.
const (
	// awaitTimeouts limits a wait for something that takes at most one election timeout.
	awaitTimeouts = 4
	// electionTimeouts limits a wait for a leader, which may take several terms.
	electionTimeouts = 15
	// slack allows for a busy machine.
	slack = time.Second
	// longWait is how long a wait lasts before Config.Waiting is told of it.
	longWait = 5 * time.Second
	// recheck is how often a wait checks its conditions if nothing happens.
	recheck = 500 * time.Millisecond
)

// Script is what a scenario acts through. Only the goroutine of Scenario.Play may use it. A wait
// that exceeds its limit ends the attempt and does not return, like testing.T.Fatal.
type Script struct {
	*traffic
	cfg   Config
	ctx   context.Context // ends at the time limit of the test
	draws *rand.Rand

	calls      sync.WaitGroup
	key, value int               // of the latest client operation
	restarts   map[string]func() // of the nodes that are down, by the first node of each kill
	// needsHeadStart reports that a voter has not voted for a candidate of the very next term.
	needsHeadStart bool

	failed failedWait // of the part that was tried last

	// Of the current attempt:
	result *result.Scenario
	roles  map[string][]string
	// toldTerms are the terms with several candidates that the steps so far account for.
	toldTerms map[int64]bool
}

// stop is the panic that ends an attempt. It holds the reason.
type stop string

// Stop ends the attempt. The reason completes the sentence "The scenario was not reached, because".
func (s *Script) Stop(format string, args ...any) { panic(stop(fmt.Sprintf(format, args...))) }

// try runs a part of an attempt, and returns the reason if it was stopped.
func (s *Script) try(part func(*Script)) (why string) {
	defer func() {
		switch r := recover().(type) {
		case nil:
		case stop:
			why = string(r)
		default:
			panic(r)
		}
	}()
	s.failed = failedWait{}
	part(s)
	return ""
}

// Cast gives nodes a role, such as "candidate", in the steps that follow.
func (s *Script) Cast(role string, nodes ...string) { s.roles[role] = slices.Clone(nodes) }

// Step records what has just happened, in one sentence. A list of nodes is written out.
func (s *Script) Step(key, format string, args ...any) {
	args = slices.Clone(args)
	for i, arg := range args {
		if nodes, ok := arg.([]string); ok {
			args[i] = enumerate(nodes)
		}
	}
	at := s.pauseForStep()
	s.result.Steps = append(s.result.Steps, result.ScenarioStep{
		Key: key, At: at, Roles: maps.Clone(s.roles), Text: fmt.Sprintf(format, args...),
		SplitTerms: s.newSplitTerms(),
	})
}

// enumerate writes nodes as in "n0, n1 and n2".
func enumerate(nodes []string) string {
	return cmp.Or(printable.List(slices.Sorted(slices.Values(nodes))), "no other node")
}

// Reached records that the nodes have been put in the situation that tests the rule. The scenario
// counts as reached even if a later wait fails, as it may with nodes that have broken the rule.
func (s *Script) Reached() { s.result.Reached = true }

// Majority returns the size of a majority.
func (s *Script) Majority() int { return len(s.cfg.Nodes)/2 + 1 }

// Others returns all nodes but the given ones, in an order that the seed determines.
func (s *Script) Others(nodes ...string) []string {
	others := members.Without(s.cfg.Nodes, nodes)
	s.draws.Shuffle(len(others), func(i, j int) { others[i], others[j] = others[j], others[i] })
	return others
}

// wait reports whether a condition comes true within a limit. It checks after each message and each
// client reply, and then also recomputes the limit, because the estimated timeout may change.
func (s *Script) wait(limit func() time.Duration, done func() bool) bool {
	begun := time.Now()
	timer := time.NewTimer(0)
	defer timer.Stop()
	for {
		if errors.Is(context.Cause(s.ctx), errTimeLimit) {
			s.recordFailedWait("", s.cfg.Now()) // any part of the test may have taken the time
			s.Stop("%v", errTimeLimit)
		} else if s.ctx.Err() != nil {
			s.Stop("the test ended early")
		}
		if why := s.unreadable(unreadableLimit); why != "" {
			s.Stop("%s", why)
		}
		s.resume()
		if done() {
			return true
		}
		left := limit() - time.Since(begun)
		if left <= 0 {
			return false
		}
		timer.Reset(min(left, recheck))
		select {
		case <-s.changed:
		case <-timer.C:
		case <-s.ctx.Done():
		}
	}
}

// require waits for a condition for a number of election timeouts, and else ends the attempt.
func (s *Script) require(what string, timeouts time.Duration, done func() bool) {
	limit := func() time.Duration { return timeouts*s.Timeout() + slack }
	begun := time.Now()
	if s.wait(func() time.Duration { return min(limit(), longWait) }, done) {
		return
	}
	waited := time.Since(begun)
	left := func() time.Duration { return limit() - waited }
	if s.cfg.Waiting != nil && left() > 0 {
		s.cfg.Waiting(what, limit())
	}
	if left() <= 0 || !s.wait(left, done) {
		s.recordFailedWait(what, time.Since(begun))
		s.Stop("the bench waited %.1f s for %s", limit().Seconds(), what)
	}
}

// Until waits for a condition. what completes the sentence "The bench waited for".
func (s *Script) Until(what string, done func() bool) { s.require(what, awaitTimeouts, done) }

// Await returns the first message of this attempt that matches, whatever its fate, and waits for
// one if necessary. what completes the sentence "The bench waited for".
func (s *Script) Await(what string, matches ...Match) (m *Message) {
	s.Until(what, s.finder(&m, matches))
	return m
}

// awaitElection is Await for a message that may take as long as an election.
func (s *Script) awaitElection(what string, matches ...Match) (m *Message) {
	s.require(what, electionTimeouts, s.finder(&m, matches))
	return m
}

// AwaitEach waits for a matching message from each of the nodes, and returns them.
func (s *Script) AwaitEach(what string, nodes []string, matches ...Match) (found []*Message) {
	for _, id := range nodes {
		found = append(found, s.Await(what+" from "+id, From(id), All(matches...)))
	}
	return found
}

// Watch is like Await for a message that need not come, such as one that only a faulty node sends.
// It returns nil after the given share of an election timeout.
func (s *Script) Watch(timeouts float64, matches ...Match) (m *Message) {
	limit := func() time.Duration { return time.Duration(timeouts * float64(s.Timeout())) }
	s.wait(limit, s.finder(&m, matches))
	return m
}

// watchAnswer waits for the answer to a request that a node may also ignore, since a refusal and a
// lost message are equally safe. It returns nil if there is none.
func (s *Script) watchAnswer(matches ...Match) *Message { return s.Watch(2, matches...) }

// finder returns a condition that is true once a message matches, and stores that message.
func (s *Script) finder(found **Message, matches []Match) func() bool {
	next, match := 0, All(matches...)
	return func() bool {
		for log := s.log(); next < len(log); next++ {
			if match(log[next]) {
				*found = log[next]
				return true
			}
		}
		return false
	}
}

// Lag slows down the syncs of some nodes until the next kill. If that is a power cut, it then
// precedes the sync of a node that sends a message first.
func (s *Script) Lag(nodes ...string) {
	if s.cfg.Lag != nil {
		s.cfg.Lag(nodes...)
	}
}

// Kill kills nodes at once. The scenario must have Kills set.
func (s *Script) Kill(nodes ...string) {
	for _, id := range nodes {
		s.setStopped(id, true)
	}
	restart := s.cfg.Kill(nodes...)
	s.Lag()
	for _, id := range nodes {
		s.killed(id)
	}
	s.restarts[nodes[0]] = func() {
		restart()
		for _, id := range nodes {
			s.setStopped(id, false)
		}
	}
}

// Restart restarts the nodes of one call of Kill, and returns when they have answered init.
func (s *Script) Restart(nodes ...string) {
	s.restarts[nodes[0]]()
	delete(s.restarts, nodes[0])
}

// Heal removes all rules, drops the messages that are still held, and restarts the killed nodes.
func (s *Script) Heal() {
	s.clear()
	s.Lag()
	for _, id := range slices.Sorted(maps.Keys(s.restarts)) {
		s.Restart(id)
	}
}

// Call is a client operation. Each attempt has a key of its own, and each write a new value.
type Call struct {
	// Value is what a write stores.
	Value int

	script *Script
	done   chan struct{}
	served bool
}

// Write starts a write at a node. The scenario must have Clients set.
func (s *Script) Write(id string) *Call { return s.write(id, s.key) }

// spareKey is the key that no attempt has.
const spareKey = 0

func (s *Script) write(id string, key int) *Call {
	s.value++
	value := s.value
	c := s.call(func() bool { return s.cfg.Client.Write(id, key, value) })
	c.Value = value
	return c
}

// Read starts a read at a node. The scenario must have Clients set.
func (s *Script) Read(id string) *Call {
	key := s.key
	return s.call(func() bool { return s.cfg.Client.Read(id, key) })
}

func (s *Script) call(perform func() bool) *Call {
	c := &Call{script: s, done: make(chan struct{})}
	s.calls.Go(func() {
		c.served = perform()
		close(c.done)
		s.notify()
	})
	return c
}

// Done reports whether the client has its reply or has timed out.
func (c *Call) Done() bool {
	select {
	case <-c.done:
		return true
	default:
		return false
	}
}

// Served waits until the call is done, and reports whether the node has served it.
func (c *Call) Served() bool {
	c.script.wait(func() time.Duration { return time.Hour }, c.Done) // the client times out earlier
	return c.Done() && c.served
}
