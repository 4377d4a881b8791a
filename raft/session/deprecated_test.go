package session_test

import (
	"testing"

	"maelraft/raft/session"
)

func TestDeprecatedSettleAnswersOnlyRetries(t *testing.T) {
	m, err := session.New(&counter{}, func(n int) uint64 { return uint64(n) }, session.Limits{})
	if err != nil {
		t.Fatal(err)
	}
	command := session.Command[int]{Client: "c1", ID: 1, Op: 7}
	if _, settled := m.Settle(command); settled {
		t.Error("a new command was settled")
	}
	want := m.Apply(1, command)
	if got, settled := m.Settle(command); got != want || !settled {
		t.Errorf("got %v, %v; want %v, true", got, settled, want)
	}
}
