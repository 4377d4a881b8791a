package sim_test

import (
	"cmp"
	"math"
	"math/rand/v2"
	"testing"
	"time"

	"maelraft/internal/testkit/short"
	"maelraft/raft/internal/pace"
	"maelraft/raft/sim"
)

// TestArbitraryPace shows that safety depends on no guess of package pace. While the faults last,
// a share of its answers is random, up to all of them. Afterward the cluster must serve again.
// Every other seed has leases under their worst conditions, because the verdict on a slow leader
// affects promises and votes.
func TestArbitraryPace(t *testing.T) {
	defer func(usual func(pace.Pacer) pace.Pacer) { pace.Intercept = usual }(pace.Intercept)
	build := func(s sim.Swarm) *workload {
		n := &noise{Rand: rand.New(rand.NewPCG(s.Seed, 9))}
		pace.Intercept = func(p pace.Pacer) pace.Pacer { return &arbitraryPacer{real: p, n: n} }
		w := []func(sim.Swarm) *workload{newWorkload, newLeased}[s.Seed%2](s)
		n.share = []float64{0.01, 0.1, 0.5, 1}[n.IntN(4)]
		w.After(s.Span, func() { n.share = 0 })
		return w
	}
	runs := cmp.Or(*seeds, short.Runs[uint64](60))
	var total tally
	for seed := *first; seed < *first+runs; seed++ { // in turn, because Intercept is global
		s := chosen.draw(seed, min(*span, 5*time.Second))
		w := build(s)
		if err := chosen.check(w.swarm.Faults); err != nil {
			t.Fatal(err)
		}
		if err := w.run(); err != nil {
			t.Errorf("seed %d: %v", seed, err)
			explain(t, s, build, (*workload).run)
			return
		}
		total.add(w.tally)
	}
	t.Logf("%d seeds: %d operations ok, %d unknown, %d not executed",
		runs, total.ok, total.unknown, total.failed)
	if total.ok == 0 {
		t.Error("no operation has succeeded, so the histories show nothing")
	}
}

// noise decides which answers are random.
type noise struct {
	*rand.Rand
	share float64
}

// or returns the pacer's answer, or the random one.
func or[T any](n *noise, answer, random T) T {
	if n.Float64() < n.share {
		return random
	}
	return answer
}

func (n *noise) flip(answer bool) bool { return or(n, answer, n.IntN(2) == 0) }

// duration returns the answer, or a time between 2 ms and 4 s.
func (n *noise) duration(answer time.Duration) time.Duration {
	return or(n, answer, time.Duration(math.Pow(2, 1+11*n.Float64())*float64(time.Millisecond)))
}

// arbitraryPacer does not embed the real one, so that it cannot omit an answer.
//
// The answers that make a node send messages change less often than the node asks. Otherwise each
// message would cause more than one other, and the run would not end.
type arbitraryPacer struct {
	real          pace.Pacer
	n             *noise
	timeouts      pace.Timeouts
	nextVerdictAt time.Duration
}

func (p *arbitraryPacer) Receive(f pace.Facts, m pace.Message)     { p.real.Receive(f, m) }
func (p *arbitraryPacer) RecordLoss(now time.Duration)             { p.real.RecordLoss(now) }
func (p *arbitraryPacer) RecordCommit(now time.Duration, i uint64) { p.real.RecordCommit(now, i) }
func (p *arbitraryPacer) MarkUnresponsive(id pace.ID)              { p.real.MarkUnresponsive(id) }

// Network is only shown in Status.
func (p *arbitraryPacer) Network() pace.Network { return p.real.Network() }

func (p *arbitraryPacer) IsSlow(id pace.ID) bool { return p.n.flip(p.real.IsSlow(id)) }
func (p *arbitraryPacer) HasGivenUpLeader() bool { return p.n.flip(p.real.HasGivenUpLeader()) }

func (p *arbitraryPacer) ChangeRole(now time.Duration) bool {
	return p.n.flip(p.real.ChangeRole(now))
}

func (p *arbitraryPacer) Timeouts() pace.Timeouts {
	t := p.real.Timeouts()
	if p.n.share == 0 || p.timeouts.Election == 0 || p.n.IntN(30) == 0 {
		var random struct{ Election, Heartbeat, Reply time.Duration }
		random.Election, random.Heartbeat = p.n.duration(t.Election), p.n.duration(t.Heartbeat)
		random.Reply = p.n.duration(t.Reply)
		p.timeouts = random // does not compile if a timeout is missing
	}
	return p.timeouts
}

func (p *arbitraryPacer) Stamp(now time.Duration, to pace.ID) pace.Stamp {
	s := p.real.Stamp(now, to)
	s.SentAt, s.Echo = p.n.duration(s.SentAt), p.n.duration(s.Echo)
	s.RoundTrip.Mean = p.n.duration(s.RoundTrip.Mean)
	return or(p.n, s, or(p.n, s, pace.Stamp{}))
}

func (p *arbitraryPacer) HeardAt(id pace.ID) time.Duration {
	return or(p.n, p.real.HeardAt(id), time.Duration(p.n.IntN(2))*math.MaxInt64)
}

func (p *arbitraryPacer) IsSpared(f pace.Facts, id pace.ID) bool {
	return p.n.flip(p.real.IsSpared(f, id))
}

func (p *arbitraryPacer) NeedsRedundancy(now time.Duration) bool {
	return p.n.flip(p.real.NeedsRedundancy(now))
}

func (p *arbitraryPacer) RepeatsEntries(to pace.ID) bool {
	return p.n.flip(p.real.RepeatsEntries(to))
}

func (p *arbitraryPacer) Retry(now time.Duration, t *pace.Timer, data pace.Data) pace.Action {
	a := p.real.Retry(now, t, data)
	if p.n.IntN(8) > 0 {
		return or(p.n, a, pace.Action{})
	}
	return pace.Action{Resend: p.n.flip(a.Resend), Ping: or(p.n, a.Ping, p.n.Uint64())}
}

func (p *arbitraryPacer) WatchLeader(f pace.Facts) pace.Verdict {
	v := p.real.WatchLeader(f)
	if f.Now < p.nextVerdictAt {
		return v
	}
	p.nextVerdictAt = f.Now + time.Duration(p.n.IntN(200))*time.Millisecond
	other := f.Voters[p.n.IntN(len(f.Voters))].ID
	return pace.Verdict{Campaign: p.n.flip(v.Campaign), Probe: or(p.n, v.Probe, []pace.ID{other})}
}
