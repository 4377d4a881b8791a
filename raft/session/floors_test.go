package session

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"maelraft/internal/testkit/testseed"
	"maelraft/raft"
)

// submit prepares and applies a request without Seen, as the driver does.
func (l *log) submit(client string, id uint64, want string) {
	l.t.Helper()
	c, _ := l.m.Prepare(command(client, id, 0, "x"))
	l.apply(c, want)
}

func TestRequestsWithoutSeen(t *testing.T) {
	l := newLog(t, Limits{Answers: 4})
	for id := range uint64(30) {
		l.submit("alice", id, "executed")
	}
	for i := range 30 { // far more clients than answers
		l.submit(fmt.Sprint("c", i), 0, "executed")
		l.m = restoredCopy(t, l.m, l.inner)
	}
	l.submit("alice", 0, "forgotten")
	l.submit("alice", 29, "forgotten")
	l.submit("c0", 0, "forgotten")
	l.submit("c29", 0, "x#60")
	l.submit("alice", 30, "x#61")
}

func restoredCopy(
	t *testing.T, m *Machine[string, string], inner *recorder,
) *Machine[string, string] {
	t.Helper()
	restored, _ := New(inner, digest, m.limits)
	if err := restored.Restore(m.Snapshot()); err != nil {
		t.Fatal(err)
	}
	return restored
}

// With IDs in any order, a node that lags, and commands that overtake each other, no request is
// executed twice. A replica without floors, as after a snapshot of release 3, gets the same results.
func TestRetryWithoutSeenIsNeverExecutedTwice(t *testing.T) {
	testseed.Check(t, func(t *rapid.T) {
		answers := rapid.IntRange(1, 6).Draw(t, "answers")
		inner := &recorder{}
		m, _ := New(inner, digest, Limits{Answers: answers})
		earlier, _ := New(&recorder{}, digest, Limits{Answers: answers, RequireSeen: true})
		var inFlight []Command[string]
		executed := map[request]bool{}
		for index := range raft.Index(100) {
			client := rapid.SampledFrom([]string{"a", "b", "c", "d"}).Draw(t, "client")
			c, _ := m.Prepare(command(client, rapid.Uint64Range(0, 15).Draw(t, "id"), 0, "x"))
			inFlight = append(inFlight, c)
			if rapid.IntRange(0, 3).Draw(t, "delayed") == 0 {
				c = rapid.SampledFrom(inFlight).Draw(t, "command")
			}
			before := len(inner.executed)
			if got, want := m.Apply(index+1, c), earlier.Apply(index+1, c); got != want {
				t.Fatalf("%+v: %+v, but %+v without floors", c, got, want)
			}
			if len(inner.executed) == before {
				continue
			}
			if executed[request{c.Client, c.ID}] {
				t.Fatalf("%+v is executed twice", c)
			}
			executed[request{c.Client, c.ID}] = true
		}
	})
}

// An earlier release has evicted an answer, and refused all later commands.
func TestFloorsOfAnEarlierRelease(t *testing.T) {
	l := newLog(t, Limits{Answers: 4, RequireSeen: true})
	for id := range uint64(5) {
		l.submit("alice", id, "executed")
	}
	l.submit("alice", 5, "forgotten")
	if state := l.m.Snapshot(); state[0] != version {
		t.Fatalf("RequireSeen gives a snapshot of version %d", state[0])
	}
	l.m.limits.RequireSeen = false
	l.m = restoredCopy(t, l.m, l.inner)
	l.apply(command("alice", 6, 0, "x"), "forgotten") // the rest of its log
	l.submit("alice", 0, "forgotten")
	l.submit("alice", 7, "x#6")
	l.submit("bob", 0, "x#7")
}

func TestFloorsAreNotEstimatedAfterAClientWasEvicted(t *testing.T) {
	l := newLog(t, Limits{Answers: 2, RequireSeen: true})
	for i := range 5 {
		l.submit(fmt.Sprint("c", i), 1, "executed")
	}
	l.m.limits.RequireSeen = false
	l.submit("c0", 1, "forgotten")
}

func TestResultGainsAField(t *testing.T) {
	type before struct{ Sum int }
	type after struct {
		Note string
		Sum  int
	}
	old, _ := New(constant[before]{result: before{7}}, nil, Limits{})
	first, second := Command[int]{Client: "a", ID: 1}, Command[int]{Client: "a", ID: 2}
	old.Apply(1, first.Format2())
	old.Apply(2, second)
	m, _ := New(constant[after]{}, nil, Limits{})
	if err := m.RestoreStream(bytes.NewReader(old.Snapshot())); err != nil {
		t.Fatal(err)
	}
	for _, retry := range []Command[int]{first, second} {
		if got := m.Apply(3, retry); got != (Result[after]{Executed, after{Sum: 7}}) {
			t.Errorf("the retry of %d gets %+v", retry.ID, got)
		}
	}
	if err := old.Restore(m.Snapshot()); err != nil {
		t.Errorf("the earlier version refuses the snapshot: %v", err)
	}
}

// constant is a machine that always has the same result.
type constant[R any] struct {
	nothing
	result R `json:"-"`
}

func (c constant[R]) Apply(int) R { return c.result }
func (c constant[R]) Query(int) R { return c.result }

// redigested is a machine whose earlier version gave each command its own value as a digest.
type redigested struct{ constant[int] }

func (redigested) HadDigest(command int, digest uint64) bool { return digest == uint64(command) }

func TestRetryAcrossAChangeOfTheDigest(t *testing.T) {
	old, _ := New(constant[int]{result: 7}, func(n int) uint64 { return uint64(n) }, Limits{})
	c := Command[int]{Client: "a", ID: 1, Op: 5}
	old.Apply(1, c)
	m, _ := New(redigested{}, func(n int) uint64 { return uint64(n) + 100 }, Limits{})
	if err := m.Restore(old.Snapshot()); err != nil {
		t.Fatal(err)
	}
	if got := m.Apply(2, c); got != (Result[int]{Executed, 7}) {
		t.Errorf("the retry gets %+v", got)
	}
	if got := m.Apply(3, Command[int]{Client: "a", ID: 1, Op: 6}); got.Status != Reused {
		t.Errorf("another command with its ID gets %+v", got)
	}
}

// One long name can take the stored names from below half of their limit to beyond it.
func TestFloorsCoverTheEvictionsByOneLongName(t *testing.T) {
	for _, length := range []int{96, 101} {
		l := newLog(t, Limits{NameBytes: 100})
		l.submit("alice", 1, "x#1")
		l.submit(strings.Repeat("b", length), 1, "x#2")
		l.submit("alice", 1, "forgotten")
		l.submit("alice", 2, "x#3")
	}
}

// A later Seen would let a retransmission pass the eviction of its answer.
func TestPrepareKeepsTheSeenOfTheProgram(t *testing.T) {
	l := newLog(t, Limits{Answers: 2})
	for id := range uint64(5) {
		l.submit("alice", id, "executed")
	}
	c := command("bob", 1, 1, "x")
	if got, differs := l.m.Prepare(c); got != c || differs {
		t.Errorf("%+v became %+v", c, got)
	}
}

// Floors take memory for good, so they start only when half of a limit is used. Each command here
// has a name of 5 bytes and a result of 10.
func TestFloorsStartAtHalfOfALimit(t *testing.T) {
	for limits, start := range map[Limits]raft.Index{
		{Answers: 8}: 5, {NameBytes: 40}: 6, {ResultBytes: 80}: 5,
	} {
		m, _ := New(echo{}, digest, limits)
		for index := raft.Index(1); index <= 20; index++ {
			c, differs := m.Prepare(command("alice", uint64(index), 0, "ten bytes."))
			if differs != (index > start) || differs && c.Seen != index-1 {
				t.Errorf("%+v: command %d gets Seen %d", limits, index, c.Seen)
			}
			if got := m.Apply(index, c); got.Status != Executed {
				t.Errorf("%+v: command %d is %s", limits, index, got.Status)
			}
		}
	}
}

// A limit in bytes can evict all answers of a client, whose retry would then look new.
func TestFloorsAreNotEstimatedAfterAnEvictionForBytes(t *testing.T) {
	for _, limits := range []Limits{{NameBytes: 10}, {ResultBytes: 20}} {
		m, _ := New(echo{}, digest, limits)
		for i, client := range []string{"alice", "berta", "carol"} {
			m.Apply(raft.Index(i+2), command(client, 1, 1, "ten bytes."))
		}
		retry, _ := m.Prepare(command("alice", 1, 0, "ten bytes."))
		if got := m.Apply(5, retry); got.Status != Forgotten {
			t.Errorf("%+v: the retry is %s", limits, got.Status)
		}
	}
}

// No floor covers an answer of format 2 that has been trimmed.
func TestRetryOfFormat2WithoutSeen(t *testing.T) {
	l := newLog(t, Limits{Answers: 2})
	l.apply(command("alice", 1, 0, "x").Format2(), "x#1")
	l.apply(command("alice", 2, 0, "x").Format2(), "x#2")
	l.submit("bob", 1, "x#3")
	l.submit("bob", 2, "x#4")
	l.submit("alice", 1, "x#1")
	l.submit("bob", 3, "x#5") // the first eviction
	l.submit("alice", 1, "forgotten")
	l.submit("alice", 2, "x#2")
	l.submit("alice", 3, "x#6")
	l.submit("carol", 1, "x#7")
}

// The answer may be evicted while the retry is on its way into the log.
func TestRetryWithAStoredAnswerGetsNoSeen(t *testing.T) {
	l := newLog(t, Limits{Answers: 2})
	l.submit("alice", 1, "x#1")
	l.submit("alice", 2, "x#2")
	retry, _ := l.m.Prepare(command("alice", 1, 0, "x"))
	l.submit("alice", 3, "x#3")
	l.apply(retry, "forgotten")
}
