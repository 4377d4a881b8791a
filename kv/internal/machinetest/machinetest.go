// Package machinetest has the values and the checks that the tests of the packages under kv share.
package machinetest

import (
	"bytes"
	"encoding/json"
	"math/rand/v2"
	"strings"
	"testing"

	"maelraft/internal/testkit/machinecheck"
	"maelraft/internal/testkit/short"
	"maelraft/kv"
	"maelraft/kv/internal/state"
	"maelraft/raft/driver"
)

// Machine is a state machine with commands C and results R.
type Machine[C, R any] = machinecheck.Machine[C, R]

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

// Check runs machinecheck on seeded random commands. They go to Query and Apply in turn.
func Check[C, R any, M Machine[C, R]](t *testing.T, empty func() M, draw func(*rand.Rand) C) {
	t.Helper()
	subject := machinecheck.Subject[C, R]{
		New: func() Machine[C, R] { return empty() },
		Decode: func(entry []byte) (c C, err error) {
			err = json.Unmarshal(entry, &c)
			return c, err
		},
	}
	for seed := range short.Runs(uint64(40)) {
		random := rand.New(rand.NewPCG(seed, 0))
		subject.Requests = nil
		for i := range 60 {
			entry, err := json.Marshal(draw(random))
			if err != nil {
				t.Fatal(err)
			}
			subject.Requests = append(subject.Requests, machinecheck.Request{
				Number: i + 1, Text: string(entry), IsRead: i%2 == 0, Entry: entry,
			})
		}
		if err := machinecheck.Check(t, subject); err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
	}
}

// FuzzRestore checks that Restore either accepts exactly a snapshot, or fails and changes nothing.
// It must accept valid and reject each of invalid; they are also the seeds.
func FuzzRestore[M driver.Snapshotter](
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
