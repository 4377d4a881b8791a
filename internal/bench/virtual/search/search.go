// Package search looks for a schedule on which a Raft breaks a rule. It plays many short clusters
// in virtual time under an adversarial scheduler, ends each with a calm phase in which the nodes
// must make progress, and shrinks what it finds.
//
// A cluster depends only on the seed and its number, and clusters are judged in the order of their
// numbers. So the outcome depends neither on the machine nor on the number of workers.
package search

import (
	"cmp"
	"context"
	"fmt"
	"runtime"
	"slices"
	"sync"

	"maelraft/internal/bench/virtual"
)

// DefaultClusters is the default budget of a search.
const DefaultClusters = 2000

// A bug can show in a tangled run that needs all its actions, although a simple run shows it, too.
// So while the shortest finding has more than readableLength actions, the search continues, up to
// maxFindings findings. It also does while the finding hasIncidentalDrift.
const (
	readableLength = 50
	maxFindings    = 4
)

// maxBlind is the number of clusters after which a search ends if it could judge none of them.
const maxBlind = 10

// Linearizability stands for all anomalies of the clients' history in Config.Ignored.
const Linearizability = "linearizability"

// Config describes a search.
type Config struct {
	// Program is the node. Its RealRestarts and Stderr are not used.
	Program virtual.Config
	Seed    uint64
	// Clusters is the budget. Zero means DefaultClusters.
	Clusters int
	// Workers is the number of clusters that run at a time. Zero means one for each core.
	Workers int
	// Ignored lists the rules that may be broken, and need not be checked.
	Ignored []string
	// NoRequests leaves out the clients, for a node that only elects a leader.
	NoRequests bool
	// Snapshots spends most clusters on the scripts that need snapshots.
	Snapshots bool
	// Tables adds the clusters of the tables after the budget. Only they enforce
	// virtual.RuleReactions.
	Tables bool
	// Retries adds clusters after all others if a follower repeats a forwarded request.
	Retries bool
	// Drift is the percentage by which some clocks of each cluster run faster than the others.
	Drift int
	// Progress, if set, is called after each cluster and each step of shrinking. Calls do not
	// overlap.
	Progress func(Progress)
}

// Progress says how far a search has come.
type Progress struct {
	Played, Clusters int
	// Shrinking reports that there is a finding. Actions is then the length of the shortest
	// schedule so far.
	Shrinking bool
	Actions   int
}

// Finding is a broken rule with a schedule that breaks it, also when restarts are real. Without any
// one of its actions, the schedule does not break that rule, unless the finding is Interrupted.
type Finding struct {
	// Cluster is the number of the cluster that showed it, counted from 1.
	Cluster int
	// Unshrunk is the number of actions of that cluster with which shrinking started.
	Unshrunk  int
	Schedule  virtual.Schedule
	Violation virtual.Finding
	// Interrupted reports that the search was canceled while it was shrinking the schedule.
	Interrupted bool
}

// Run searches until it has a readable finding or the budget is spent. It returns an error if,
// before the first finding, ctx is canceled or the node violates the protocol of virtual time.
func Run(ctx context.Context, config Config) (Outcome, error) {
	if config.Clusters < 0 || config.Workers < 0 {
		return Outcome{}, fmt.Errorf("the numbers of clusters and workers must not be negative, "+
			"got %d and %d", config.Clusters, config.Workers)
	}
	s, err := newSearch(ctx, config)
	if err != nil {
		return Outcome{}, err
	}
	defer s.close()
	outcome, err := s.run(ctx)
	if ctx.Err() != nil && outcome.Finding == nil {
		outcome.Inconclusive = nil // cancellation kills the nodes, which looks like their fault
		return outcome, ctx.Err()
	}
	return outcome, err
}

type search struct {
	Config
	drivers  []*virtual.Driver // one for each worker
	readable int               // readableLength, except in tests
	total    tally
	length   int   // the number of clusters to play
	timeout  int64 // the nodes' longest election timeout
	blind    int   // the clusters that could not be judged
	// fewest is the length of the shortest schedule that has broken a rule, if there is one.
	fewest *int
}

func newSearch(ctx context.Context, config Config) (*search, error) {
	s := &search{Config: config, readable: readableLength}
	s.Clusters = cmp.Or(s.Clusters, DefaultClusters)
	s.length = s.Length()
	s.Program.RealRestarts, s.Program.Stderr = false, nil
	if s.Progress == nil {
		s.Progress = func(Progress) {}
	}
	for range cmp.Or(s.Workers, runtime.GOMAXPROCS(0)) {
		d, err := virtual.New(ctx, s.Program)
		if err != nil {
			s.close()
			return nil, err
		}
		s.drivers = append(s.drivers, d)
	}
	return s, nil
}

// close closes the drivers together, for the same reason that each stops its nodes together.
func (s *search) close() {
	var drivers sync.WaitGroup
	for _, d := range s.drivers {
		drivers.Go(d.Close)
	}
	drivers.Wait()
}

// played is a cluster that has been played and checked, unless err is set.
type played struct {
	schedule virtual.Schedule // with the actions of the calm phase, unless it has stalled
	result   virtual.Result
	events   Events
	// isUnreached reports that its script has not brought about its situation.
	isUnreached bool
	err         error
}

func (s *search) run(ctx context.Context) (Outcome, error) {
	var err error
	if s.timeout, err = s.drivers[0].ElectionTimeout(); err != nil {
		return Outcome{}, err
	}
	if err := s.checkDeterminism(ctx); err != nil {
		return Outcome{}, err
	}
	best, err := s.findNext(ctx)
	if s.Retries && err == nil && best.Valid() {
		best, err = s.findInRetries(ctx, best)
	}
	if best.Finding == nil {
		return best, err
	}
	for range maxFindings - 1 {
		if s.isPlain(best.Finding) || ctx.Err() != nil {
			break
		}
		next, _ := s.findNext(ctx) // a later error does not refute a confirmed finding
		if next.Finding == nil {
			break
		}
		if next.Finding.isSimplerThan(best.Finding) {
			best = next
		}
	}
	return best, nil
}

// isPlain reports whether a finding is not worth a search for a simpler one.
func (s *search) isPlain(f *Finding) bool {
	return len(f.Schedule.Actions) <= s.readable && !f.hasIncidentalDrift()
}

func (f *Finding) isSimplerThan(other *Finding) bool {
	if f.hasIncidentalDrift() != other.hasIncidentalDrift() {
		return other.hasIncidentalDrift()
	}
	return len(f.Schedule.Actions) < len(other.Schedule.Actions)
}

// findInRetries continues a search without a finding if the nodes repeat forwarded requests.
func (s *search) findInRetries(ctx context.Context, soFar Outcome) (Outcome, error) {
	if isRepeated, err := s.detectRetries(); !isRepeated || err != nil {
		return soFar, err
	}
	s.length += retryRounds * len(interludes)
	return s.findNext(ctx)
}

// findNext plays the rest of the budget until a cluster breaks a rule, and reduces that finding.
func (s *search) findNext(ctx context.Context) (Outcome, error) {
	var last played
	before := s.total.Clusters
	play := func(d *virtual.Driver, number int) played { return s.play(d, before+number) }
	inOrder(ctx, s.drivers, s.length-before, play, func(p played) bool {
		last = p
		if p.err != nil {
			return false
		}
		s.total.add(p)
		s.reportProgress()
		if p.result.Raft.Messages == 0 || p.result.Calm.Inconclusive {
			s.blind++
		}
		return s.violation(p.result) == nil && !s.isBlind()
	})
	outcome, violation := s.total.Outcome, s.violation(last.result)
	outcome.Checked = slices.Clone(outcome.Checked) // the tally may continue
	outcome.RetryClusters = max(0, outcome.Clusters-s.Length())
	switch {
	case last.err != nil:
		return outcome, last.err
	case violation == nil:
		outcome.Inconclusive = s.total.inconclusive(s.Config)
		if s.isBlind() && s.Clusters > maxBlind {
			outcome.Inconclusive = append(outcome.Inconclusive, fmt.Sprintf(reasonBlind, maxBlind))
		}
		return outcome, nil
	}
	last.schedule.Rule = violation.Rule
	finding, err := s.reduce(ctx, Finding{
		Cluster: outcome.Clusters, Unshrunk: violation.After, Schedule: last.schedule,
	})
	outcome.Finding = finding
	if finding == nil && err == nil {
		why := fmt.Sprintf(reasonUnconfirmed, outcome.Clusters, violation.Rule)
		outcome.Inconclusive = []string{why}
	}
	return outcome, err
}

func (s *search) isBlind() bool { return s.blind == maxBlind && s.total.Clusters == maxBlind }

func (s *search) reportProgress() {
	p := Progress{Played: s.total.Clusters, Clusters: s.length}
	if s.fewest != nil {
		p.Shrinking, p.Actions = true, *s.fewest
	}
	s.Progress(p)
}

// checkDeterminism plays the first cluster several times. Nothing that a search reports can be
// repeated unless they agree.
func (s *search) checkDeterminism(ctx context.Context) error {
	first := s.play(s.drivers[0], 1)
	if first.err != nil {
		return first.err
	}
	return virtual.CheckDeterminism(ctx, s.Program, first.schedule)
}

// play plays and checks the cluster of a number.
func (s *search) play(d *virtual.Driver, number int) played {
	explored, err := explore(d, s.Config, number)
	if err == nil && !s.opening(number).endsAbruptly {
		err = s.settle(explored.cluster, number)
	}
	if err != nil {
		return played{err: err}
	}
	cluster := explored.cluster
	p := played{
		schedule: cluster.Schedule(), events: countEvents(cluster.Actions(), cluster.Messages()),
		result: cluster.Check(), isUnreached: explored.isUnreached,
	}
	if f := p.result.First(); f == nil || !virtual.IsStall(f.Rule) {
		// Any other rule stays broken without a sound network, so all actions can be shrunk.
		p.schedule.Actions, p.schedule.Calm = cluster.Actions(), nil
		p.schedule.Drift = cluster.Drift()
	}
	return p
}

// violation returns the first finding that is not ignored, or nil.
func (s *search) violation(r virtual.Result) *virtual.Finding {
	for _, f := range r.Findings {
		name := f.Rule
		if f.IsAnomaly() {
			name = Linearizability
		}
		if !slices.Contains(s.Ignored, name) {
			return &f
		}
	}
	return nil
}
