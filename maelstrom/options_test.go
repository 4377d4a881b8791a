package maelstrom

import (
	"testing"
	"time"

	"maelraft/kv"
	"maelraft/maelstrom/internal/operator"
	"maelraft/raft"
	"maelraft/raft/session"
)

func TestSkipEntriesIsValidated(t *testing.T) {
	for _, list := range []string{"x", "0", "-1", "1,", "1.5", "null", "1],[2"} {
		offline := operator.BackupCommand{Timeout: time.Second, Offline: true, SkipEntries: list}
		if (Options{SkipEntries: list}).Validate() == nil || offline.Validate() == nil {
			t.Errorf("%q is accepted", list)
		}
	}
	if (operator.BackupCommand{Timeout: time.Second, SkipEntries: "1"}).Validate() == nil {
		t.Error("the flag is ignored without --offline")
	}
}

func TestLargestSnapshotIsAccepted(t *testing.T) {
	const remembered = session.DefaultNameBytes + 50*session.DefaultAnswers
	for size, ok := range map[int64]bool{kv.MaxBytes + remembered: true, 1 << 40: false} {
		n, err := raft.New(Options{}.raftSettings("n1", []raft.NodeID{"n1", "n2"}), raft.Saved{}, 0)
		must(t, err)
		err = n.Step(0, raft.Message{From: "n2", To: "n1", Term: 1, Body: raft.InstallSnapshot{
			Index: 5, Term: 1, Size: int(size), Data: []byte("x"), Config: raft.Configuration{Voters: []raft.NodeID{"n1", "n2"}},
		}})
		if (err == nil) != ok {
			t.Errorf("%d bytes: %v", size, err)
		}
	}
}

func TestDataDirRejectsUnknownPlaceholder(t *testing.T) {
	if err := (Options{DataDir: "data/{id}"}).Validate(); err == nil {
		t.Error("{id} was accepted")
	}
}

func TestTrimLogKeepsNoTail(t *testing.T) {
	for trim, want := range map[bool]int{false: 0, true: 1} {
		if got := (Options{TrimLog: trim}).raftSettings("n0", nil).TrailingBytes; got != want {
			t.Errorf("TrimLog is %v: TrailingBytes is %d, want %d", trim, got, want)
		}
	}
}
