package page

import (
	"testing"

	"maelraft/internal/bench/raft/raftmsg"
)

func TestCommandsOfEntries(t *testing.T) {
	t.Parallel()
	write := &playerCommand{Key: "1", To: "2"}
	for command, want := range map[string]*playerCommand{
		``:                        {},
		`"noop"`:                  {},
		`{"type":"read","key":1}`: {},
		`{"type":"write","key":1,"value":2,"client":"c1"}`:       write,
		`{"id":"A","op":"write","key":1,"value":2}`:              write,
		`{"src":"c1","body":{"type":"write","key":1,"value":2}}`: write,
		`{"op":"cas","key":"k","from":0,"to":1,"create_if_not_exists":true}`: {
			Key: `"k"`, From: "0", To: "1", Creates: true,
		},
		`{"op":"cas","key":1,"to":1}`:          nil,
		`{"op":"write","key":1,"value":[1,2]}`: nil,
		`{"op":"delete","key":1}`:              nil,
		`"d3JpdGU="`:                           nil,
	} {
		table := newCommandTable()
		table.add(1, 0, raftmsg.Entry{Command: command})
		got, known := table.byEntry["1,0,0"]
		if known != (want != nil) || known && got != *want {
			t.Errorf("%s: got %+v (known: %v), want %+v", command, got, known, want)
		}
	}
}

func TestOnlyIdentifiedRequestsAreRepeated(t *testing.T) {
	t.Parallel()
	for command, want := range map[string]bool{
		`{"op":"write","key":1,"value":2}`:          false,
		`{"op":"write","key":1,"value":2,"id":"A"}`: true,
	} {
		table := newCommandTable()
		table.add(1, 0, raftmsg.Entry{ID: 7, Command: command})
		table.add(2, 0, raftmsg.Entry{ID: 7, Command: command})
		if table.byEntry["1,0,0"].Repeated || table.byEntry["2,0,0"].Repeated != want {
			t.Errorf("%s: got %+v, want only the second repeated: %v", command, table.byEntry, want)
		}
	}
}

// A command that changes a key has a value for it, and both are short.
func FuzzCommand(f *testing.F) {
	f.Add(`{"body":{"type":"cas","key":1,"from":2,"to":3}}`)
	f.Fuzz(func(t *testing.T, command string) {
		table := newCommandTable()
		table.add(1, 0, raftmsg.Entry{Command: command})
		c := table.byEntry["1,0,0"]
		if (c.Key == "") != (c.To == "") || max(len(c.Key), len(c.From), len(c.To)) > maxName {
			t.Errorf("%s: got %+v", command, c)
		}
	})
}
