package session

import (
	"bytes"
	"encoding/json"
	"errors"
	"maps"
	"math"
	"math/big"
	"net/netip"
	"testing"
	"time"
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

// hiding has JSON methods that carry only one of its fields.
type hiding struct{ shown, hidden int }

func (h hiding) MarshalJSON() ([]byte, error)     { return json.Marshal(h.shown) }
func (h *hiding) UnmarshalJSON(text []byte) error { return json.Unmarshal(text, &h.shown) }

// unwritable has a JSON method that panics.
type unwritable struct{ N int }

func (unwritable) MarshalJSON() ([]byte, error) { panic("not implemented") }

// ring is cyclic, also when it comes from JSON.
type ring struct{ next *ring }

func (*ring) MarshalJSON() ([]byte, error) { return []byte("1"), nil }
func (r *ring) UnmarshalJSON([]byte) error { r.next = r; return nil }

func TestOrdinaryResultSurvivesARestore(t *testing.T) {
	for _, result := range []mixed{{}, {Value: "<a>"}, {Value: 1.5}} {
		retry, snapshot := retryAfterRestores(t, result)
		if retry != (Result[mixed]{Executed, result}) || snapshot[0] != version { // without a note
			t.Errorf("%+v: a retry gets %+v from %q", result, retry, snapshot)
		}
	}
	loop := &ring{}
	loop.next = loop
	day := time.Date(2000, 1, 2, 0, 0, 0, 0, time.UTC)
	survives(t, (*mixed)(nil))
	survives(t, &mixed{Value: []any{"a", map[string]any{"b": true}}})
	survives(t, day)
	survives(t, time.Now().In(time.FixedZone("east", 3600)))
	survives(t, time.Now())
	survives(t, dated{Time: day})
	survives(t, embedding{receipt{7}})
	survives(t, hiding{shown: 1})
	survives(t, new(big.Int).Lsh(big.NewInt(1), 100))
	survives(t, netip.MustParseAddr("10.0.0.1"))
	survives(t, &chain{Next: &chain{}, Names: map[string][]string{"a": {}, "b": nil}})
	survives(t, &struct {
		List []int `json:",omitempty"`
	}{[]int{}})
	survives(t, loop)
}

func TestAlteredResultIsForgottenAfterARestore(t *testing.T) {
	for _, result := range []mixed{
		{Cache: 1},
		{Cache: func() {}},
		{Value: 1},
		{Value: "\xff"},
		{hidden: true},
		{Value: receipt{7}},
		{Value: [1]int{7}},
		{Value: map[string]any{"a": 1.0}},
		{Value: []string{"a"}},
		{Value: make(chan int)},
		{Err: errors.New("no funds")},
	} {
		retry, snapshot := retryAfterRestores(t, result)
		if retry != (Result[mixed]{Status: Forgotten}) {
			t.Errorf("%+v: a retry is %s after the snapshot %q", result, retry.Status, snapshot)
		}
	}
	cycle := &chain{}
	cycle.Next = cycle
	isForgotten(t, [1]any{[]any{}})
	isForgotten[any](t, []any{"a"})
	isForgotten(t, &mixed{Value: []any{"a", 1, "b"}})
	isForgotten(t, &map[string]any{"a": 1})
	isForgotten(t, &map[string]int{"\xff": 1})
	isForgotten(t, dated{time.Unix(0, 0), 1})
	isForgotten(t, pointing{&receipt{7}})
	isForgotten(t, struct{ r receipt }{receipt{7}})
	isForgotten(t, struct{ f *func() }{new(func())})
	isForgotten(t, &struct{ f func() }{func() {}})
	isForgotten(t, &map[color]int{1: 1})
	isForgotten(t, &map[int]color{1: 1})
	isForgotten(t, tagged{new(int)})
	isForgotten(t, fragile{1})
	isForgotten(t, bill{Value: receipt{7}})
	isForgotten(t, hiding{1, 2})
	isForgotten(t, unwritable{1})
	isForgotten(t, math.NaN())
	isForgotten(t, struct{ F float64 }{math.Inf(1)})
	isForgotten(t, cycle)
}

// survives also checks that the snapshot needs no note.
func survives[R comparable](t *testing.T, result R) {
	t.Helper()
	restored, isNoted := restoreTwice(t, result)
	got, _ := json.Marshal(restored.value)
	want, _ := json.Marshal(result)
	if restored.lost != nil || !bytes.Equal(got, want) || isNoted {
		t.Errorf("%s: restored as %s; lost: %+v; noted: %t", want, got, restored.lost, isNoted)
	}
}

func isForgotten[R comparable](t *testing.T, result R) {
	t.Helper()
	if restored, _ := restoreTwice(t, result); restored.lost == nil {
		t.Errorf("%T: the result is not lost", result)
	}
}

// restoreTwice is retryAfterRestores for only the part of a machine that looks into results. A
// whole Machine for each type of result would double the time to compile these tests.
func restoreTwice[R comparable](t *testing.T, result R) (restored stored[R], isNoted bool) {
	t.Helper()
	answers := []*answer[R]{{index: 1, result: stored[R]{value: result}}}
	encoded, altered := encode(0, answers)
	for range 2 {
		r := readerOf(encoded[1:])
		if _, answers = decode[R](r, altered); r.err != nil {
			t.Fatalf("%T: %v", result, r.err)
		}
		again, alteredAgain := encode(0, answers)
		if !bytes.Equal(again, encoded) || !maps.Equal(alteredAgain, altered) {
			t.Errorf("%T: %q, %v has become %q, %v", result, encoded, altered, again, alteredAgain)
		}
	}
	return answers[0].result, len(altered) > 0
}

// retryAfterRestores has a machine restore its own snapshot twice. It must write the same bytes.
func retryAfterRestores(t *testing.T, result mixed) (Result[mixed], []byte) {
	t.Helper()
	m, _ := New(constant[mixed]{result: result}, func(n int) uint64 { return uint64(n) }, Limits{})
	c := Command[int]{Client: "a", ID: 1}
	m.Apply(1, c)
	snapshot := m.Snapshot()
	if retry := m.Apply(2, c); retry.Status != Executed {
		t.Errorf("%T: a retry is %s before any restore", result, retry.Status)
	}
	for range 2 {
		if err := m.Restore(m.Snapshot()); err != nil {
			t.Fatalf("%T: %v", result, err)
		}
	}
	if again := m.Snapshot(); !bytes.Equal(again, snapshot) {
		t.Errorf("%T: the snapshot %q has become %q", result, snapshot, again)
	}
	if other := m.Apply(3, Command[int]{Client: "a", ID: 1, Op: 1}); other.Status != Reused {
		t.Errorf("%T: another command is %s", result, other.Status)
	}
	return m.Apply(4, c), snapshot
}

// outcome is a machine whose result for 1 has the same JSON as that for 0.
type outcome struct{ nothing }

func (outcome) Apply(n int) mixed { return mixed{hidden: n == 1} }
func (outcome) Query(int) mixed   { return mixed{} }

func TestOnlyTheAlteredResultIsForgotten(t *testing.T) {
	m, _ := New(outcome{}, nil, Limits{})
	commands := []Command[int]{{Client: "a", Op: 0}, {Client: "b", Op: 1}}
	m.Apply(1, commands[0])
	m.Apply(2, commands[1])
	if err := m.Restore(m.Snapshot()); err != nil {
		t.Fatal(err)
	}
	for i, want := range []Status{Executed, Forgotten} {
		if got := m.Apply(3, commands[i]).Status; got != want {
			t.Errorf("%+v is %s", commands[i], got)
		}
	}
}

func TestLostResultOfFormat2IsForgotten(t *testing.T) {
	m, _ := New(constant[mixed]{result: mixed{Err: errors.ErrUnsupported}}, nil, Limits{})
	c := Command[int]{Client: "a"}
	m.Apply(1, c.Format2())
	if err := m.Restore(m.Snapshot()); err != nil || m.Apply(2, c).Status != Forgotten {
		t.Errorf("the retry gets %+v after %v", m.Apply(2, c), err)
	}
}

// measured is a Sizer that panics if it is zero.
type measured struct {
	Bytes *int
	Ratio float64
}

func (m measured) Size() int { return *m.Bytes }

// Otherwise a restored replica would evict other answers than the rest.
func TestLostResultKeepsItsSize(t *testing.T) {
	four := 4
	keepsSize(t, bill{Text: "four", Err: errors.ErrUnsupported})
	keepsSize(t, bill{Value: receipt{four}})
	keepsSize(t, measured{&four, math.NaN()})
}

func keepsSize[R comparable](t *testing.T, ofSize4 R) {
	t.Helper()
	running, _ := New(constant[R]{result: ofSize4}, nil, Limits{ResultBytes: 7})
	restored, _ := New(constant[R]{result: ofSize4}, nil, Limits{ResultBytes: 7})
	running.Apply(1, Command[int]{ID: 1})
	if err := restored.Restore(running.Snapshot()); err != nil {
		t.Fatal(err)
	}
	running.Apply(2, Command[int]{ID: 2})
	restored.Apply(2, Command[int]{ID: 2})
	if restored.Len() != 1 || !bytes.Equal(running.Snapshot(), restored.Snapshot()) {
		t.Errorf("%T: the replicas have %d and %d answers", ofSize4, running.Len(), restored.Len())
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
