package search

import (
	"context"
	"slices"

	"maelraft/internal/bench/cluster/protocol"
	"maelraft/internal/bench/virtual"
)

// shrink removes actions from a finding's schedule for as long as it breaks its Rule, until no
// single action can be removed. It starts with the first f.Unshrunk actions, or with all if those
// are not enough. It reports false if the schedule does not break the rule at all.
func shrink(
	ctx context.Context, drivers []*virtual.Driver, f Finding, progress func(actions int),
) (Finding, bool, error) {
	all := f.Schedule.Actions
	s := &shrinker{ctx: ctx, drivers: drivers, progress: progress, best: f.Schedule}
	// A check reads the whole run, so it may need actions that follow the violation.
	if s.adoptFirst([][]virtual.Action{all[:f.Unshrunk], all}) < 0 {
		return f, false, s.err
	}
	f.Unshrunk = len(s.best.Actions)
	if s.best.Calm != nil { // many stalls need no fault, and each trial that stalls is long
		s.adoptFirst([][]virtual.Action{nil})
	}
	s.minimize()
	f.Schedule = s.best
	return f, true, s.err
}

type shrinker struct {
	ctx      context.Context
	drivers  []*virtual.Driver
	progress func(actions int)
	best     virtual.Schedule
	messages []*virtual.Message // of the run of best
	times    []int64            // likewise
	err      error              // after an error, no trial is played
}

// minimize removes ever shorter runs of actions until none can be removed.
func (s *shrinker) minimize() {
	for before := -1; s.simplifyDrift() || s.simplifyCalm() || before != len(s.best.Actions); {
		before = len(s.best.Actions)
		s.removePolls()
		s.removeNodes()
		for size := len(s.best.Actions) / 2; size > 1; size /= 2 {
			s.removeRuns(size)
		}
		s.removeRuns(1)
	}
}

// simplifyCalm removes the features of the calm phase that the stall does not need, and reports
// whether there were any.
func (s *shrinker) simplifyCalm() (isSimpler bool) {
	if s.best.Calm == nil {
		return false
	}
	for _, simplify := range simplifications {
		before, simpler := s.best.Calm, *s.best.Calm
		if !simplify(&simpler, protocol.Names(s.best.Nodes)) {
			continue
		}
		s.best.Calm = &simpler
		if s.adoptFirst([][]virtual.Action{s.best.Actions}) < 0 {
			s.best.Calm = before
		} else {
			isSimpler = true
		}
	}
	return isSimpler
}

// removePolls tries to remove all wakes in which a node sent nothing. A node that polls its clock
// needs dozens of them to reach a timeout, so the next action that sends something keeps its time.
func (s *shrinker) removePolls() {
	sentAt := map[int]int64{} // by the position of the action
	for _, m := range s.messages {
		sentAt[m.SentAt] = m.Time
	}
	var trial []virtual.Action
	hasWaited := false
	for i, a := range s.best.Actions {
		at, sends := sentAt[i+1]
		if !sends && a.Do == virtual.Wake {
			hasWaited = true
			continue
		}
		if sends && hasWaited {
			a.At, hasWaited = at, false
		}
		trial = append(trial, a)
	}
	if len(trial) < len(s.best.Actions) {
		s.adoptFirst([][]virtual.Action{trial})
	}
}

// removeNodes tries to remove all actions of each node.
func (s *shrinker) removeNodes() {
	var nodes []string
	for _, a := range s.best.Actions {
		if !slices.Contains(nodes, a.Node) {
			nodes = append(nodes, a.Node)
		}
	}
	for _, node := range nodes {
		isOwn := func(a virtual.Action) bool { return a.Node == node }
		s.adoptFirst([][]virtual.Action{slices.DeleteFunc(slices.Clone(s.best.Actions), isOwn)})
	}
}

// removeRuns tries to remove each run of a size, from the last one to the first.
func (s *shrinker) removeRuns(size int) {
	for needed := 0; needed < len(s.best.Actions); { // the actions at the end that have been tried
		actions := s.best.Actions
		var trials [][]virtual.Action
		for to := len(actions) - needed; to > 0; to -= size {
			trials = append(trials, slices.Concat(actions[:max(0, to-size)], actions[to:]))
		}
		adopted := s.adoptFirst(trials)
		if adopted < 0 {
			return
		}
		needed += adopted * size
	}
}

// adoptFirst makes the first trial that breaks the rule the best schedule, and returns its index,
// or -1 if there is none.
func (s *shrinker) adoptFirst(trials [][]virtual.Action) int {
	if s.err != nil {
		return -1
	}
	type result struct {
		index    int
		breaking *virtual.Cluster
		err      error
	}
	var last result
	inOrder(s.ctx, s.drivers, len(trials), func(d *virtual.Driver, number int) result {
		trial := s.best
		trial.Actions = trials[number-1]
		cluster, err := d.Try(trial, func(f virtual.Finding) bool { return f.Rule == trial.Rule })
		return result{number - 1, cluster, err}
	}, func(r result) bool {
		last = r
		return r.breaking == nil && r.err == nil
	})
	s.err = last.err
	if last.breaking == nil {
		return -1
	}
	s.best.Actions, s.messages = last.breaking.Schedule().Actions, last.breaking.Messages()
	s.times = last.breaking.Times()
	s.progress(len(s.best.Actions))
	return last.index
}
