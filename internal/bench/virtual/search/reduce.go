package search

import (
	"context"

	"maelraft/internal/bench/virtual"
)

// reduce shrinks a finding and confirms it. It returns nil if the finding does not repeat with real
// restarts: the search only sends another init, after which a node may remember too much.
func (s *search) reduce(ctx context.Context, f Finding) (*Finding, error) {
	if f.Schedule.Calm != nil { // each trial that stalls would wait for the whole bound
		if found, err := s.shrinkAndConfirm(ctx, f, true); found != nil || err != nil {
			return found, err
		}
	}
	return s.shrinkAndConfirm(ctx, f, false)
}

func (s *search) shrinkAndConfirm(ctx context.Context, f Finding, hasty bool) (*Finding, error) {
	f.Schedule = withHaste(f.Schedule, hasty)
	shrunk, ok, err := shrink(ctx, s.drivers, f, func(actions int) {
		if s.fewest == nil || actions < *s.fewest {
			s.fewest = &actions
		}
		s.reportProgress()
	})
	if shrunk.Interrupted = ctx.Err() != nil; !shrunk.Interrupted && (!ok || err != nil) {
		return nil, err
	}
	shrunk.Schedule = withHaste(shrunk.Schedule, false)
	program := s.Program
	program.RealRestarts = true
	d, err := virtual.New(context.WithoutCancel(ctx), program)
	if err != nil {
		return nil, err
	}
	defer d.Close()
	cluster, err := d.Play(shrunk.Schedule, virtual.Exact)
	if err != nil {
		return nil, err
	}
	violation := cluster.Check().FirstOf(shrunk.Schedule.Rule)
	if violation == nil {
		return nil, nil
	}
	shrunk.Violation = *violation
	return &shrunk, nil
}

func withHaste(s virtual.Schedule, hasty bool) virtual.Schedule {
	if s.Calm != nil {
		calm := *s.Calm
		calm.Hasty, s.Calm = hasty, &calm
	}
	return s
}
