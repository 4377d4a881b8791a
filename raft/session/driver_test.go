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

func startCounter(t *testing.T) *driver.Driver[session.Command[int], session.Result[int]] {
	t.Helper()
	machine, _ := session.New(&counter{}, nil, session.Limits{Answers: 8})
	node, err := driver.Start(driver.Options[session.Command[int], session.Result[int]]{
		Settings: raft.Settings{ID: "a", Members: []raft.NodeID{"a"}},
		Machine:  machine, Storage: &driver.MemoryStorage{}, Log: slog.New(slog.DiscardHandler),
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { node.Stop() })
	return node
}

func TestCommandWithoutAClientIsRefused(t *testing.T) {
	node := startCounter(t)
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
	node := startCounter(t)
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
	machine, _ := session.New(&counter{}, nil, session.Limits{})
	node, err := driver.Start(driver.Options[command, session.Result[int]]{
		Settings: raft.Settings{ID: "a", Members: []raft.NodeID{"a"}},
		Machine:  machine, Log: slog.New(slog.DiscardHandler),
		Codec: driver.Codec[command]{
			Encode: func(command) ([]byte, error) { return []byte("{}"), nil },
			Decode: func([]byte) (command, error) { return command{Client: "c"}, io.EOF },
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	defer node.Stop()
	_, err = node.Apply(t.Context(), command{Client: "c"})
	if !errors.Is(err, driver.ErrUnreadable) || errors.Is(err, raft.ErrUnknown) {
		t.Errorf("got %v", err)
	}
}
