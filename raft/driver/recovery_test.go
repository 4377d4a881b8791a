package driver_test

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"maelraft/raft"
	"maelraft/raft/core"
	"maelraft/raft/driver"
)

func TestErrorNamesTheAwaitedNodes(t *testing.T) {
	three := raft.Settings{ID: "a", Members: []raft.NodeID{"a", "b", "c"}}
	apply := func(t *testing.T, d *driver.Driver[int, int]) error {
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		_, err := d.Apply(ctx, 1)
		return err
	}
	wantEnd := func(t *testing.T, err error, want string) {
		t.Helper()
		if !errors.As(err, new(*driver.RecoveryError)) || !strings.HasSuffix(err.Error(), want) {
			t.Errorf("got %v, want a RecoveryError that ends with %q", err, want)
		}
	}
	inBubble(t, "with a context", func(t *testing.T) {
		d := start(t, options{Settings: three})
		err := apply(t, d)
		wantEnd(t, err, "waits for b, c to answer")
		if !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("%v has lost its cause", err)
		}
	})
	inBubble(t, "with a callback", func(t *testing.T) {
		d, done := start(t, options{Settings: three}), make(chan error, 1)
		d.Propose(1, time.Second, func(_ int, err error) { done <- err })
		wantEnd(t, <-done, "waits for b, c to answer")
	})
	inBubble(t, "for a leader", func(t *testing.T) {
		settings, storage := three, &disk{}
		settings.Start = raft.Restart
		vote := raft.HardState{Term: 1, VotedFor: "(recovering to 0)"}
		if err := errors.Join(storage.Write(raft.Update{HardState: &vote}), storage.Sync()); err != nil {
			t.Fatal(err)
		}
		d := start(t, options{Settings: settings, Storage: storage})
		wantEnd(t, apply(t, d), "waits for a leader, which only a majority with data can elect")

		time.AfterFunc(990*time.Millisecond, func() { d.Receive(fromPeer(core.AppendRequest{})) })
		if err := apply(t, d); errors.As(err, new(*driver.RecoveryError)) {
			t.Errorf("with a leader: %v", err)
		}
	})
	inBubble(t, "before the first election", func(t *testing.T) {
		storage := &disk{}
		founded := raft.Update{HardState: &raft.HardState{Term: 1}}
		if err := errors.Join(storage.Write(founded), storage.Sync()); err != nil {
			t.Fatal(err)
		}
		wantEnd(t, apply(t, start(t, options{Settings: three, Storage: storage})), "b, c to answer")
	})
	inBubble(t, "after a first start", func(t *testing.T) {
		settings := three
		settings.Start = raft.FirstStart
		err := apply(t, start(t, options{Settings: settings}))
		if errors.As(err, new(*driver.RecoveryError)) {
			t.Error(err)
		}
	})
	inBubble(t, "for another cause", func(t *testing.T) {
		settings := three
		settings.ID = "d"
		if err := apply(t, start(t, options{Settings: settings})); err != raft.ErrNotServing {
			t.Errorf("at a non-member: %v", err)
		}
		d := start(t, options{Settings: three})
		d.Stop()
		if err := apply(t, d); errors.As(err, new(*driver.RecoveryError)) {
			t.Errorf("after Stop: %v", err)
		}
	})
}
