package session

import (
	"io"
	"slices"

	"maelraft/raft"
)

// CaptureShared is CaptureStream without what TrackClients records, in which equal replicas may
// differ. It is for driver.Driver.HashWith.
func (m *Machine[C, R]) CaptureShared() func(w io.Writer) error {
	shared := *m
	shared.history = nil
	return shared.CaptureStream()
}

// CaptureAfter is CaptureShared without the answers to the commands up to an index. It is for
// driver.Driver.HashWith, and not for a restore. An answer from a snapshot may have been stored by
// another version of the program, with another digest or more fields, so two nodes can differ in
// those although their states are equal.
func (m *Machine[C, R]) CaptureAfter(index raft.Index) func(w io.Writer) error {
	recent := *m
	recent.memory, recent.old = newMemory[R](), nil
	recent.forgotten, recent.floors = m.forgotten, m.floors
	isEarlier := func(a *answer[R]) bool { return a.index <= index }
	recent.recent = slices.DeleteFunc(m.answers(), isEarlier)
	return recent.CaptureStream()
}
