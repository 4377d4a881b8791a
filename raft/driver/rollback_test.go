package driver_test

import (
	"context"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/raft"
	"maelraft/raft/core"
	"maelraft/raft/driver"
)

// Two starts from the same storage and with the same seed get the same messages, as they can from a
// network that repeats old ones. The second must not take the first one's entry for its own.
func TestResultBelongsToItsCommandWhateverTheSeed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var entries []raft.Entry // the leader's log, which has only the first start's command
		for _, wantResult := range []bool{true, false} {
			sent := make(chan raft.Command, 100)
			node, err := driver.Start(driver.Options[int, int]{
				Settings: raft.Settings{
					ID: "b", Members: []raft.NodeID{"a", "b", "c"}, Start: raft.FirstStart, Seed: 1,
				},
				Machine: &account{}, Storage: &driver.MemoryStorage{},
				Log: slog.New(slog.DiscardHandler),
				Send: func(messages []raft.Message) {
					for _, m := range messages {
						if request, ok := m.Body.(raft.ProposeRequest); ok {
							sent <- request.Commands[0]
						}
					}
				},
			})
			if err != nil {
				t.Fatal(err)
			}
			fromLeader := func(request core.AppendRequest) {
				node.Receive(raft.Message{Message: core.Message{From: "a", To: "b", Term: 1, Body: request}})
			}
			fromLeader(core.AppendRequest{})
			go func() {
				if command := <-sent; entries == nil {
					id := core.RequestID{Node: "b", Seq: command.Seq}
					entries = []raft.Entry{{Index: 1, Term: 1, Request: id, Command: command.Command}}
				}
				fromLeader(core.AppendRequest{Entries: entries, Commit: 1})
			}()
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			if _, err := node.Apply(ctx, 5); (err == nil) != wantResult {
				t.Errorf("got the error %v, want a result: %t", err, wantResult)
			}
			cancel()
			node.Stop()
		}
	})
}
