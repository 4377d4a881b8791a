package session

import (
	"runtime"
	"testing"
	"weak"

	"maelraft/raft"
)

func TestEvictedAnswerIsGarbage(t *testing.T) {
	m, _ := newMachine(t, Limits{Answers: 2})
	m.recent = make([]*answer[string], 0, 10) // so that append keeps the array
	apply := func(i int) { m.Apply(raft.Index(i), command("c1", uint64(i), raft.Index(i), "op")) }
	apply(1)
	first := weak.Make(m.recent[0])
	apply(2)
	apply(3)
	runtime.GC()
	if first.Value() != nil || m.Len() != 2 {
		t.Errorf("the first answer is still in memory, beside %d others", m.Len())
	}
}
