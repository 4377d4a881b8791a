package faults

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/internal/bench/cluster/members"
	"maelraft/internal/bench/cluster/network"
	"maelraft/internal/bench/cluster/protocol"
	"maelraft/internal/bench/faults/disk"
	"maelraft/internal/bench/faults/faultplan"
	"maelraft/internal/bench/history"
	"maelraft/internal/testkit/short"
)

// stage is a fake cluster that records the nemesis's actions.
type fakeCluster struct {
	mu      sync.Mutex
	deeds   []string
	weather network.Weather
	running map[string]bool // nil if the test does not track it
	paused  map[string]bool
	delays  map[string]time.Duration // of the disks
	aim     map[string]*disk.Aim
	aims    map[string][]string // the changes of aim, with their times
	now     func() time.Duration
}

func (s *fakeCluster) note(format string, args ...any) {
	s.deeds = append(s.deeds, fmt.Sprintf(format, args...))
}

func (s *fakeCluster) SetWeather(w network.Weather) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.weather = w
}

func (s *fakeCluster) Kill(id string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.note("kill %s", id)
	if s.running != nil {
		if !s.running[id] {
			s.note("which was dead")
		}
		s.running[id] = false
	}
}

func (s *fakeCluster) CutPower(id string, _ faultplan.Survivors, _ *rand.Rand) {
	s.damage("cut the power of", id)
}

func (*fakeCluster) Started(string) {}

func (s *fakeCluster) SetAim(id string, aim *disk.Aim) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.aim == nil || s.aim[id] == aim {
		return
	}
	s.aim[id] = aim
	kind := cmp.Or(map[*disk.Aim]string{nil: "none", powerOff: "off"}[aim], "aim")
	s.aims[id] = append(s.aims[id], fmt.Sprint(s.now(), " ", kind))
}

// sync reports whether all nodes run and can sync. Each aim holds its first sync.
func (s *fakeCluster) sync() (ends bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	ends = true
	for id, isRunning := range s.running {
		if aim := s.aim[id]; aim != nil && aim.Hit != nil {
			aim.Hit(7)
		}
		ends = ends && isRunning && s.aim[id] == nil
	}
	return ends
}

func (s *fakeCluster) Wipe(id string) { s.damage("wipe", id) }

func (s *fakeCluster) damage(verb, id string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.note("%s %s", verb, id)
	if s.running[id] {
		s.note("which was alive")
	}
}

func (s *fakeCluster) Slow(id string, delay time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.delays[id] != delay {
		s.note("delay %s by %v", id, delay)
		s.delays[id] = delay
	}
}

func (s *fakeCluster) Restart(id string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.note("restart %s", id)
	if s.running != nil {
		if s.running[id] {
			s.note("which was alive")
		}
		s.running[id], s.paused[id] = true, false
	}
	return nil
}

// Init takes some time, during which the node must not be paused.
func (s *fakeCluster) Init(_ context.Context, id string) error {
	for range 10 {
		s.mu.Lock()
		if s.paused[id] {
			s.note("init %s, which was paused", id)
		}
		if s.running != nil && !s.running[id] {
			s.note("init %s, which was dead", id)
		}
		if s.delays[id] > 0 || s.aim[id] != nil {
			s.note("init %s, which was slow", id)
		}
		s.mu.Unlock()
		time.Sleep(10 * time.Millisecond)
	}
	return nil
}

func (s *fakeCluster) Pause(id string, paused bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.paused != nil {
		s.paused[id] = paused
	}
}

// TestFaultsOverlap overlaps kills, pauses and partitions at random. After each change, the nodes
// and the network must reflect all active faults.
func TestFaultsOverlap(t *testing.T) {
	t.Parallel()
	nodes := protocol.Names(5)
	names := slices.DeleteFunc(slices.Clone(Names), func(s string) bool { return s == LeaderCut })
	for seed := range short.Runs[uint64](3) {
		synctest.Test(t, func(t *testing.T) {
			s := &fakeCluster{running: set(nodes), paused: map[string]bool{}}
			h := history.NewRecorder()
			h.Begin()
			n := &Nemesis{Target: s, Disks: s, Nodes: nodes, Recorder: h, Limit: time.Minute}
			n.Board = &members.Board{Now: h.Now}
			var wg sync.WaitGroup
			wg.Go(func() { n.Play(t.Context(), Program{Drawn: names, Interval: time.Second, Seed: seed}) })
			done := make(chan struct{})
			wg.Go(func() {
				for {
					select {
					case <-done:
						return
					case <-time.After(7 * time.Millisecond):
						synctest.Wait()
						checkStage(t, n, s)
					}
				}
			})
			time.Sleep(time.Minute)
			close(done)
			wg.Wait()
			if text := strings.Join(s.deeds, "\n"); strings.Contains(text, "which was") || strings.Count(text, "restart") < 10 {
				t.Errorf("seed %d:\n%s", seed, text)
			}
		})
	}
}

func checkStage(t *testing.T, n *Nemesis, s *fakeCluster) {
	t.Helper()
	n.mu.Lock()
	defer n.mu.Unlock()
	killed := n.down()
	paused := n.victims(func(e *episode) []string { return e.Paused })
	for _, id := range n.Nodes {
		if s.running[id] == slices.Contains(killed, id) || s.weather.Down[id] != slices.Contains(killed, id) {
			t.Errorf("%s runs: %v, killed %v, weather %v", id, s.running[id], killed, s.weather.Down)
		}
		hasStarted := s.running[id] && !slices.Contains(n.starting, id)
		if hasStarted && s.paused[id] != slices.Contains(paused, id) {
			t.Errorf("%s is paused: %v, should be %v", id, s.paused[id], paused)
		}
	}
	p := n.phases[len(n.phases)-1]
	for _, id := range n.Nodes {
		if isPaused := s.running[id] && s.paused[id]; isPaused != slices.Contains(p.Paused, id) {
			t.Errorf("%s is paused: %v, and the record has %v", id, isPaused, p.Paused)
		}
	}
	for _, id := range slices.Concat(killed, p.Paused) {
		if p.Grudge.Linked(id, id) || members.Reach(p.Grudge, n.Nodes, members.Configuration{Voters: n.Nodes}.Electorate())[id] {
			t.Errorf("%s is down and counts as reachable", id)
		}
	}
	inEffect := slices.ContainsFunc(n.active, func(e *episode) bool { return e.recorded })
	if (p.Kind != "") != inEffect {
		t.Errorf("phase %q with %d faults active", p.Kind, len(n.active))
	}
}

// The same seed gives the same schedule, and another seed gives a different one.
func TestScheduleDependsOnSeed(t *testing.T) {
	t.Parallel()
	timetable := func(kind string, seed uint64) string {
		var out string
		synctest.Test(t, func(t *testing.T) {
			h := history.NewRecorder()
			h.Begin()
			n := &Nemesis{
				Target: &fakeCluster{}, Nodes: protocol.Names(5), Recorder: h, Limit: 40 * time.Second, Board: &members.Board{Now: h.Now}, Patient: 100 * time.Millisecond,
			}
			n.Play(t.Context(), Program{Drawn: []string{kind}, Interval: 2 * time.Second, Seed: seed})
			var gaps time.Duration
			phases := n.Record()[1:]
			for i, p := range phases {
				out += fmt.Sprintln(p.At.Round(time.Millisecond), p.Kind, p.Grudge.Lists())
				if (p.Kind == "") != (i%2 == 1) {
					t.Errorf("start and stop do not alternate")
				}
				if i > 0 {
					gap := p.At - phases[i-1].At
					gaps += gap
					if gap > 4*time.Second+time.Millisecond {
						t.Errorf("gap %v", gap)
					}
				}
			}
			if mean := gaps / time.Duration(len(phases)-1); mean < time.Second || mean > 3*time.Second {
				t.Errorf("mean gap %v", mean)
			}
		})
		return out
	}
	a, b, c := timetable(Partition, 1), timetable(Partition, 1), timetable(Partition, 2)
	if a != b || a == c || !strings.HasPrefix(a, "0s ") {
		t.Errorf("%s\n%s\n%s", a, b, c)
	}
	cuts := timetable(LeaderCut, 1)
	if lines := strings.Count(cuts, "\n"); lines != 19 || !strings.HasPrefix(cuts, "2s leader-cut") || !strings.Contains(cuts, "\n38s leader-cut") {
		t.Errorf("%d\n%s", lines, cuts)
	}
}

// Heal removes every effect of every fault.
func TestHeal(t *testing.T) {
	t.Parallel()
	for seed := range uint64(20) {
		synctest.Test(t, func(t *testing.T) {
			nodes := protocol.Names(5)
			s := &fakeCluster{running: set(nodes), paused: map[string]bool{}}
			h := history.NewRecorder()
			h.Begin()
			n := &Nemesis{Target: s, Nodes: nodes, Recorder: h, Limit: 5 * time.Second, Board: &members.Board{Now: h.Now}}
			drawn := []string{Kill, Pause, Partition, Loss, Slow}
			n.Play(t.Context(), Program{Drawn: drawn, Interval: time.Second, Seed: seed})
			n.Heal(context.Background())
			checkStage(t, n, s)
			for _, id := range nodes {
				if !s.running[id] || s.paused[id] {
					t.Errorf("seed %d: %s is running: %v, paused: %v", seed, id, s.running[id], s.paused[id])
				}
			}
			if w := s.weather; len(n.active) > 0 || len(w.Grudge) > 0 || len(w.Down) > 0 || w.Loss || len(w.Slow) > 0 {
				t.Errorf("seed %d: still %+v", seed, w)
			}
		})
	}
}

// The history lists a node as paused only when it is: not while it is down or starting.
func TestDeferredPauseIsRecordedWhenItStarts(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var got []string
		h := history.NewRecorder(func(e history.Event) {
			got = append(got, e.F+" "+string(e.Value))
		})
		n := &Nemesis{
			Target: &fakeCluster{}, Nodes: protocol.Names(2), Recorder: h, Limit: time.Hour,
		}
		restart := n.Kill(t.Context(), Kill, "n0")
		missed := &episode{Fault: Pause, Kind: "pause one", Paused: n.Nodes[:1]}
		n.start(missed)
		n.End(t.Context(), missed)
		n.start(&episode{Fault: Pause, Kind: "pause all", Paused: n.Nodes})
		restart()
		if phases := n.Record(); !phases[2].StartsFault() || phases[4].StartsFault() {
			t.Errorf("the pause does not count once: %+v", phases)
		}
		want := []string{
			`start-kill {"kind":"kill one","nodes":["n0"]}`,
			`start-pause {"kind":"pause all","nodes":["n1"]}`,
			`stop-kill {"kind":"kill one","nodes":["n0"]}`,
			`start-pause {"kind":"pause all","nodes":["n0","n1"]}`,
		}
		if !slices.Equal(got, want) {
			t.Error(strings.Join(got, "\n"))
		}
	})
}

func TestNodeIsPausedThroughoutItsRecord(t *testing.T) {
	t.Parallel()
	s := &fakeCluster{paused: map[string]bool{}}
	h := history.NewRecorder(func(e history.Event) {
		if !s.paused["n0"] {
			t.Errorf("the node runs at %s", e.F)
		}
	})
	n := &Nemesis{Target: s, Nodes: protocol.Names(1), Recorder: h}
	n.start(&episode{Fault: Pause, Kind: "pause all", Paused: n.Nodes})
	n.Heal(t.Context())
}

func TestEmptyPartitionIsNotCounted(t *testing.T) {
	t.Parallel()
	for cutOff, want := range []bool{false, true} {
		n := &Nemesis{
			Target: &fakeCluster{}, Nodes: protocol.Names(3), Recorder: history.NewRecorder(),
		}
		grudge := network.Split(n.Nodes[:cutOff], n.Nodes[cutOff:])
		n.start(&episode{Fault: Partition, Kind: kindMinorityThird, Grudge: grudge})
		if n.Record()[1].StartsFault() != want {
			t.Errorf("a partition of %d nodes counts: %v", cutOff, !want)
		}
	}
}
