package driver_test

import (
	"errors"
	"strconv"
	"testing"
	"time"

	"maelraft/raft"
	"maelraft/raft/core"
	"maelraft/raft/driver"
)

// stepped is a Replica that gets its messages, its time and its background work from the test. It
// has no goroutine, so the test decides the order of all events.
type stepped struct {
	*replica
	t    *testing.T
	now  time.Duration
	sent []raft.Message
	jobs []func() func(time.Duration)
}

// following returns the settings of one of three nodes, which follows the sender of fromPeer. It
// takes a snapshot after the given number of entries, and frees space from 1 KiB on.
func following(snapshotEntries int, streams bool) raft.Settings {
	return raft.Settings{
		ID: "a", Members: []raft.NodeID{"b", "a", "c"}, Start: raft.FirstStart,
		SnapshotEntries: snapshotEntries, SnapshotBytes: 16 << 10, StreamSnapshots: streams,
	}
}

func newStepped(
	t *testing.T, settings raft.Settings, s driver.Storage, m driver.StateMachine[int, int],
) *stepped {
	t.Helper()
	r, err := driver.NewReplica(settings, s, m, driver.Codec[int]{}, 0)
	if err != nil {
		t.Fatal(err)
	}
	f := &stepped{replica: r, t: t}
	r.Send = func(messages []raft.Message) { f.sent = append(f.sent, messages...) }
	return f
}

func (f *stepped) clock() time.Duration { return f.now }

// try passes the node some messages from the leader, and carries out its batches.
func (f *stepped) try(bodies ...any) (err error) {
	for _, body := range bodies {
		err = errors.Join(err, f.Node.Step(f.now, fromPeer(body)))
	}
	return errors.Join(err, f.Drain(f.clock))
}

func (f *stepped) receive(bodies ...any) {
	f.t.Helper()
	if err := f.try(bodies...); err != nil {
		f.t.Fatal(err)
	}
}

// deliverTo passes a peer the messages that the node has sent to it. Those to others are lost.
func (f *stepped) deliverTo(peer *stepped) {
	f.t.Helper()
	for ; len(f.sent) > 0; f.sent = f.sent[1:] {
		if f.sent[0].To != peer.Node.Status().ID {
			continue
		}
		if err := peer.Node.Step(peer.now, f.sent[0]); err != nil {
			f.t.Fatal(err)
		}
	}
	peer.receive()
}

// talkTo exchanges messages with a peer until there are no more.
func (f *stepped) talkTo(peer *stepped) {
	f.t.Helper()
	for f.receive(); len(f.sent) > 0; peer.deliverTo(f) {
		f.deliverTo(peer)
	}
}

// commit has the leader append and commit some commands.
func (f *stepped) commit(commands ...int) {
	f.t.Helper()
	f.receive(committing(f.Node.Status().Last, commands...))
}

// idle lets some seconds pass, with a heartbeat in each.
func (f *stepped) idle(seconds int) {
	f.t.Helper()
	for range seconds {
		f.now += time.Second
		f.commit()
	}
}

// holdJobs makes background work wait for runJobs.
func (f *stepped) holdJobs() {
	f.Background = func(work func() func(time.Duration)) { f.jobs = append(f.jobs, work) }
}

func (f *stepped) runJobs() {
	for ; len(f.jobs) > 0; f.jobs = f.jobs[1:] {
		f.jobs[0]()(f.now)
	}
}

func (f *stepped) wantSnapshotAt(want raft.Index) {
	f.t.Helper()
	if saved, err := f.Storage.Load(); err != nil || saved.Snapshot.Index != want {
		f.t.Errorf("the stored snapshot is at %d, want %d: %v", saved.Snapshot.Index, want, err)
	}
}

// bodiesOf returns the bodies of the messages of one type.
func bodiesOf[T any](messages []raft.Message) (bodies []T) {
	for _, m := range messages {
		if body, ok := m.Body.(T); ok {
			bodies = append(bodies, body)
		}
	}
	return bodies
}

// committing returns the request that appends some commands after an index, and commits them.
func committing(after raft.Index, commands ...int) core.AppendRequest {
	m := core.AppendRequest{PrevIndex: after, PrevTerm: raft.Term(min(after, 1)), Commit: after}
	for _, n := range commands {
		m.Commit++
		m.Entries = append(m.Entries, raft.Entry{
			Index: m.Commit, Term: 1, Command: []byte(strconv.Itoa(n)),
			Request: core.RequestID{Node: "b", Seq: uint64(m.Commit)},
		})
	}
	return m
}

// snapshotAt returns the leader's snapshot in one chunk.
func snapshotAt(index raft.Index, state string) raft.InstallSnapshot {
	return raft.InstallSnapshot{
		Index: index, Term: 1, Config: raft.Configuration{Voters: []raft.NodeID{"b", "a", "c"}},
		Size: len(state), Data: []byte(state),
	}
}

// byteOf returns the chunk with one byte of a snapshot.
func byteOf(s raft.InstallSnapshot, offset int) raft.InstallSnapshot {
	s.Offset, s.Data = offset, s.Data[offset:offset+1]
	return s
}

// storing returns a storage that holds a snapshot in memory.
func storing(s raft.InstallSnapshot) *spooler {
	storage := &spooler{}
	_ = storage.Write(raft.Update{
		HardState: &raft.HardState{Term: s.Term},
		Snapshot:  &raft.Snapshot{Index: s.Index, Term: s.Term, Config: s.Config, State: s.Data},
	})
	return storage
}
