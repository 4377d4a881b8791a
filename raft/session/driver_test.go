package session_test

import (
	"errors"
	"io"
	"log/slog"
	"testing"

	"maelraft/raft"
	"maelraft/raft/driver"
	"maelraft/raft/session"
)

type (
	sessionNode = driver.Driver[session.Command[int], session.Result[int]]
	options     = driver.Options[session.Command[int], session.Result[int]]
)

// start runs a machine inside sessions, in a cluster of one node.
func start(t *testing.T, inner session.Inner[int, int], o options) *sessionNode {
	t.Helper()
	o.Machine, _ = session.New(inner, nil, session.Limits{Answers: 8})
	o.Settings.ID, o.Settings.Members = "a", []raft.NodeID{"a"}
	o.Log = slog.New(slog.DiscardHandler)
	node, err := driver.Start(o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(node.Stop)
	return node
}

func TestCommandWithoutAClientIsRefused(t *testing.T) {
	node := start(t, &counter{}, options{})
	for id := range uint64(2) {
		_, err := node.Apply(t.Context(), session.Command[int]{ID: id, Op: 1})
		if !errors.Is(err, session.ErrNoClient) || errors.Is(err, raft.ErrUnknown) {
			t.Errorf("the command with the ID %d gets %v", id, err)
		}
	}
	if got, err := node.Read(t.Context(), session.Command[int]{}); err != nil || got.Result != 0 {
		t.Errorf("a read gets %v, %v", got, err)
	}
}

// A program gives each request a client name and an ID, and nothing else.
func TestDriverSetsSeen(t *testing.T) {
	node := start(t, &counter{}, options{})
	want := func(id uint64, want session.Result[int]) {
		t.Helper()
		got, err := node.Apply(t.Context(), session.Command[int]{Client: "alice", ID: id, Op: 1})
		if err != nil || got != want {
			t.Fatalf("request %d: got %v, %v, want %v", id, got, err, want)
		}
	}
	for id := range 50 {
		want(uint64(id), session.Result[int]{Status: session.Executed, Result: id + 1})
	}
	want(49, session.Result[int]{Status: session.Executed, Result: 50})
	want(0, session.Result[int]{Status: session.Forgotten})
}

func TestCommandThatDoesNotDecodeIsRefusedForThat(t *testing.T) {
	type command = session.Command[int]
	node := start(t, &counter{}, options{Codec: driver.Codec[command]{
		Encode: func(command) ([]byte, error) { return []byte("{}"), nil },
		Decode: func([]byte) (command, error) { return command{Client: "c"}, io.EOF },
	}})
	_, err := node.Apply(t.Context(), command{Client: "c"})
	if !errors.Is(err, driver.ErrUnreadable) || errors.Is(err, raft.ErrUnknown) {
		t.Errorf("got %v", err)
	}
}
