package session

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"runtime"
	"strings"
	"testing"

	"maelraft/raft"
)

// recorder is the wrapped machine of the tests. It answers with the number of executions so far, so
// that no two executions have the same answer.
type recorder struct{ executed []string }

func (r *recorder) Apply(command string) string {
	r.executed = append(r.executed, command)
	return fmt.Sprintf("%s#%d", command, len(r.executed))
}

func (r *recorder) Query(command string) string {
	return fmt.Sprintf("%s?%d", command, len(r.executed))
}

func (r *recorder) Snapshot() []byte { return []byte(strings.Join(r.executed, "\n")) }

func (r *recorder) Restore(state []byte) error {
	if bytes.Contains(state, []byte("damage")) {
		return errors.New("damaged")
	}
	r.executed = nil
	if len(state) > 0 {
		r.executed = strings.Split(string(state), "\n")
	}
	return nil
}

// digest distinguishes the commands of the tests.
func digest(command string) uint64 {
	var d uint64
	for _, c := range command {
		d = d*1_000_003 + uint64(c)
	}
	return d
}

// wrap is New for arguments that must be valid.
func wrap[C any, R comparable](
	t testing.TB, inner Inner[C, R], digest func(C) uint64, limits Limits,
) *Machine[C, R] {
	t.Helper()
	m, err := New(inner, digest, limits)
	if err != nil {
		t.Fatal(err)
	}
	return m
}

func newMachine(t testing.TB, limits Limits) (*Machine[string, string], *recorder) {
	t.Helper()
	r := &recorder{}
	return wrap(t, r, digest, limits), r
}

// log applies commands to a machine at consecutive indices.
type log struct {
	t     *testing.T
	m     *Machine[string, string]
	inner *recorder
	index raft.Index
}

func newLog(t *testing.T, limits Limits) *log {
	m, r := newMachine(t, limits)
	return &log{t: t, m: m, inner: r}
}

// apply appends a command and expects an answer: "executed", "forgotten", "reused", or a result.
// What is not executed must not change anything.
func (l *log) apply(c Command[string], want string) {
	l.t.Helper()
	l.index++
	before, executed := l.m.Snapshot(), len(l.inner.executed)
	got := l.m.Apply(l.index, c)
	if len(l.inner.executed) == executed && !bytes.Equal(before, l.m.Snapshot()) {
		l.t.Errorf("index %d: %+v was not executed and changed the state", l.index, c)
	}
	if want != string(got.Status) && (got.Status != Executed || want != got.Result) {
		l.t.Errorf("index %d: %+v: answer %+v, want %s", l.index, c, got, want)
	}
}

func command(client string, id uint64, seen raft.Index, op string) Command[string] {
	return Command[string]{Client: client, ID: id, Seen: seen, Op: op}
}

func TestDuplicatesGetTheFirstAnswer(t *testing.T) {
	l := newLog(t, Limits{})
	l.apply(command("a", 1, 0, "x"), "x#1")
	l.apply(command("a", 2, 0, "x"), "x#2") // another id is another request
	l.apply(command("b", 1, 0, "x"), "x#3") // and so is another client's
	l.apply(command("a", 1, 0, "x"), "x#1")
	l.apply(command("b", 1, 4, "x"), "x#3") // a retry by the client, with a new Seen
	l.apply(command("a", 0, 0, "y"), "y#4") // out of order
	l.apply(command("a", math.MaxUint64, 0, "z"), "z#5")
	l.apply(command("a", math.MaxUint64, 0, "z"), "z#5")
	l.apply(command("a", 0, 0, "y"), "y#4")
	if len(l.inner.executed) != 5 || l.m.Len() != 5 {
		t.Errorf("executed %v", l.inner.executed)
	}
}

// IDs need not increase: in any order, each request is executed and its duplicates are not.
func TestIDsInAnyOrder(t *testing.T) {
	l := newLog(t, Limits{Answers: 100})
	for i := range uint64(300) {
		c := command("a", (i*7919+13)%300, l.index, "x")
		l.apply(c, fmt.Sprintf("x#%d", i+1))
		l.apply(c, fmt.Sprintf("x#%d", i+1))
	}
	for id := uint64(2300); id > 2000; id-- {
		l.apply(command("a", id, l.index, "x"), "executed")
	}
}

// A command first seen before the eviction index is not executed. No other command is refused.
func TestForgotten(t *testing.T) {
	l := newLog(t, Limits{Answers: 2})
	l.apply(command("a", 1, 0, "x"), "x#1") // index 1
	l.apply(command("a", 2, 0, "x"), "x#2") // index 2
	l.apply(command("a", 1, 2, "x"), "x#1") // a duplicate does not refresh the answer
	l.apply(command("a", 3, 0, "x"), "x#3") // index 4: forgets what was executed at index 1
	l.apply(command("a", 1, 0, "x"), "forgotten")
	l.apply(command("d", 9, 0, "n"), "forgotten") // never executed, but it might have been at index 1
	l.apply(command("d", 9, 1, "n"), "n#4")       // index 7; it cannot have been: forgets index 2
	l.apply(command("a", 2, 0, "x"), "forgotten")
	l.apply(command("a", 3, 0, "x"), "x#3")
	// The documented limit of the guarantee: the client retries after the eviction, with a new
	// Seen.
	l.apply(command("a", 1, 10, "x"), "x#5")
}

// A busy client does not evict the last answer of another, so up to Limits.Answers clients can
// always retry.
func TestLastAnswerIsKept(t *testing.T) {
	l := newLog(t, Limits{Answers: 3})
	for _, id := range []uint64{1, 2} {
		l.apply(command("alice", id, l.index, "x"), "executed")
		l.apply(command("bob", id, l.index, "x"), "executed")
	}
	for id := range uint64(100) {
		l.apply(command("carol", id, l.index, "x"), "executed")
	}
	l.apply(command("alice", 2, l.index, "x"), "x#3")
	l.apply(command("bob", 2, l.index, "x"), "x#4")
	if err := l.m.Restore(l.m.Snapshot()); err != nil {
		t.Fatal(err)
	}
	l.apply(command("alice", 3, l.index, "x"), "x#105")
	l.apply(command("alice", 2, l.index, "x"), "x#3")
	for _, name := range []string{"dan", "eve", "fay", "gus"} {
		l.apply(command(name, 1, l.index, "x"), "executed")
	}
	l.apply(command("bob", 2, 0, "x"), "forgotten")
}

// Occasional clients do not evict another client's last answer either: each takes one slot.
func TestClientsTakeOneSlotEach(t *testing.T) {
	l := newLog(t, Limits{Answers: 3})
	l.apply(command("alice", 1, l.index, "x"), "executed")
	for round := range uint64(5) {
		l.apply(command("now and then", round, l.index, "x"), "executed")
		for id := range uint64(3) {
			l.apply(command("busy", 3*round+id, l.index, "x"), "executed")
		}
	}
	l.apply(command("alice", 1, l.index, "x"), "x#1")
}

// Fifty thousand concurrent new clients are all served with Seen 0, because the default limit holds
// all their answers.
func TestManyNewClientsAtOnce(t *testing.T) {
	m := wrap(t, nothing{}, nil, Limits{})
	for i := range 50_000 {
		if got := m.Apply(raft.Index(i+1), Command[int]{Client: fmt.Sprint("c", i), ID: 1}); got.Status != Executed {
			t.Fatalf("client %d: %s", i, got.Status)
		}
	}
}

func TestQueryPassesThrough(t *testing.T) {
	l := newLog(t, Limits{})
	l.apply(command("a", 1, 0, "x"), "x#1")
	before := l.m.Snapshot()
	if got := l.m.Query(command("a", 1, 0, "x")); got != (Result[string]{Executed, "x?1"}) {
		t.Errorf("Query: %+v", got)
	}
	if !bytes.Equal(before, l.m.Snapshot()) {
		t.Error("a query changed the state")
	}
}

// The stored answers are limited in number and in bytes, and so is the snapshot.
func TestLimits(t *testing.T) {
	for _, limits := range []Limits{{Answers: -1}, {NameBytes: -1}} {
		if _, err := New(&recorder{}, digest, limits); err == nil {
			t.Errorf("%+v was accepted", limits)
		}
	}
	for _, c := range []struct {
		limits  Limits
		name    int
		answers int
	}{
		{Limits{Answers: 50}, 8, 100},
		{Limits{NameBytes: 1000}, 100, 10},
		{Limits{NameBytes: 1000}, 1001, 0},
	} {
		m := wrap(t, nothing{}, nil, c.limits)
		for i := range 1000 {
			seen := raft.Index(i + 1) // a zero could start the floors, which have no limit
			m.Apply(seen+1, Command[int]{Client: fmt.Sprintf("%0*d", c.name, i), Seen: seen})
		}
		if m.Len() != c.answers || len(m.recent)+m.kept.Len() != c.answers || cap(m.recent)+m.kept.Len() > 8*c.answers+8 || len(m.Snapshot()) > 50+c.answers*(c.name+20) {
			t.Errorf("%+v: %d answers, %d and %d in their order, %d bytes", c.limits, m.Len(), len(m.recent), m.kept.Len(), len(m.Snapshot()))
		}
		if n := len(m.recentCount) + len(m.keptOf); n > c.answers {
			t.Errorf("%+v: %d names are still in memory", c.limits, n)
		}
		if got := m.Apply(2000, Command[int]{Client: fmt.Sprintf("%0*d", c.name, 0)}); got.Status != Forgotten {
			t.Errorf("%+v: the first command is %s", c.limits, got.Status)
		}
	}
}

func TestCommandJSON(t *testing.T) {
	b, err := json.Marshal(command("c1", 4, 12, "x"))
	if want := `{"client":"c1","id":4,"seen":12,"do":"x"}`; err != nil || string(b) != want {
		t.Errorf("%s, %v, want %s", b, err, want)
	}
}

// Restore refuses any input that is not a snapshot of such a machine, and changes nothing.
func TestRestoreRefuses(t *testing.T) {
	l := newLog(t, Limits{Answers: 2})
	for i, name := range []string{"a", "b", "c"} {
		l.apply(command(name, uint64(i), l.index, "x"), "executed")
	}
	good := string(l.m.Snapshot())
	larger, _ := newMachine(t, Limits{Answers: 9})
	for i := range 5 {
		larger.Apply(raft.Index(i+1), command(fmt.Sprint(i), 1, 0, "x"))
	}
	damaged, _ := newMachine(t, Limits{})
	damaged.Apply(1, command("a", 1, 0, "damage"))
	a := func(id uint64, index raft.Index) *answer[string] {
		return &answer[string]{request{"a", id}, index, 0, stored[string]{value: "x"}}
	}
	snapshotOf := func(forgotten raft.Index, answers ...*answer[string]) string {
		sessions, _ := encode(forgotten, answers)
		return string(appendBytes(sessions, nil))
	}
	for name, bad := range map[string]string{
		"nothing": "", "another JSON": "[]", "an empty object": "{}", "a space": good + " ", "half": good[:len(good)/2],
		"more answers": string(larger.Snapshot()), "a damaged machine": string(damaged.Snapshot()),
		"a request twice":     snapshotOf(0, a(1, 1), a(1, 2)),
		"an index twice":      snapshotOf(0, a(1, 1), a(2, 1)),
		"forgotten afterward": snapshotOf(1, a(1, 1)),
	} {
		if err := l.m.Restore([]byte(bad)); err == nil {
			t.Errorf("%s: accepted", name)
		}
		if string(l.m.Snapshot()) != good || len(l.inner.executed) != 3 {
			t.Fatalf("%s: changed the state", name)
		}
	}
	if err := l.m.Restore([]byte(good)); err != nil || string(l.m.Snapshot()) != good {
		t.Errorf("its own snapshot: %v", err)
	}
}

// spelled is a result that JSON brings back in another spelling.
type spelled struct{ string }

func (s spelled) MarshalJSON() ([]byte, error)  { return json.Marshal(strings.ToLower(s.string)) }
func (s *spelled) UnmarshalJSON(b []byte) error { return json.Unmarshal(b, &s.string) }

type speller struct{ nothing }

func (speller) Apply(n int) spelled { return spelled{[]string{"a", "A"}[n%2]} }
func (speller) Query(int) spelled   { return spelled{} }

// Two results with the same JSON are stored once in a snapshot. Otherwise Restore would refuse it.
func TestResultsThatLookAlike(t *testing.T) {
	m := wrap(t, speller{}, nil, Limits{})
	for i := range 4 {
		m.Apply(raft.Index(i+1), Command[int]{ID: uint64(i), Op: i})
	}
	if err := m.Restore(m.Snapshot()); err != nil {
		t.Error(err)
	}
}

// large is a machine whose state is large.
type large struct {
	nothing
	state []byte
}

func (l large) Snapshot() []byte { return l.state }

// A capture copies a large state once, and Restore does not copy it.
func TestLargeStates(t *testing.T) {
	const size = 1 << 20
	m := wrap(t, large{state: make([]byte, size)}, nil, Limits{})
	var before, between, after runtime.MemStats
	snapshot := bytes.NewBuffer(make([]byte, 0, 2*size))
	runtime.ReadMemStats(&before)
	_ = m.CaptureStream()(snapshot) // Restore would reject a part
	runtime.ReadMemStats(&between)
	err := m.Restore(snapshot.Bytes())
	runtime.ReadMemStats(&after)
	write, read := between.TotalAlloc-before.TotalAlloc, after.TotalAlloc-between.TotalAlloc
	if err != nil || write > size*3/2 || read > size/2 {
		t.Errorf("%d bytes to write %d, %d to read them: %v", write, size, read, err)
	}
}

func BenchmarkApply(b *testing.B) {
	m := wrap(b, nothing{}, nil, Limits{})
	names := make([]string, 8192)
	for i := range names {
		names[i] = fmt.Sprint("c", i)
	}
	b.ReportAllocs()
	for i := raft.Index(1); b.Loop(); i++ {
		name := names[0]
		if i%16 == 0 {
			name = names[i%raft.Index(len(names))]
		}
		m.Apply(i, Command[int]{Client: name, ID: uint64(i), Seen: i - 1})
	}
}

type nothing struct{}

func (nothing) Apply(int) int        { return 0 }
func (nothing) Query(int) int        { return 0 }
func (nothing) Snapshot() []byte     { return []byte{} }
func (nothing) Restore([]byte) error { return nil }
