package node

import (
	"testing"

	"maelraft/kv"
	"maelraft/maelstrom/service"
)

// resultPaths are the ways in which a node may store the results of kv.
var resultPaths = []struct {
	name      string
	shortcuts Shortcuts
}{
	{"plain", Shortcuts{}},
	{"exact", Shortcuts{ExactResults: true}},
	{"usual", Shortcuts{
		UsualResults: []any{kv.Result{Status: kv.OK}, kv.Result{Status: kv.Mismatch}},
	}},
}

func resultsWith(shortcuts Shortcuts) *results {
	return newResults(typeOf[kv.Result](), true, shortcuts)
}

// The stored forms are part of snapshots, so they must be the same in every release.
func TestShortcutsChangeNoResult(t *testing.T) {
	value, err := kv.ParseValue([]byte(`{"a":1.50}`))
	if err != nil {
		t.Fatal(err)
	}
	plain := resultsWith(Shortcuts{})
	for _, path := range resultPaths {
		r := resultsWith(path.shortcuts)
		for _, result := range []kv.Result{
			{Status: kv.OK},
			{Status: kv.Mismatch},
			{Status: kv.Full},
			{Status: kv.OK, Value: value},
		} {
			stored := r.store(result)
			if want := plain.store(result); stored != want {
				t.Errorf("%s: %+v is stored as %s, want %s", path.name, result, stored, want)
			}
			if got, err := r.load(stored); err != nil || got != result {
				t.Errorf("%s: %s is loaded as %+v, %v", path.name, stored, got, err)
			}
		}
		if got, err := r.load(skipped); err == nil {
			t.Errorf("%s: a skipped command has the result %+v", path.name, got)
		}
	}
}

// Comparing them would panic in Apply, at every node.
func TestUsualResultsMustBeComparable(t *testing.T) {
	s := service.Service[int, []int]{
		Name: "lists", Ops: map[string]service.Kind{"add": service.Write},
		New: func() service.Machine[int, []int] { return stateless[int, []int]{} },
	}
	if _, err := NewServiceWith(s, Shortcuts{}); err != nil {
		t.Fatal(err)
	}
	if _, err := NewServiceWith(s, Shortcuts{UsualResults: []any{[]int{}}}); err == nil {
		t.Error("a slice is accepted as a usual result")
	}
}

// BenchmarkResults stores a result at three nodes, and loads it at one.
func BenchmarkResults(b *testing.B) {
	for _, path := range resultPaths {
		b.Run(path.name, func(b *testing.B) {
			r := resultsWith(path.shortcuts)
			for b.Loop() {
				var stored storedResult
				for range 3 {
					stored = r.store(kv.Result{Status: kv.Mismatch})
				}
				if _, err := r.load(stored); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}

// Replicas evict results by their size, so it must not depend on the version of Go.
func TestStoredFormOfBytesThatAreNotUTF8(t *testing.T) {
	if got, want := store("\x80\ufffd"), storedResult(`"\ufffd\ufffd"`); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
