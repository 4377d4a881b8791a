package session

import (
	"bytes"
	"slices"
	"testing"

	"maelraft/raft"
)

// snapshotFormat2 returns the snapshot that release 1 wrote after the same marked commands.
func snapshotFormat2(m *Machine[string, string]) []byte {
	state := slices.Clone(m.old.prefix())
	state[0] = versionFormat2
	return appendBytes(state, m.inner.(interface{ Snapshot() []byte }).Snapshot())
}

var oldLimits = Limits{Answers: 2, Clients: 2, AnswersPerClient: 2}

// oldLog is a log of format 2 with the results that release 1 gives under oldLimits.
var oldLog = []struct {
	command Command[string]
	want    Result[string]
}{
	{command("c1", 5, 0, "a"), Result[string]{Executed, "a#1"}},
	{command("c1", 7, 0, "b"), Result[string]{Executed, "b#2"}},
	{command("c1", 5, 0, "a"), Result[string]{Executed, "a#1"}},
	{command("c1", 5, 0, "x"), Result[string]{Status: Reused}},
	{command("c1", 6, 0, "c"), Result[string]{Executed, "c#3"}}, // 5 leaves the window
	{command("c1", 4, 5, "d"), Result[string]{Status: Forgotten}},
	{command("c2", 1, 0, "e"), Result[string]{Executed, "e#4"}},
	{command("c3", 1, 0, "f"), Result[string]{Executed, "f#5"}}, // evicts c1, last active at 5
	{command("c4", 1, 4, "g"), Result[string]{Status: Forgotten}},
	{command("c3", 2, 0, "h"), Result[string]{Executed, "h#6"}},
	{command("c3", 3, 0, "i"), Result[string]{Executed, "i#7"}},
}

// replayOld applies a part of oldLog, and checks the results.
func replayOld(t *testing.T, m *Machine[string, string], from, to int) {
	t.Helper()
	for i := from; i < to; i++ {
		if got := m.Apply(raft.Index(i+1), oldLog[i].command.Format2()); got != oldLog[i].want {
			t.Fatalf("entry %d after a snapshot at %d: got %v, want %v", i+1, from, got, oldLog[i].want)
		}
	}
}

// TestFormat2Rules: wherever a replica's snapshot ends, and whichever release wrote it, the rest of
// the old log gives the old results and the same state.
func TestFormat2Rules(t *testing.T) {
	whole, _ := newMachine(t, oldLimits)
	replayOld(t, whole, 0, len(oldLog))
	for at := 1; at <= len(oldLog); at++ {
		before, _ := newMachine(t, oldLimits)
		replayOld(t, before, 0, at)
		for _, snapshot := range [][]byte{snapshotFormat2(before), before.Snapshot()} {
			m, _ := newMachine(t, oldLimits)
			if err := m.Restore(snapshot); err != nil {
				t.Fatal(err)
			}
			replayOld(t, m, at, len(oldLog))
			if !bytes.Equal(m.Snapshot(), whole.Snapshot()) {
				t.Errorf("a snapshot of version %d at %d leads to another state", snapshot[0], at)
			}
		}
	}
}

// The machine caches the encoding of its old table, which must follow each change.
func TestFormat2SnapshotDoesNotDependOnEarlierOnes(t *testing.T) {
	often, _ := newMachine(t, oldLimits)
	once, _ := newMachine(t, oldLimits)
	replayOld(t, once, 0, len(oldLog))
	for i := range oldLog {
		replayOld(t, often, i, i+1)
		often.Snapshot()
	}
	state := once.Snapshot()
	if !bytes.Equal(often.Snapshot(), state) || once.Restore(state) != nil {
		t.Fatal("the snapshots differ after the old log, or are refused")
	}
	for index := raft.Index(20); index < 23; index++ { // the last one trims the table
		c := command("new", uint64(index), index-1, "x")
		often.Apply(index, c)
		once.Apply(index, c)
	}
	if !bytes.Equal(often.Snapshot(), once.Snapshot()) {
		t.Error("the snapshots differ after the first eviction")
	}
}

// TestFormat2RequestsAreNotExecutedAgain: all old answers are kept until the first new one is
// evicted, and each client's last one after that.
func TestFormat2RequestsAreNotExecutedAgain(t *testing.T) {
	m, _ := newMachine(t, oldLimits)
	replayOld(t, m, 0, len(oldLog))
	index := raft.Index(len(oldLog))
	expect := func(client string, id uint64, op string, want Result[string]) {
		t.Helper()
		index++
		if got := m.Apply(index, command(client, id, index-1, op)); got != want {
			t.Errorf("request %d of %s: got %v, want %v", id, client, got, want)
		}
		state := m.Snapshot()
		if m, _ = newMachine(t, oldLimits); m.Restore(state) != nil {
			t.Fatalf("the snapshot at %d is refused", index)
		}
	}
	expect("c3", 2, "h", Result[string]{Executed, "h#6"})
	expect("c3", 2, "x", Result[string]{Status: Reused})
	expect("c3", 1, "f", Result[string]{Status: Forgotten})
	expect("c3", 4, "j", Result[string]{Executed, "j#8"})
	expect("c3", 5, "k", Result[string]{Executed, "k#9"})
	expect("c3", 6, "l", Result[string]{Executed, "l#10"}) // forgets request 4
	expect("c2", 1, "e", Result[string]{Executed, "e#4"})
	expect("c3", 1, "m", Result[string]{Executed, "m#11"})
}

func TestFormat2SnapshotBeyondTheLimitsIsRefused(t *testing.T) {
	m, _ := newMachine(t, oldLimits)
	replayOld(t, m, 0, len(oldLog))
	for _, limits := range []Limits{{Clients: 1}, {AnswersPerClient: 1}} {
		if small, _ := newMachine(t, limits); small.Restore(snapshotFormat2(m)) == nil {
			t.Errorf("accepted with %+v", limits)
		}
	}
}

func TestFormat2ForgetsExactlyWhatItEvicts(t *testing.T) {
	l := newLog(t, Limits{Clients: 1, AnswersPerClient: 1})
	l.apply(command("a", 1, 0, "x").Format2(), "x#1")
	l.apply(command("a", 5, 0, "x").Format2(), "x#2")
	l.apply(command("a", 1, 0, "x").Format2(), "forgotten")
	l.apply(command("a", 2, 0, "x").Format2(), "x#3")
	l.apply(command("b", 1, 0, "x").Format2(), "x#4")
	l.apply(command("a", 5, 0, "x").Format2(), "forgotten")
}

// upgraded is a recorder whose rules and digest were different in format 2.
type upgraded struct{ recorder }

func (u *upgraded) ApplyFormat2(c string) string { return "old " + u.Apply(c) }
func (*upgraded) DigestFormat2(c string) uint64  { return digest(c) + 1000 }

func TestFormat2InnerKeepsItsRulesAndDigest(t *testing.T) {
	inner := &upgraded{}
	old, _ := New(&recorder{}, inner.DigestFormat2, Limits{})
	old.Apply(1, command("a", 1, 0, "x").Format2())
	m, _ := New(inner, digest, Limits{})
	if err := m.Restore(snapshotFormat2(old)); err != nil {
		t.Fatal(err)
	}
	l := &log{t: t, m: m, inner: &inner.recorder, index: 1}
	l.apply(command("a", 2, 0, "x").Format2(), "old x#2")
	l.apply(command("a", 1, 0, "x"), "x#1")
	l.apply(command("a", 1, 0, "y"), "reused")
	l.apply(command("a", 3, 0, "x"), "x#3")
}
