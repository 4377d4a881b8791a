package jsonstate_test

import (
	"encoding/json"
	"log/slog"
	"math"
	"math/big"
	"reflect"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"maelraft/internal/base/jsonstate"
)

type (
	writeOnly  int
	readOnly   int
	upper      string
	claimsZero struct{ N int }
	onlyTime   struct{ time.Time }
	stamped    struct {
		time.Time
		N int
	}
	// Base is embedded in machines.
	Base    struct{ N int }
	base    struct{ Items map[string]int }
	node    struct{ Next *node }
	counted struct{ Hits atomic.Int64 }

	ownText       struct{ s string }
	ownJSON       struct{ n int }
	lockedOwnJSON struct {
		mu sync.Mutex
		N  int
	}
)

func (writeOnly) MarshalText() ([]byte, error) { return []byte("text"), nil }
func (*readOnly) UnmarshalText([]byte) error   { return nil }
func (u upper) MarshalText() ([]byte, error)   { return []byte(strings.ToUpper(string(u))), nil }
func (claimsZero) IsZero() bool                { return true }

func (u *upper) UnmarshalText(text []byte) error {
	*u = upper(strings.ToLower(string(text)))
	return nil
}

func (o ownText) MarshalJSON() ([]byte, error)  { return json.Marshal(o.s) }
func (o *ownText) UnmarshalJSON(b []byte) error { return json.Unmarshal(b, &o.s) }

func (o *ownJSON) MarshalJSON() ([]byte, error) { return json.Marshal(o.n) }
func (o *ownJSON) UnmarshalJSON(b []byte) error { return json.Unmarshal(b, &o.n) }

func (o *lockedOwnJSON) MarshalJSON() ([]byte, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	return json.Marshal(o.N)
}

func (o *lockedOwnJSON) UnmarshalJSON(b []byte) error { return json.Unmarshal(b, &o.N) }

func stateOf(t *testing.T, machine any) *jsonstate.State {
	t.Helper()
	state, err := jsonstate.Of(machine)
	if err != nil {
		t.Fatal(err)
	}
	return state
}

func TestRefusalNamesTheField(t *testing.T) {
	type order struct{ Price, total int }
	for want, machine := range map[string]any{
		"field Orders.total is not exported; export it": &struct{ Orders map[int][]*order }{},
		"field Last.total is not exported":              &struct{ Last order }{order{1, 2}},
		"field V has an interface":                      &struct{ V []any }{},
		"field M has keys of the type float64":          &struct{ M map[float64]int }{},
		"field M has the type big.Int in a map":         &struct{ M map[int]big.Int }{},
		"field Base.N belongs to an embedded pointer":   &struct{ *Base }{},
		"field Base.N has the JSON name of another": &struct {
			Base
			N int
		}{},
		`field Cache has the tag json:"-"`: &struct {
			Cache map[int]int `json:"-"`
		}{},
		"field M has the option omitempty": &struct {
			M map[int]int `json:",omitempty"`
		}{},
		"field Shards.mu is a mutex": &struct{ Shards [4]struct{ mu sync.Mutex } }{},
		"field Notify is a mutex":    &struct{ Notify func() }{},
		"field b is a second mutex": &struct {
			a, b sync.Mutex
			N    int
		}{},
		"field M is set at the start": &struct {
			M map[int]int `json:",omitzero"`
		}{map[int]int{}},
		"no field with data":                        &struct{ in, out chan int }{},
		"field Hits has a type with private fields": &counted{},
		"only one direction":                        new(writeOnly),
		"those of an embedded field":                &stamped{},
		"would clear the field mu":                  &lockedOwnJSON{},
		"pass a pointer":                            Base{},
		"it is nil; pass an empty mach":             (*Base)(nil),
	} {
		if _, err := jsonstate.Of(machine); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestValueThatJSONCannotCarryFailsTheSnapshot(t *testing.T) {
	type machine struct {
		Ring        *node
		Stock, Same map[string]int
		Lines       []int
		Line        *int
		List        *[]int
		Rate        float64
		Name        string
		Own         ownText
		Times       map[time.Time]int
	}
	for want, change := range map[string]func(*machine){
		"Same and Stock refer to the":           func(m *machine) { m.Same = m.Stock },
		"Line and Lines refer to the":           func(m *machine) { m.Line = &m.Lines[1] },
		"List points to nil":                    func(m *machine) { m.List = new([]int) },
		`"/Rate": json: unsupported value: NaN`: func(m *machine) { m.Rate = math.NaN() },
		`"/Name"`:                               func(m *machine) { m.Name = "\xff" },
		"not UTF-8":                             func(m *machine) { m.Own.s = "\xff" },
		"refer to the same memory": func(m *machine) {
			m.Ring = &node{}
			m.Ring.Next = m.Ring
		},
		"duplicate": func(m *machine) {
			now := time.Now()
			m.Times = map[time.Time]int{now: 1, now.Round(0): 2}
		},
		"nested too deeply": func(m *machine) {
			for range 100_000 {
				m.Ring = &node{m.Ring}
			}
		},
	} {
		m := &machine{Stock: map[string]int{}, Lines: []int{1, 2}}
		state := stateOf(t, m)
		change(m)
		if _, err := state.Snapshot(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestRestore(t *testing.T) {
	type versioned struct {
		base
		Next   int
		Limit  int `json:",omitempty"`
		Totals struct{ Sold, Max int }
	}
	initial := func() *versioned {
		v := &versioned{base: base{map[string]int{"gift": 1}}, Next: 1, Limit: 10}
		v.Totals.Max = 9
		return v
	}
	const untouched = `{"Items":{"gift":2},"Next":50,"Limit":10,"Totals":{"Sold":0,"Max":9}}`
	const withoutNew = `{"Items":null,"Next":2,"Totals":{"Sold":0,"Max":9}}`
	for snapshot, want := range map[string]string{
		// Nothing merges, and an omitted field is zero.
		`{"Items":{"a":1},"Next":0,"Totals":{"Sold":1,"Max":0}}`: "",
		// An older version lacks fields, which get their initial values.
		`{"totals":{"Sold":3}}`: `{"Items":{"gift":1},"Next":1,"Totals":{"Sold":3,"Max":9}}`,
		// A newer version has further fields.
		`{"Items":null,"Next":2,"Totals":{},"New":{}}`: withoutNew,
		`{"Items":null,"Next":2,"Totals":{},"New":1}`:  untouched,
		`{"Next":2,"Items":[]}`:                        untouched,
		`{"Next":2} {}`:                                untouched,
		``:                                             untouched,
	} {
		m := initial()
		state := stateOf(t, m)
		m.Items["gift"], m.Next = 2, 50
		err := state.Restore([]byte(snapshot))
		if want == "" {
			want = snapshot
		}
		if got, _ := json.Marshal(m); string(got) != want || (err != nil) != (want == untouched) {
			t.Errorf("%s gives %s and %v, want %s", snapshot, got, err, want)
		}
	}
}

func TestMachineThatIsNoPlainStruct(t *testing.T) {
	for _, c := range []struct {
		machine, want any
		snapshot      string
	}{
		{map[string]int{"old": 1}, map[string]int{"new": 2}, `{"new":2}`},
		{&[]int{1}, new([]int), `null`},
		{new(1), new(2), `2`},
		{&ownJSON{1}, &ownJSON{2}, `2`},
		{struct{}{}, struct{}{}, `{}`},
	} {
		state := stateOf(t, c.machine)
		err := state.Restore([]byte(c.snapshot))
		text, _ := state.Snapshot()
		if err != nil || !reflect.DeepEqual(c.machine, c.want) || string(text) != c.snapshot {
			t.Errorf("got %v with the snapshot %s, want %v: %v", c.machine, text, c.want, err)
		}
	}
}

func TestToolsStayAndTheMutexIsHeld(t *testing.T) {
	type machine struct {
		sync.RWMutex
		log     *slog.Logger
		changed chan int
		Notify  func() `json:"-"`
		A, B    int
	}
	m := &machine{log: slog.Default(), changed: make(chan int), Notify: func() {}}
	state := stateOf(t, m)
	var reader sync.WaitGroup
	reader.Go(func() { // the race detector also finds a restore without the mutex
		for range 1000 {
			m.RLock()
			if m.A != m.B {
				t.Errorf("a reader sees %d and %d", m.A, m.B)
			}
			m.RUnlock()
		}
	})
	for _, snapshot := range []string{`{"A":1,"B":1}`, `{"A":2,"B":2}`} {
		if err := state.Restore([]byte(snapshot)); err != nil {
			t.Error(err)
		}
	}
	reader.Wait()
	if m.log == nil || m.changed == nil || m.Notify == nil || m.A != 2 {
		t.Errorf("the machine is %+v", m)
	}
}

func FuzzRestore(f *testing.F) {
	f.Add([]byte(`{"Items":{"a":1},"Ring":{"Next":{}},"other":[]}`))
	f.Fuzz(func(t *testing.T, text []byte) {
		m := &struct {
			base
			Ring *node
		}{Ring: &node{}}
		state := stateOf(t, m)
		before, _ := state.Snapshot()
		err := state.Restore(text)
		after, snapshotErr := state.Snapshot()
		if snapshotErr != nil || err != nil && string(after) != string(before) {
			t.Errorf("after %v, the snapshot is %s: %v", err, after, snapshotErr)
		}
	})
}
