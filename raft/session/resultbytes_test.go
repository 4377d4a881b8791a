package session

import (
	"bytes"
	"testing"

	"maelraft/raft"
)

// sized is a result that counts toward Limits.ResultBytes.
type sized string

func (s sized) Size() int { return len(s) }

// echo is a stateless machine that returns each command as its result.
type echo struct{ nothing }

func (echo) Apply(c string) sized { return sized(c) }
func (echo) Query(c string) sized { return sized(c) }

func TestResultBytesForgetsOldestResults(t *testing.T) {
	newEcho := func(limit int) *Machine[string, sized] {
		return wrap(t, echo{}, digest, Limits{ResultBytes: limit})
	}
	request := func(id int) Command[string] {
		return command("c1", uint64(id), raft.Index(id-1), "ten bytes.")
	}
	for limit, remembered := range map[int]int{0: 6, 30: 3, 29: 2, 9: 0} {
		original, restored := newEcho(limit), newEcho(limit)
		for id := 1; id <= 6; id++ {
			if id == 5 { // a restored machine must count the same bytes
				if err := restored.Restore(original.Snapshot()); err != nil {
					t.Fatal(err)
				}
			}
			restored.Apply(raft.Index(id), request(id))
			if got := original.Apply(raft.Index(id), request(id)); got.Result != "ten bytes." {
				t.Errorf("limit %d, request %d: %+v", limit, id, got)
			}
		}
		if !bytes.Equal(original.Snapshot(), restored.Snapshot()) {
			t.Errorf("limit %d: the restored machine has diverged", limit)
		}
		for id := 1; id <= 6; id++ {
			want := Forgotten
			if id > 6-remembered {
				want = Executed
			}
			if got := original.Apply(raft.Index(10+id), request(id)); got.Status != want {
				t.Errorf("limit %d, retry of request %d: %s, want %s", limit, id, got.Status, want)
			}
		}
	}
	if _, err := New(echo{}, digest, Limits{ResultBytes: -1}); err == nil {
		t.Error("a negative limit was accepted")
	}
}
