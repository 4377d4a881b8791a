package session

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"maelraft/internal/testkit/testseed"
	"maelraft/raft"
)

// model never evicts, and decides which results the bounded machine may return.
type model struct {
	limits     Limits
	executions map[string][]execution // by client
}

// execution is one time that a command was executed.
type execution struct {
	index   raft.Index
	command Command[string]
	answer  string
}

// find returns the latest execution under the command's id.
func (m *model) find(c Command[string]) (execution, bool) {
	es := m.executions[c.Client]
	for _, e := range slices.Backward(es) {
		if e.command.ID == c.ID {
			return e, true
		}
	}
	return execution{}, false
}

// forgotten reports whether the answer at an index may have been evicted: at least Limits.Answers
// commands were executed after it.
func (m *model) forgotten(from raft.Index) bool {
	later := 0
	for _, es := range m.executions {
		for _, e := range es {
			if e.index > from {
				later++
			}
		}
	}
	return later >= m.limits.Answers
}

// check verifies one result, and records an execution.
func (m *model) check(t *rapid.T, index raft.Index, c Command[string], got Result[string], executed bool) {
	earlier, before := m.find(c)
	if !executed {
		m.checkRefusal(t, c, got, earlier, before)
		return
	}
	switch {
	case got.Status != Executed:
		t.Fatalf("index %d: %+v executed, but answered %s", index, c, got.Status)
	case before && earlier.index > c.Seen:
		t.Fatalf("index %d: %+v executed again: this very copy may have been in the log at index %d", index, c, earlier.index)
	case before && !m.forgotten(earlier.index):
		t.Fatalf("index %d: %+v executed again, and its answer at index %d cannot be forgotten", index, c, earlier.index)
	}
	m.executions[c.Client] = append(m.executions[c.Client], execution{index, c, got.Result})
}

// checkRefusal is check for a command that was not executed now. If before, then earlier is the
// last execution under its id.
func (m *model) checkRefusal(t *rapid.T, c Command[string], got Result[string], earlier execution, before bool) {
	switch got.Status {
	case Executed:
		if !before || earlier.answer != got.Result || earlier.command.Op != c.Op {
			t.Fatalf("%+v got %q, which is another command's answer", c, got.Result)
		}
	case Reused:
		if !before || earlier.command.Op == c.Op || got.Result != "" {
			t.Fatalf("%+v is the only command under its id: %+v", c, got)
		}
	case Forgotten:
		if !m.forgotten(c.Seen+1) || got.Result != "" {
			t.Fatalf("%+v cannot have been forgotten: %+v, %v", c, got, m.executions)
		}
	default:
		t.Fatalf("%+v: %+v", c, got)
	}
}

// next draws the next log entry: a new request, a retransmission by the cluster, a retry by the
// client, or a reused ID. applied is the highest index that any node may have applied.
func next(t *rapid.T, earlier []Command[string], applied raft.Index) Command[string] {
	seen := raft.Index(rapid.Uint64Range(0, uint64(applied)).Draw(t, "seen"))
	if rapid.Bool().Draw(t, "up to date") {
		seen = applied
	}
	kind := rapid.SampledFrom([]string{"new", "new", "new", "copy", "copy", "resent", "reused"}).Draw(t, "kind")
	if kind == "new" || len(earlier) == 0 {
		return Command[string]{
			Client: rapid.SampledFrom([]string{"a", "b", "c", "d"}).Draw(t, "client"),
			// Growing ids with some disorder, now and then the same one again.
			ID:   uint64(len(earlier)) + rapid.Uint64Range(0, 4).Draw(t, "id"),
			Seen: seen,
			Op:   fmt.Sprint("op", len(earlier)),
		}
	}
	c := rapid.SampledFrom(earlier).Draw(t, "earlier")
	switch kind {
	case "resent":
		c.Seen = seen
	case "reused":
		c.Op += "'"
	}
	return c
}

// TestAgainstUnboundedModel: a command is executed twice only where doc.go allows it, never gets
// another request's answer, and is Forgotten only after an eviction. Only executions change the
// state, and replicas agree, including restored ones.
func TestAgainstUnboundedModel(t *testing.T) {
	statuses := map[Status]int{}
	testseed.Check(t, func(t *rapid.T) {
		limits := Limits{Answers: rapid.IntRange(1, 12).Draw(t, "answers")}
		inner := &recorder{}
		m, err := New(inner, digest, limits)
		replica, replicaErr := New(&recorder{}, digest, limits)
		if err := errors.Join(err, replicaErr); err != nil {
			t.Fatal(err)
		}
		model := model{limits, map[string][]execution{}}
		var earlier []Command[string]
		index := raft.Index(0)
		var captures []captured
		for range rapid.IntRange(1, 40).Draw(t, "entries") {
			c := next(t, earlier, index)
			earlier = append(earlier, c)
			index += raft.Index(rapid.IntRange(1, 2).Draw(t, "gap")) // no-ops leave gaps
			before, executions := m.Snapshot(), len(inner.executed)

			got := m.Apply(index, c)
			statuses[got.Status]++
			executed := len(inner.executed) > executions
			model.check(t, index, c, got, executed)
			if changed := !bytes.Equal(before, m.Snapshot()); changed != executed {
				t.Fatalf("index %d: %+v: state changed: %v, executed: %v", index, c, changed, executed)
			}
			if other := replica.Apply(index, c); other != got || !bytes.Equal(replica.Snapshot(), m.Snapshot()) {
				t.Fatalf("index %d: %+v: %+v here, %+v on another replica", index, c, got, other)
			}
			if rapid.IntRange(0, 9).Draw(t, "restart") == 0 {
				replica = restored(t, m, inner)
			}
			if rapid.IntRange(0, 4).Draw(t, "capture") == 0 {
				captures = append(captures, captured{index, m.Snapshot(), m.Capture()})
			}
		}
		for _, c := range captures {
			if got := c.write([]byte("x")); string(got) != "x"+string(c.want) {
				t.Fatalf("captured at %d, written at %d: %q, want %q", c.at, index, got, c.want)
			}
		}
	})
	for _, status := range []Status{Executed, Forgotten, Reused} {
		if statuses[status] == 0 {
			t.Errorf("no command was ever %s", status)
		}
	}
}

// captured is a capture of a machine at an index, to be serialized later.
type captured struct {
	at    raft.Index
	want  []byte
	write func([]byte) []byte
}

// restored returns a machine restored from a snapshot of m, and checks that its snapshot is equal.
func restored(t *rapid.T, m *Machine[string, string], original *recorder) *Machine[string, string] {
	inner := &recorder{}
	r, err := New(inner, digest, m.limits)
	if err := errors.Join(err, r.Restore(m.Snapshot())); err != nil {
		t.Fatal(err)
	}
	if !bytes.Equal(r.Snapshot(), m.Snapshot()) || !slices.Equal(inner.executed, original.executed) {
		t.Fatalf("restored %s, want %s", r.Snapshot(), m.Snapshot())
	}
	return r
}
