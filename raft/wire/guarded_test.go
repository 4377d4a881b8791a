package wire

import (
	"bytes"
	"reflect"
	"testing"

	"maelraft/raft"
	"maelraft/raft/core"
)

// A node of release 11 sends set_limit and addresses in the member "guarded".
func TestGuardedMessageIsRead(t *testing.T) {
	entries := []raft.Entry{{Index: 1, Command: []byte(`[{"a":1}]`)}}
	m := raft.Message{Message: core.Message{Term: 1, Body: core.AppendRequest{Entries: entries}}}
	text, _ := AppendBody(nil, m, JSONCommands)
	text = bytes.Replace(text, []byte(`"message"`), []byte(`"guarded"`), 1)
	if got, err := ParseBody(text); err != nil || !reflect.DeepEqual(got, m) {
		t.Errorf("%s was read as %+v, %v", text, got, err)
	}
}
