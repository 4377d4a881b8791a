package session

import (
	"bytes"
	"testing"

	"maelraft/raft"
)

func TestReusedIDIsNoticedWithoutADigest(t *testing.T) {
	l := newLog(t, Limits{})
	l.m, _ = New(l.inner, nil, Limits{})
	l.apply(command("a", 1, 0, "x"), "x#1")
	l.apply(command("a", 1, 0, "y"), "reused")
	l.apply(command("a", 1, 0, "x"), "x#1")
	if err := l.m.Restore(l.m.Snapshot()); err != nil {
		t.Fatal(err)
	}
	l.apply(command("a", 1, 0, "x"), "x#1")
}

// Release 12 stores the digest 0.
func TestFingerprintsAreBoundedAndNotReplicated(t *testing.T) {
	m, _ := New(&recorder{}, nil, Limits{Answers: 2})
	earlier, _ := New(&recorder{}, func(string) uint64 { return 0 }, Limits{Answers: 2})
	for index := raft.Index(1); index < 10; index++ {
		c := command("a", uint64(index), index, "x")
		m.Apply(index, c)
		earlier.Apply(index, c)
	}
	if len(m.fingerprints) != 2 || !bytes.Equal(m.Snapshot(), earlier.Snapshot()) {
		t.Errorf("%d fingerprints, and the snapshot %q", len(m.fingerprints), m.Snapshot())
	}
}

func TestCommandWithoutJSONHasAFingerprint(t *testing.T) {
	if fingerprint(unwritable{}) != 0 || fingerprint(make(chan int)) != 0 {
		t.Error("it is not 0")
	}
}

func TestOnlyTheDigestTellsCommandsApartIfThereIsOne(t *testing.T) {
	m, _ := New(echo{}, func(string) uint64 { return 1 }, Limits{})
	m.Apply(1, command("alice", 1, 0, "at noon"))
	if got := m.Apply(2, command("alice", 1, 0, "a second later")); got.Status != Executed {
		t.Errorf("the retry gets %v", got)
	}
}
