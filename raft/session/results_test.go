package session

import (
	"bytes"
	"errors"
	"log/slog"
	"reflect"
	"strings"
	"testing"
	"time"

	"maelraft/raft"
	"maelraft/raft/driver"
)

type (
	receipt struct{ Number int }
	mixed   struct {
		Err    error
		Value  any
		Cache  any `json:"-"`
		hidden bool
	}
	dated struct {
		time.Time
		N int
	}
	embedding struct{ receipt }
	pointing  struct{ *receipt }
	chain     struct {
		Next  *chain
		Names map[string][]string
	}
	color   int // it can only be written
	fragile struct{ N int }
	tagged  struct {
		N *int `json:"-"`
	}
	// bill is a Sizer that expects its field Value.
	bill struct {
		Text  string
		Err   error
		Value any
	}
)

func (color) MarshalText() ([]byte, error)  { return []byte("red"), nil }
func (*fragile) UnmarshalJSON([]byte) error { panic("not implemented") }

func (t tagged) Size() int { return *t.N }

func (b bill) Size() int {
	if b.Value != nil {
		return b.Value.(receipt).Number
	}
	return len(b.Text)
}

// What a retry gets after a restore.
const same, altered, forgotten = "the same result", "an altered result", "Forgotten"

func TestRetryAfterARestore(t *testing.T) {
	const retyped = "an interface loses the type "
	day := time.Date(2000, 1, 2, 0, 0, 0, 0, time.UTC)
	retryGets(t, mixed{}, same, "")
	retryGets(t, (*mixed)(nil), same, "")
	retryGets(t, mixed{Value: "a"}, same, "")
	retryGets(t, mixed{Value: 1.5}, same, "")
	retryGets(t, mixed{Cache: 1}, altered, "field Cache: its tag omits it")
	retryGets(t, mixed{Value: 1}, altered, "field Value: "+retyped+"int")
	retryGets(t, mixed{Value: "\xff"}, altered, "not UTF-8")
	retryGets(t, mixed{hidden: true}, altered, "field hidden: it is not exported")
	retryGets(t, mixed{Value: receipt{7}}, forgotten, retyped+"session.receipt")
	retryGets(t, mixed{Value: [1]int{7}}, forgotten, retyped+"[1]int")
	retryGets(t, mixed{Value: map[string]any{"a": 1.0}}, forgotten, "holds a map or a slice")
	retryGets(t, mixed{Value: []string{"a"}}, forgotten, retyped+"[]string")
	retryGets(t, mixed{Cache: func() {}}, altered, "field Cache: its tag omits it")
	retryGets(t, [1]any{[]any{}}, forgotten, "holds a map or a slice")
	retryGets[any](t, []any{"a"}, forgotten, "holds a map or a slice")
	retryGets(t, mixed{Err: errors.New("no funds")}, forgotten, "field Err: "+retyped)
	retryGets(t, &mixed{Value: []any{"a", map[string]any{"b": true}}}, same, "")
	retryGets(t, &mixed{Value: []any{"a", 1, "b"}}, altered, retyped+"int")
	retryGets(t, day, same, "")
	retryGets(t, dated{Time: day}, same, "")
	retryGets(t, dated{day, 1}, altered, "field N: the JSON method of an embedded field")
	retryGets(t, embedding{receipt{7}}, same, "")
	retryGets(t, pointing{&receipt{7}}, forgotten, "not exported")
	retryGets(t, struct{ r receipt }{receipt{7}}, altered, "not exported")
	retryGets(t, &map[color]int{1: 1}, forgotten, "")
	retryGets(t, &map[int]color{1: 1}, forgotten, "")
	retryGets(t, tagged{new(int)}, forgotten, "its tag")
	retryGets(t, fragile{1}, forgotten, "")
	retryGets(t, bill{Value: receipt{7}}, forgotten, retyped)
}

// retryGets checks a result in both tables of a machine. The machine restores its own snapshot, and
// then writes the same bytes. It warns once with the given cause, or else not at all.
func retryGets[R comparable](t *testing.T, result R, want, cause string) {
	t.Helper()
	var log strings.Builder
	m, _ := New(constant[R]{result: result}, func(n int) uint64 { return uint64(n) }, Limits{})
	m.source.Log = slog.New(slog.NewTextHandler(&log, nil))
	m.Apply(1, Command[int]{ID: 1}.Format2())
	m.Apply(2, Command[int]{ID: 2})
	m.Apply(3, Command[int]{ID: 3})
	warnings := strings.Count(log.String(), "\n")
	if warnings != min(len(cause), 1) || !strings.Contains(log.String(), cause) {
		t.Errorf("%+v: logged %q, want %q", result, &log, cause)
	}
	snapshot := m.Snapshot()
	if err := m.Restore(snapshot); err != nil || strings.Contains(log.String(), "diverge") {
		t.Fatalf("%+v: %v; logged %q", result, err, &log)
	}
	if strings.Contains(log.String(), "cannot be restored") != (want == forgotten) {
		t.Errorf("%+v: the restore has logged %q", result, &log)
	}
	for _, id := range []uint64{1, 2} {
		retry, got := m.Apply(4, Command[int]{ID: id}), altered
		if retry == (Result[R]{Status: Forgotten}) {
			got = forgotten
		} else if reflect.DeepEqual(retry, Result[R]{Executed, result}) {
			got = same
		}
		if other := m.Apply(5, Command[int]{ID: id, Op: 1}); got != want || other.Status != Reused {
			t.Errorf("%+v: a retry gets %s, want %s; another command gets %v", result, got, want, other)
		}
	}
	if again := m.Snapshot(); want != altered && !bytes.Equal(again, snapshot) {
		t.Errorf("%+v: the snapshot %q has become %q", result, snapshot, again)
	}
}

// Otherwise a restored replica would evict other answers than the rest.
func TestLostResultKeepsItsSize(t *testing.T) {
	inner := constant[bill]{result: bill{Text: "four", Err: errors.ErrUnsupported}}
	running, _ := New(inner, nil, Limits{ResultBytes: 7})
	restored, _ := New(inner, nil, Limits{ResultBytes: 7})
	var log strings.Builder
	restored.source.Log = slog.New(slog.NewTextHandler(&log, nil))
	for _, hasResult := range []bool{false, true} {
		err := restored.Restore(running.Snapshot())
		if err != nil || strings.Contains(log.String(), "can diverge") != hasResult {
			t.Fatalf("%v; logged %q", err, &log)
		}
		running.Apply(1, Command[int]{ID: 1})
	}
	running.Apply(2, Command[int]{ID: 2})
	restored.Apply(2, Command[int]{ID: 2})
	if restored.Len() != 1 || !bytes.Equal(running.Snapshot(), restored.Snapshot()) {
		t.Errorf("the replicas have %d and %d answers", running.Len(), restored.Len())
	}
}

func TestFirstRestoreUsesTheNodesLog(t *testing.T) {
	m, _ := New(constant[bill]{result: bill{Err: errors.ErrUnsupported}}, nil, Limits{})
	m.Apply(1, Command[int]{ID: 1})
	members := []raft.NodeID{"a"}
	storage, update := &driver.MemoryStorage{}, raft.Update{HardState: &raft.HardState{Term: 1}}
	update.Snapshot = &raft.Snapshot{
		Index: 1, Term: 1, Config: raft.Configuration{Voters: members}, State: m.Snapshot(),
	}
	if err := errors.Join(storage.Write(update), storage.Sync()); err != nil {
		t.Fatal(err)
	}
	var log strings.Builder
	settings := raft.Settings{ID: "a", Members: members, Log: slog.New(slog.NewTextHandler(&log, nil))}
	_, err := driver.NewReplica(settings, storage, m, driver.Codec[Command[int]]{}, 0)
	if err != nil || !strings.Contains(log.String(), "cannot be restored") {
		t.Errorf("%v; logged %q", err, &log)
	}
}

func TestResultThatNoSnapshotHasIsRefused(t *testing.T) {
	if _, err := restoreResult[mixed]([]byte(`{"Err":`)); err == nil {
		t.Error("accepted invalid JSON")
	}
	if _, err := restoreResult[*chain]([]byte(`{"Next":7}`)); err == nil {
		t.Error("accepted a result of another type")
	}
}

func TestCyclicResultIsExecuted(t *testing.T) {
	ring := &chain{}
	ring.Next = ring
	m, _ := New(constant[*chain]{result: ring}, nil, Limits{})
	if got := m.Apply(1, Command[int]{}); got.Result != ring {
		t.Errorf("got %v", got)
	}
}
