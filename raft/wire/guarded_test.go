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

func TestAddressesAreHiddenFromOldNodes(t *testing.T) {
	for _, addresses := range []map[raft.NodeID]string{nil, {"n1": `[::1]:7000`}} {
		nodes := []raft.NodeID{"n1"}
		config := raft.Configuration{Index: 1, Voters: nodes, Addresses: addresses}
		change := raft.Change{Kind: raft.AddLearner, Nodes: nodes, Addresses: addresses}
		for _, body := range []any{
			core.AppendRequest{Entries: []raft.Entry{{Index: 1, Config: &config}}},
			raft.InstallSnapshot{Index: 1, Config: config},
			raft.ProposeRequest{Commands: []raft.Command{{Seq: 1, Change: &change}}},
		} {
			for _, commands := range []Commands{Base64Commands, JSONCommands} {
				m := raft.Message{Message: core.Message{Term: 1, Body: body}}
				text, err := AppendBody(nil, m, commands)
				isOld := bytes.Contains(text, []byte(`"message"`))
				if err != nil || isOld != (addresses == nil) || isOld == bytes.Contains(text, []byte("Addresses")) {
					t.Errorf("wrote %s, %v", text, err)
				}
				if got, err := ParseBody(text); err != nil || !reflect.DeepEqual(got, m) {
					t.Errorf("%s was read as %+v, %v", text, got, err)
				}
			}
		}
	}
}
