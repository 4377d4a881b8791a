package wire

import (
	"bytes"
	"reflect"
	"testing"

	"maelraft/raft"
	"maelraft/raft/core"
)

func TestGuardedCommandsAreHiddenFromOldNodes(t *testing.T) {
	for command, guarded := range map[string]bool{`[{"a":1}]`: true, `{"a":[1]}`: false} {
		for _, body := range []any{
			core.AppendRequest{Entries: []raft.Entry{{Index: 1}, {Index: 2, Command: []byte(command)}}},
			raft.ProposeRequest{Commands: []raft.Command{{Seq: 1, Command: []byte(command)}}},
		} {
			m := raft.Message{Message: core.Message{Term: 1, Body: body}}
			text, err := AppendBody(nil, m, JSONCommands)
			if err != nil || bytes.Contains(text, []byte(`"message"`)) == guarded {
				t.Errorf("wrote %s, %v", text, err)
			}
			if got, err := ParseBody(text); err != nil || !reflect.DeepEqual(got, m) {
				t.Errorf("%s was read as %+v, %v", text, got, err)
			}
		}
	}
}
