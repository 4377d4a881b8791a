package builtin

import (
	"log/slog"
	"strings"
	"testing"

	"maelraft/kv"
	"maelraft/raft"
	"maelraft/raft/core"
	"maelraft/raft/wal"
)

// An old command is marked, and stays readable even if no client could send it today.
func TestFormat2Commands(t *testing.T) {
	wide := "[" + strings.Repeat("{},", kv.MaxMembers) + "{}]"
	text := `{"client":"c1","id":2,"seen":3,"op":"write","key":1,"value":` + wide + `}`
	if _, err := LinKV().Codec.Decode([]byte(text)); err == nil {
		t.Error("an unmarked command may exceed the limits")
	}
	old := wal.Format2{Entries: []raft.Entry{
		{Index: 1}, {Index: 2, Request: core.RequestID{Node: "n1", Seq: 1}, Command: []byte(text)},
	}}
	quiet := slog.New(slog.DiscardHandler)
	if err := ConvertFormat2(&old, quiet); err != nil {
		t.Fatal(err)
	}
	c, err := LinKV().Codec.Decode(old.Entries[1].Command)
	if err != nil || !c.IsFormat2() || c.ID != 2 || c.Op.Value.String() != wide {
		t.Errorf("marked %t, id %d, %v", c.IsFormat2(), c.ID, err)
	}

	old.Entries[1].Command = []byte(`{}`)
	if ConvertFormat2(&old, quiet) == nil {
		t.Error("an unreadable command is migrated")
	}
	if ConvertFormat2(&wal.Format2{Snapshot: raft.Snapshot{State: []byte{2}}}, quiet) == nil {
		t.Error("an unreadable snapshot is migrated")
	}
}
