package session

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"maelraft/internal/testkit/testseed"
	"maelraft/raft"
)

// server treats requests as a node does: each gets a new Seen, unless it is a late retry.
type server struct {
	*Machine[string, sized]
	t     testing.TB
	index raft.Index
}

func newServer(t testing.TB, answers int) *server {
	m, _ := New(echo{}, digest, Limits{Answers: answers, RequireSeen: true})
	m.TrackClients(func(client string) bool { return !strings.HasPrefix(client, "unnamed") })
	return &server{Machine: m, t: t}
}

// write reports whether a request is executed now.
func (s *server) write(client string, id uint64) bool {
	c := command(client, id, s.index, "x")
	if _, known := s.Known(c); known || s.IsLateRetry(c) {
		return false
	}
	s.index++
	return s.Apply(s.index, c).Status == Executed
}

// evict has another client displace the recent answers.
func (s *server) evict() {
	for range s.limits.Answers + 1 {
		s.write("unnamed", uint64(s.index))
	}
}

func (s *server) restore(snapshot []byte) {
	s.t.Helper()
	s.Machine = newServer(s.t, s.limits.Answers).Machine
	if err := s.Restore(snapshot); err != nil {
		s.t.Fatal(err)
	}
}

// writeAll sends new requests, with evictions and restarts in between. None may be refused.
func (s *server) writeAll(ids []uint64, random *rand.Rand) {
	s.t.Helper()
	for i, id := range ids {
		if !s.write("alice", id) {
			s.t.Fatalf("the new request %d is refused after %v", id, ids[:i])
		}
		if random.IntN(20) == 0 {
			s.evict()
			s.restore(s.Snapshot())
		}
	}
}

// counted returns increasing IDs that have gaps unless step is 1.
func counted(count int, first, step uint64) (ids []uint64) {
	for i := range uint64(count) {
		ids = append(ids, first+i*step)
	}
	return ids
}

func shuffle(ids []uint64, random *rand.Rand) {
	random.Shuffle(len(ids), func(i, j int) { ids[i], ids[j] = ids[j], ids[i] })
}

func TestLateRetryOfIncreasingIDsIsRefused(t *testing.T) {
	for seed := range uint64(200) {
		random := rand.New(rand.NewPCG(seed, 0))
		count, inFlight := 1+random.IntN(100), 1+random.IntN(4)
		if seed%10 == 0 {
			count, inFlight = 500, 24
		}
		ids := counted(count, random.Uint64N(3), 1+random.Uint64N(3))
		for batch := range slices.Chunk(ids, inFlight) {
			shuffle(batch, random)
		}
		s := newServer(t, 4)
		s.writeAll(ids, random)
		s.evict()
		s.restore(s.Snapshot())
		for _, id := range ids {
			if s.write("alice", id) {
				t.Fatalf("seed %d: request %d of %v is executed twice", seed, id, ids)
			}
		}
	}
}

func TestNewRequestIsNotRefused(t *testing.T) {
	for seed := range uint64(100) {
		random := rand.New(rand.NewPCG(seed, 0))
		count := 1 + random.IntN(150)
		shuffled := counted(count, 0, 1+random.Uint64N(1<<(seed%50)))
		shuffle(shuffled, random)
		decreasing := counted(count, 0, 2)
		slices.Reverse(decreasing)
		var twoCounters []uint64
		for _, id := range counted(count, 0, 2) {
			twoCounters = append(twoCounters, id, 1e6+id)
		}
		delayed := append(counted(count, 2, 1), 0, 1)
		for _, ids := range [][]uint64{shuffled, decreasing, twoCounters, delayed} {
			newServer(t, 4).writeAll(ids, random)
		}
	}
}

// The score is bounded, so a long past does not outweigh the present.
func TestTrendFollowsAClientThatChanges(t *testing.T) {
	var trend trend
	for _, step := range []struct {
		ids  []uint64
		want bool
	}{
		{counted(50_000, 1e6, 2), true},
		{counted(300, 0, 2), false},
		{counted(50_000, 1000, 2), false},
		{counted(1100, 2e6, 2), true},
	} {
		for _, id := range step.ids {
			trend.add(id)
		}
		if trend.isIncreasing() != step.want {
			t.Errorf("after the IDs from %d: %+v", step.ids[0], trend)
		}
	}
}

func TestHistoryHasTheLastNamedClients(t *testing.T) {
	s := newServer(t, 3)
	for _, client := range []string{"a", "b", "c", "a", "d"} {
		s.write(client, uint64(s.index))
	}
	for i := range 20 {
		s.write(fmt.Sprint("unnamed", i), 1)
	}
	s.restore(s.Snapshot())
	for client, id := range map[string]uint64{"a": 0, "b": 1, "c": 2, "d": 4, "unnamed0": 1} {
		want := client != "b" && client != "unnamed0"
		if s.IsLateRetry(command(client, id, 0, "x")) != want {
			t.Errorf("the retry of %s is late: %v", client, !want)
		}
	}
}

// A snapshot that release 11 has stored has no note, or that of an earlier state.
func TestHistoryIsEstimatedWithoutACurrentNote(t *testing.T) {
	s := newServer(t, 30)
	s.write("bob", 1)
	s.evict()
	stale := note{history: s.encodeHistory()}.addTo(nil, s.limits)
	for _, id := range counted(100, 1, 1) {
		s.write("alice", id)
	}
	s.write("carol", 9)
	var shared bytes.Buffer
	_ = s.CaptureShared()(&shared)
	for _, prefix := range [][]byte{nil, stale} {
		s.restore(slices.Concat(prefix, shared.Bytes()))
		if s.write("alice", 1) || !s.write("alice", 101) || !s.write("carol", 8) {
			t.Errorf("wrong with the note %q", prefix)
		}
	}
}

func TestHistoryIsNotEstimatedBeforeAnEviction(t *testing.T) {
	s := newServer(t, 40)
	for _, id := range counted(30, 2, 1) {
		s.write("alice", id)
	}
	snapshot := s.Snapshot()
	s.restore(snapshot)
	if snapshot[0] != version || !s.write("alice", 1) {
		t.Errorf("the snapshot has the version %d, or a new request is refused", snapshot[0])
	}
}

func TestIDSetActsLikeASet(t *testing.T) {
	testseed.Check(t, func(t *rapid.T) {
		const limit = 300
		ids := rapid.SliceOfN(rapid.Uint64Range(0, limit), 0, 200).Draw(t, "ids")
		var set idSet
		for _, id := range ids {
			set.add(id)
		}
		set = readIDSet(readerOf(set.appendTo(nil)))
		for id := range uint64(limit) {
			has := slices.Contains(ids, id)
			if set.contains(id) && !has || has && !set.mayContain(id) || len(set.spans) > maxSpans {
				t.Fatalf("%+v is wrong about %d", set, id)
			}
		}
	})
}

func TestIDSetIsExactForItsHighestIDs(t *testing.T) {
	var set idSet
	ids := counted(3*maxSpans, 10, 2)
	for _, id := range ids {
		set.add(id)
	}
	for _, id := range ids[len(ids)-maxSpans+2:] {
		if !set.contains(id) || set.mayContain(id-1) {
			t.Errorf("%+v is not exact at %d", set, id)
		}
	}
}

func TestEstimateOfAClientThatCountsFromZero(t *testing.T) {
	s := newServer(t, 40)
	s.evict()
	for _, id := range counted(30, 0, 1) {
		s.write("alice", id)
	}
	var shared bytes.Buffer
	_ = s.CaptureShared()(&shared)
	s.restore(shared.Bytes())
	if !s.write("alice", 30) {
		t.Error("a new request is refused")
	}
}

func TestUnnamedClientsNeedNoNote(t *testing.T) {
	s := newServer(t, 2)
	s.restore(s.Snapshot())
	s.evict()
	if got := s.Snapshot()[0]; got != version {
		t.Errorf("the snapshot has the version %d", got)
	}
}

func TestSlowCounterBesideAFastOneIsNotRefused(t *testing.T) {
	s := newServer(t, 10)
	for n := range uint64(2000) {
		id := 1e9 + 2*n
		if n%10 == 0 {
			id = n / 10
		}
		if !s.write("alice", id) {
			t.Fatalf("the new request %d is refused", id)
		}
	}
}

func TestIDsBesideAnEstimateStayExact(t *testing.T) {
	set := idSet{[]span{{low: 5, high: 9, hasGaps: true}}}
	for _, id := range []uint64{10, 11, 4} {
		set.add(id)
	}
	if !set.contains(4) || !set.contains(10) || set.contains(9) || len(set.spans) != 3 {
		t.Errorf("got %+v", set)
	}
}
