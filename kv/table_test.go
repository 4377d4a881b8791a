package kv

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"runtime"
	"slices"
	"strings"
	"testing"
	"testing/iotest"
)

// The table agrees with a map while it grows to three levels and shrinks to nothing, and no capture
// changes meanwhile.
func TestTableAgainstMap(t *testing.T) {
	values := []Value{
		parse(t, "0"), parse(t, "1.50"), parse(t, `{"b":1,"a":2}`),
		parse(t, `"`+strings.Repeat("x", maxPacked-2)+`"`),
		parse(t, `"`+strings.Repeat("y", maxPacked)+`\/"`),
	}
	const keys, steps = 2000, 12_000
	name := func(i int) string { return fmt.Sprint(i, strings.Repeat("k", i%7*100)) }
	random, tree, model := rand.New(rand.NewPCG(1, 2)), newTable(), map[string]Value{}
	captures := map[*table]map[string]Value{}
	for step := range steps + keys {
		key, v := name(random.IntN(keys)), values[random.IntN(len(values))]
		if step >= steps {
			key = name(step - steps)
		}
		if got := tree.get(key); got != model[key] {
			t.Fatalf("step %d: got %v, want %v", step, got, model[key])
		}
		if model[key] = v; random.IntN(steps) < step {
			v = Value{}
			delete(model, key)
		}
		tree.set(key, v)
		if step%1000 == 0 {
			captures[tree.capture()] = maps.Clone(model)
		}
	}
	captures[tree] = model
	for captured, want := range captures {
		var order []string
		for key := range captured.all {
			order = append(order, key)
		}
		got := maps.Collect(captured.all)
		if !maps.Equal(got, want) || captured.len != len(want) || !slices.IsSorted(order) {
			t.Errorf("a capture has %d keys, counts %d, want %d", len(got), captured.len, len(want))
		}
	}
}

func TestReadValuesDoNotChangeWithTheStore(t *testing.T) {
	s := New()
	s.Apply(command(t, `{"op":"write","key":1,"value":"old"}`))
	read, all := s.Query(command(t, `{"op":"read","key":1}`)), maps.Collect(s.All())
	s.Apply(command(t, `{"op":"write","key":1,"value":"new"}`))
	if old := parse(t, `"old"`); read.Value != old || all["1"] != old {
		t.Errorf("got %v and %v", read.Value, all)
	}
}

// filled returns a store with keys of 28 bytes and values of 100.
func filled(t testing.TB, keys int) *Store {
	s, value := New(), parse(t, fmt.Sprintf(`"%0100d"`, 0))
	for i := range keys {
		s.Apply(Command{Op: Write, Key: parse(t, fmt.Sprintf(`"%028d"`, uint32(i)*2654435761)), Value: value})
	}
	return s
}

func TestStoreIsCompactAndStreamsWithoutACopy(t *testing.T) {
	const keys = 20_000
	var empty, full, written runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&empty)
	s := filled(t, keys)
	runtime.GC()
	runtime.ReadMemStats(&full)
	if err := s.CaptureStream()(io.Discard); err != nil {
		t.Fatal(err)
	}
	runtime.ReadMemStats(&written)
	if perKey := (int64(full.HeapAlloc) - int64(empty.HeapAlloc)) / keys; perKey > 190 {
		t.Errorf("%d bytes per key", perKey)
	}
	if took := written.TotalAlloc - full.TotalAlloc; took > 10*bufferBytes {
		t.Errorf("writing the snapshot allocated %d bytes", took)
	}
}

func TestStreamedSnapshot(t *testing.T) {
	s := filled(t, 2000)
	s.Apply(command(t, `{"op":"write","key":["],\\\"",{"a":[]}],"value":"`+strings.Repeat("[", 600)+`"}`))
	want, write := s.Snapshot(), s.CaptureStream()
	s.Apply(command(t, `{"op":"write","key":1,"value":2}`))
	var got bytes.Buffer
	if err := write(&got); err != nil || !bytes.Equal(got.Bytes(), want) {
		t.Fatalf("wrote %d bytes, want %d: %v", got.Len(), len(want), err)
	}
	broken, hash := errors.New("broken"), s.Hash()
	for _, n := range []int{0, 1, len(want) / 2, len(want)} {
		err := s.RestoreStream(io.MultiReader(bytes.NewReader(want[:n]), iotest.ErrReader(broken)))
		if !errors.Is(err, broken) || s.Hash() != hash {
			t.Errorf("a stream that breaks after %d bytes: %v", n, err)
		}
	}
	if err := s.RestoreStream(iotest.HalfReader(&got)); err != nil || !bytes.Equal(s.Snapshot(), want) {
		t.Fatalf("restored %d keys: %v", s.Len(), err)
	}
	for key, value := range s.All() {
		if read := s.Query(Command{Op: Read, Key: parse(t, key)}); read.Value != value {
			t.Fatalf("%s: got %v", key, read)
		}
	}
}

func TestSetLimit(t *testing.T) {
	s := New()
	for _, step := range []struct {
		command  string
		want     Status
		snapshot string
	}{
		{`{"op":"set_limit"}`, Invalid, `[]`},
		{`{"op":"set_limit","value":0}`, Invalid, `[]`},
		{`{"op":"set_limit","value":1.0}`, Invalid, `[]`},
		{`{"op":"set_limit","value":34359738369}`, Invalid, `[]`},
		{`{"op":"set_limit","value":200}`, OK, `[200]`},
		{`{"op":"write","key":1,"value":1}`, OK, `[200,[1,1]]`},
		{`{"op":"write","key":2,"value":2}`, Full, `[200,[1,1]]`},
		{`{"op":"set_limit","value":34359738368}`, OK, `[34359738368,[1,1]]`},
		{`{"op":"write","key":2,"value":2}`, OK, `[34359738368,[1,1],[2,2]]`},
		{`{"op":"set_limit","value":1}`, OK, `[1,[1,1],[2,2]]`},
		{`{"op":"write","key":2,"value":3}`, OK, `[1,[1,1],[2,3]]`},
		{`{"op":"set_limit","value":671088640}`, OK, `[[1,1],[2,3]]`},
	} {
		got := s.Apply(command(t, step.command))
		snapshot := s.Snapshot()
		if got.Status != step.want || string(snapshot) != step.snapshot {
			t.Errorf("%s: %s and %s, want %s and %s", step.command, got.Status, snapshot, step.want, step.snapshot)
		}
		s = New()
		if err := s.Restore(snapshot); err != nil {
			t.Fatal(err)
		}
	}
}
