package systemtest

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"testing"

	"maelraft/internal/base/cli"
	"maelraft/internal/testkit/short"
	"maelraft/maelstrom/internal/operator"
	"maelraft/maelstrom/service"
	"maelraft/maelstrom/transport"
	"maelraft/raft"
	"maelraft/raft/wal"
	"maelraft/scripts/rig"
)

// exitCodeOfCompare starts a node for each initial state, and runs status --compare once they
// serve.
func exitCodeOfCompare(t *testing.T, firstItems ...string) int {
	ids := three[:len(firstItems)]
	s := newSite(t, ids...)
	s.node.SnapshotEntries = 0 // a snapshot could replace the state that differs
	// On a busy machine, the site's short timeout replaces the leader during its comparison.
	s.node.MinElectionTimeout = 3000
	for i, id := range ids {
		queue := queueService()
		queue.New = func() service.Machine[queueCommand, queueResult] {
			return &userQueue{Items: []json.RawMessage{[]byte(firstItems[i])}}
		}
		s.run = serverOf(queue)
		s.start(id)
	}
	for _, id := range ids {
		node := s.await(id, func(status transport.Status) bool {
			for _, link := range status.Links {
				if !link.Receives {
					return false
				}
			}
			return status.Up
		})
		node.Ask(t.Context(), []byte(`{"type":"push","item":1}`))
		_ = node.Close()
	}
	exit := &cli.ExitError{}
	err := operator.StatusCommand{Addresses: s.peers[:1], Compare: true}.Run()
	if err != nil && !errors.As(err, &exit) {
		t.Fatal(err)
	}
	return exit.Code
}

func TestExitCodeOfStatusCompare(t *testing.T) {
	t.Parallel()
	for want, firstItems := range [][]string{{"0", "0", "0"}, {"0", "0", "7"}, {"0"}} {
		t.Run(fmt.Sprint(firstItems), func(t *testing.T) {
			if len(firstItems) > 1 {
				short.Skip(t, "waits in real time for an election timeout of three seconds")
			}
			t.Parallel()
			if got := exitCodeOfCompare(t, firstItems...); got != want {
				t.Errorf("exit code %d, want %d", got, want)
			}
		})
	}
}

// One log has another value under correct checksums.
func TestBuiltInStoreThatDiffersRefusesClients(t *testing.T) {
	short.Skip(t, "runs a cluster in real time")
	t.Parallel()
	s := newSite(t, three...)
	s.node.SnapshotEntries, s.node.MinElectionTimeout = 0, 1000
	s.start(three...)
	s.must(rig.Until(operator.StatusCommand{Addresses: s.peers[:1]}.Run))
	s.want("n3", `{"type":"write","key":1,"value":"right"}`, "write_ok")
	s.stop("n3")
	disk, err := wal.Open(s.logOf("n3"))
	s.must(err)
	saved, err := disk.Load()
	for i, e := range saved.Entries {
		saved.Entries[i].Command = bytes.ReplaceAll(e.Command, []byte("right"), []byte("wrong"))
	}
	s.must(errors.Join(err, disk.Write(raft.Update{Entries: saved.Entries}), disk.Close()))
	s.start("n3")
	_ = s.await("n3", func(status transport.Status) bool {
		_ = operator.StatusCommand{Addresses: s.peers[:1], Compare: true}.Run()
		return bytes.Contains(status.Own, []byte(`"outvoted":true`))
	}).Close()
	s.want("n3", `{"type":"read","key":1}`, `"code":11`)
}
