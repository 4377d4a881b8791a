package scenario

import (
	"context"
	"errors"
	"fmt"
	"time"

	"maelraft/internal/bench/cluster/clock"
	"maelraft/internal/bench/raft/raftmsg"
	"maelraft/internal/bench/result"
)

const (
	// maxAttempts is how often a scenario is tried.
	maxAttempts = 3
	// silenceLimit is how long new nodes may go without a request of Raft. It is well above the
	// tutorial's election timeout.
	silenceLimit = 10 * time.Second
)

// Client performs an operation at a node, and reports whether the node has served it. It returns
// at the client's timeout at the latest, and is safe for concurrent use.
type Client interface {
	Write(node string, key, value int) bool
	Read(node string, key int) bool
}

// Config is the cluster that scenarios act on.
type Config struct {
	Nodes   []string
	Network Network
	// Names maps the nodes' own names for types and fields.
	Names raftmsg.Names
	// Prologue, if not nil, has the messages that the nodes have sent so far.
	Prologue *Prologue
	// Client is nil if the nodes get no client requests.
	Client Client
	// Kill kills nodes at once. Its result restarts them and waits for the replies to init. Kill is
	// nil if the nodes have no place for their data.
	Kill func(nodes ...string) (restart func())
	// Lag, if not nil, slows down the syncs of exactly these nodes.
	Lag  func(nodes ...string)
	Seed uint64
	// Now returns the time of the test, and Limit is how long all scenarios together may take.
	Now   func() time.Duration
	Limit time.Duration
	// Pause, if not 0, makes the scenarios lessons: the network pauses for this long at each step.
	// The nodes must then answer every request.
	Pause time.Duration
	// Done is called with the outcome of each attempt.
	Done func(result.Scenario)
	// Waiting, if not nil, is told what a long wait is for, and its limit.
	Waiting func(what string, limit time.Duration)
}

var errTimeLimit = errors.New("the test reached its --time-limit")

// Run plays the scenarios in order, and returns their outcomes. It then retries those that were not
// reached, so that they do not take the time of the others. It leaves the cluster healed.
func Run(ctx context.Context, cfg Config, scenarios []Scenario) []result.Scenario {
	ctx, cancel := context.WithTimeoutCause(ctx, cfg.Limit, errTimeLimit)
	defer cancel()
	s := newScript(ctx, cfg)
	cfg.Prologue.showTo(s.traffic)
	cfg.Network.SetFilter(s.filter)
	defer s.calls.Wait()
	defer cfg.Network.SetFilter(nil)

	results := make([]result.Scenario, len(scenarios))
	obstacle := s.try((*Script).awaitCluster)
	for i, sc := range scenarios {
		results[i] = result.Scenario{
			Name: sc.Name, Rule: sc.Rule, Section: sc.Section, Why: obstacle,
		}
		s.failed.describe(&results[i])
		if why, minNodes := cfg.lacks(sc); why != "" {
			results[i].Skipped, results[i].Why, results[i].MinNodes = true, why, minNodes
		}
	}
	for range maxAttempts {
		for i, sc := range scenarios {
			switch r := &results[i]; {
			case r.Reached || r.Skipped:
			case obstacle == "":
				obstacle = s.attempt(sc, r)
				cfg.Done(*r)
			case r.Attempts == 0:
				r.Why = obstacle
				s.failed.describe(r)
			}
		}
	}
	blameUnreadable(results, s.unreadable(0))
	return results
}

// blameUnreadable replaces the reasons of the scenarios that were not reached, if the bench could
// not read the nodes. What a script waited for may then well have happened.
func blameUnreadable(results []result.Scenario, why string) {
	for i := range results {
		if r := &results[i]; why != "" && !r.Reached && !r.Skipped {
			r.Why, r.Unreadable = why, why
		}
	}
}

func newScript(ctx context.Context, cfg Config) *Script {
	return &Script{
		cfg: cfg, ctx: ctx, draws: clock.Stream(cfg.Seed, "scenario", ""),
		restarts: map[string]func(){},
		traffic: &traffic{
			view: newView(cfg.Now), net: cfg.Network, cuts: cuts{nodes: cfg.Nodes},
			reader:  newReader(cfg.Names, cfg.Client != nil),
			changed: make(chan struct{}, 1), stopped: map[string]bool{},
		},
	}
}

// lacks returns why a scenario cannot run, or "". minNodes is set if it lacks only nodes.
func (cfg Config) lacks(sc Scenario) (why string, minNodes int) {
	switch {
	case sc.Kills && cfg.Kill == nil:
		return "it restarts nodes, which need a data directory: " +
			"give --data-flag, or {node} in an argument", 0
	case sc.Clients && cfg.Client == nil:
		return "it needs client operations, and --rate is 0", 0
	case len(cfg.Nodes) < sc.Nodes:
		return fmt.Sprintf("it needs at least %d nodes", sc.Nodes), sc.Nodes
	}
	return "", 0
}

// awaitCluster waits until the new cluster is ready for the first scenario.
func (s *Script) awaitCluster() {
	s.awaitFirstLeader()
	if s.cfg.Client != nil {
		s.commitAtLeader("the first write to succeed")
	}
	s.Settle()
}

// awaitFirstLeader waits for a leader for as long as the nodes go on campaigning.
func (s *Script) awaitFirstLeader() {
	var since Mark
	s.require("a leader", electionTimeouts, func() bool {
		var m *Message
		sent := s.finder(&m, []Match{After(since), Any(Campaign, Leading)})
		if !s.wait(func() time.Duration { return silenceLimit }, sent) {
			s.recordFailedWait("", s.cfg.Now())
			if since == 0 {
				s.Stop("no node sent a RequestVote or an AppendEntries within %v", silenceLimit)
			}
			s.Stop("the bench waited for a leader, but no node campaigned again for %v",
				silenceLimit)
		}
		since = m.Seq
		s.notify() // the next request may have been sent already
		return Leading(m)
	})
}

// attempt plays a scenario once, and lets the cluster recover. If it does not, attempt returns why
// no further scenario can run.
func (s *Script) attempt(sc Scenario, r *result.Scenario) (obstacle string) {
	s.forget()
	s.key++
	s.result, s.roles, s.toldTerms = r, map[string][]string{}, map[int64]bool{}
	r.Attempts++
	r.From, r.Steps = s.cfg.Now(), nil
	switch r.Why = s.try(sc.Play); {
	case r.Reached:
		r.Why = ""
	case len(r.Steps) > 0:
		r.Why = fmt.Sprintf("after the step %s, %s", r.Steps[len(r.Steps)-1].Key, r.Why)
	}
	s.failed.describe(r)
	s.cancelPause()
	obstacle = s.try((*Script).Settle)
	r.To, r.Cuts = s.cfg.Now(), append(r.Cuts, s.takeCuts()...)
	if obstacle != "" && s.ctx.Err() == nil {
		return fmt.Sprintf("the cluster did not recover from %s: %s", sc.Name, obstacle)
	}
	return obstacle
}
