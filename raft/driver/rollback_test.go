package driver_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/raft"
	"maelraft/raft/core"
)

// Two starts from the same storage and with the same seed get the same messages, as they can from a
// network that repeats old ones. The second must not take the first one's entry for its own.
func TestResultBelongsToItsCommandWhateverTheSeed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var entries []raft.Entry // the leader's log, which has only the first start's command
		for _, wantResult := range []bool{true, false} {
			sent := make(chan raft.Command, 100)
			settings := following(0, false)
			settings.Seed = 1
			node := start(t, options{Settings: settings, Send: func(messages []raft.Message) {
				for _, request := range bodiesOf[raft.ProposeRequest](messages) {
					sent <- request.Commands[0]
				}
			}})
			node.Receive(fromPeer(core.AppendRequest{}))
			go func() {
				if command := <-sent; entries == nil {
					id := core.RequestID{Node: "a", Seq: command.Seq}
					entries = []raft.Entry{{Index: 1, Term: 1, Request: id, Command: command.Command}}
				}
				node.Receive(fromPeer(core.AppendRequest{Entries: entries, Commit: 1}))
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
