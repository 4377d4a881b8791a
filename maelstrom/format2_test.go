package maelstrom

import (
	"errors"
	"log/slog"
	"strings"
	"testing"

	"maelraft/kv"
	"maelraft/maelstrom/internal/node/builtin"
	"maelraft/raft"
	"maelraft/raft/core"
	"maelraft/raft/wal"
)

func TestFormat2Identity(t *testing.T) {
	type voters = []raft.NodeID
	for name, c := range map[string]struct {
		options storageOptions
		voters  voters
		refusal string
	}{
		"another order":    {storageOptions{ClusterName: "maelraft"}, voters{"n3", "n1", "n2"}, ""},
		"the first voters": {storageOptions{InitialVoters: 2}, voters{"n2", "n1"}, ""},
		"the same run":     {storageOptions{ClusterName: "a"}, voters{"n1", "n2", "n3"}, ""},
		"another run":      {storageOptions{ClusterName: "b"}, voters{"n1", "n2", "n3"}, `run "a"`},
		"fewer nodes":      {storageOptions{}, voters{"n1", "n2"}, "nodes n1,n2,n3"},
		"more nodes":       {storageOptions{}, voters{"n1", "n2", "n3", "n4"}, "nodes n1,n2,n3"},
		"other voters":     {storageOptions{InitialVoters: 2}, voters{"n1", "n"}, "nodes n1,n2,n3"},
	} {
		old := wal.Format2{Cluster: "n1,n2,n3", Run: "a"}
		c.options.Voters = c.voters
		err := adoptFormat2(&old, c.options)
		if c.refusal == "" && (err != nil || old.Cluster != c.options.ClusterName) {
			t.Errorf("%s: cluster %q, %v", name, old.Cluster, err)
		}
		if c.refusal != "" && (err == nil || !strings.Contains(err.Error(), c.refusal)) {
			t.Errorf("%s: got %v, want %s", name, err, c.refusal)
		}
	}
}

// An old command is marked, and stays readable even if no client could send it today.
func TestFormat2Commands(t *testing.T) {
	wide := "[" + strings.Repeat("{},", kv.MaxMembers) + "{}]"
	text := `{"client":"c1","id":2,"seen":3,"op":"write","key":1,"value":` + wide + `}`
	if _, err := builtin.LinKV().Codec.Decode([]byte(text)); err == nil {
		t.Error("an unmarked command may exceed the limits")
	}
	old := wal.Format2{Entries: []raft.Entry{
		{Index: 1}, {Index: 2, Request: core.RequestID{Node: "n1", Seq: 1}, Command: []byte(text)},
	}}
	quiet := slog.New(slog.DiscardHandler)
	must(t, builtin.ConvertFormat2(&old, quiet))
	c, err := builtin.LinKV().Codec.Decode(old.Entries[1].Command)
	if err != nil || !c.IsFormat2() || c.ID != 2 || c.Op.Value.String() != wide {
		t.Errorf("marked %t, id %d, %v", c.IsFormat2(), c.ID, err)
	}

	old.Entries[1].Command = []byte(`{}`)
	if builtin.ConvertFormat2(&old, quiet) == nil {
		t.Error("an unreadable command is migrated")
	}
	if builtin.ConvertFormat2(&wal.Format2{Snapshot: raft.Snapshot{State: []byte{2}}}, quiet) == nil {
		t.Error("an unreadable snapshot is migrated")
	}
}

func TestRunIDRefusesTheDirectoryOfAnotherRun(t *testing.T) {
	dir := t.TempDir()
	for range 2 {
		_, _, err := converse(Options{DataDir: dir, RunID: "first"}, "n1", initOne)
		must(t, err)
	}
	_, _, err := converse(Options{DataDir: dir, RunID: "second"}, "n1", initOne)
	if !errors.As(err, new(*wal.IdentityError)) {
		t.Errorf("got %v, want an IdentityError", err)
	}
}
