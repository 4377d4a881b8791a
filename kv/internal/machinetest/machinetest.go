// Package machinetest checks the contract that a replicated state machine has to keep, for the
// tests of the packages under kv.
package machinetest

import (
	"bytes"
	"math/rand/v2"
	"reflect"
	"strings"
	"testing"

	"maelraft/kv"
	"maelraft/kv/internal/state"
)

// Machine is a state machine with commands C and results R.
type Machine[C, R any] interface {
	Apply(C) R
	Query(C) R
	Snapshot() []byte
	Restore([]byte) error
}

// Value parses a JSON text, and panics if it is not one.
func Value(text string) kv.Value {
	v, err := kv.ParseValue([]byte(text))
	if err != nil {
		panic(err)
	}
	return v
}

// ValueOfSize returns a string value that starts with prefix and counts for size bytes.
func ValueOfSize(prefix string, size int) kv.Value {
	padding := size - state.Size(Value(`"`+prefix+`"`))
	return Value(`"` + prefix + strings.Repeat("x", padding) + `"`)
}

// RandomValue draws from a few values, some of which are equal but spelled differently.
func RandomValue(random *rand.Rand) kv.Value {
	texts := []string{
		`1`, `1.0`, `1.50`, `15e-1`, `9007199254740993`, `null`, `[]`, `"A"`, `"\u0041"`, `"<&>"`,
		"\"\u2028\"", `"\ud800"`, `{"a":1,"b":[2]}`, `{"b":[2],"a":1}`,
	}
	return Value(texts[random.IntN(len(texts))])
}

// RoundTrip applies seeded random commands to one machine, and to another that is restored from a
// snapshot before each command. Both must have the same results and snapshots, and Query must
// change nothing.
func RoundTrip[C, R any, M Machine[C, R]](t *testing.T, empty func() M, draw func(*rand.Rand) C) {
	t.Helper()
	for seed := range uint64(20) {
		random := rand.New(rand.NewPCG(seed, 0))
		original, restored := empty(), empty()
		for step := range 30 {
			snapshot := original.Snapshot()
			restored.Apply(draw(random)) // Restore must replace whatever was there
			if err := restored.Restore(snapshot); err != nil {
				t.Fatalf("seed %d, step %d: Restore(%s): %v", seed, step, snapshot, err)
			}
			clear(snapshot) // Restore must not keep it
			restored.Query(draw(random))

			c := draw(random)
			if got, want := restored.Apply(c), original.Apply(c); !reflect.DeepEqual(got, want) {
				t.Fatalf("seed %d, step %d: Apply(%v) = %v, want %v", seed, step, c, got, want)
			}
			if got, want := restored.Snapshot(), original.Snapshot(); !bytes.Equal(got, want) {
				t.Fatalf("seed %d, step %d: snapshot %s, want %s", seed, step, got, want)
			}
		}
	}
}

// FuzzRestore checks that Restore either accepts exactly a snapshot, or fails and changes nothing.
// It must accept valid and reject each of invalid; they are also the seeds.
func FuzzRestore[M Machine[C, R], C, R any](
	f *testing.F, empty func() M, valid string, invalid ...string,
) {
	f.Helper()
	f.Add([]byte(valid))
	for _, text := range append(invalid, "", "null", valid+" ", valid[:len(valid)-1]+"x") {
		if empty().Restore([]byte(text)) == nil {
			f.Errorf("Restore accepts %q", text)
		}
		f.Add([]byte(text))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		m := empty()
		if err := m.Restore([]byte(valid)); err != nil {
			t.Fatal(err)
		}
		want, err := text, m.Restore(text)
		if err != nil {
			want = []byte(valid)
		}
		if got := m.Snapshot(); !bytes.Equal(got, want) {
			t.Fatalf("after Restore(%q) = %v, the snapshot is %q", text, err, got)
		}
	})
}
