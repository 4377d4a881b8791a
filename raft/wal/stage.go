package wal

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"

	"maelraft/raft"
)

// asideSuffix marks a draft that is written in the background.
const asideSuffix = ".aside" + suffix

// asideName returns the name of such a draft.
func asideName(generation uint64, number int) string {
	return fmt.Sprintf("%s.%d%s", nameOf(generation), number, asideSuffix)
}

// ErrClosed means that the storage has been closed.
var ErrClosed = errors.New("wal: closed")

// stage is the state that Stage and Spool share with the other methods, which run concurrently.
type stage struct {
	mu       sync.Mutex // never held during I/O
	next     uint64     // the number of the next generation
	identity Identity   // of the current generation
	snapshot raft.Index // of the current generation
	ready    *draft     // the finished draft of the next generation, or nil
	drafts   int        // counts the drafts, to give each a unique name
	closed   bool       // no further draft may start
	running  sync.WaitGroup
	stored   map[*stored]uint64 // the open spools and states, with the generation of each
}

// Stage implements driver.Stager. It writes and syncs a draft of the next generation with the
// snapshot, so that the Write of that snapshot only has to add the entries after it. The draft is
// discarded if another generation is created first. Stage returns raft.ErrFull if there is no
// space, and ErrClosed after Close.
func (s *Storage) Stage(snapshot raft.Snapshot) error {
	generation, number, err := s.stage.begin(snapshot.Index)
	if generation == 0 {
		return err
	}
	defer s.stage.running.Done()
	name := asideName(generation, number)
	d, err := s.newDraft(name, generation, s.stage.currentIdentity(), snapshot)
	if err == nil {
		err = d.file.Sync()
	}
	if err != nil {
		s.discard(d)
		return withPath(s.FS.Path(name), err)
	}
	s.discard(s.stage.put(d))
	return nil
}

// begin registers a new draft, and returns the numbers for its name. The generation is zero if no
// draft is needed: the storage is closed, or its snapshot is newer.
func (g *stage) begin(snapshot raft.Index) (generation uint64, number int, err error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	switch {
	case g.closed:
		return 0, 0, ErrClosed
	case snapshot < g.snapshot:
		return 0, 0, nil
	}
	g.running.Add(1)
	g.drafts++
	return g.next, g.drafts, nil
}

// currentIdentity returns the identity of the current generation.
func (g *stage) currentIdentity() Identity {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.identity
}

// put stores a finished draft. It returns a draft to discard: the previous one, or d itself if it
// is out of date.
func (g *stage) put(d *draft) (obsolete *draft) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.closed || d.to.generation != g.next {
		return d
	}
	obsolete, g.ready = g.ready, d
	return obsolete
}

// take removes and returns the finished draft, or nil.
func (g *stage) take() *draft {
	g.mu.Lock()
	defer g.mu.Unlock()
	d := g.ready
	g.ready = nil
	return d
}

// follow records a new current generation, and returns the draft that this makes obsolete.
func (g *stage) follow(generation uint64, id Identity, snapshot raft.Index) (obsolete *draft) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.next, g.identity, g.snapshot = generation+1, id, snapshot
	obsolete, g.ready = g.ready, nil
	return obsolete
}

// close waits for running calls of Stage, and returns the draft to discard.
func (g *stage) close() (obsolete *draft) {
	g.mu.Lock()
	g.closed = true
	g.mu.Unlock()
	g.running.Wait()
	return g.take()
}

// register records an open spool or state.
func (g *stage) register(st *stored, generation uint64) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.stored == nil {
		g.stored = map[*stored]uint64{}
	}
	g.stored[st] = generation
}

func (g *stage) unregister(st *stored) {
	g.mu.Lock()
	defer g.mu.Unlock()
	delete(g.stored, st)
}

// allStored returns the open spools and states.
func (g *stage) allStored() []*stored {
	g.mu.Lock()
	defer g.mu.Unlock()
	return slices.Collect(maps.Keys(g.stored))
}

// hasSpool reports whether a spool for the next generation is open.
func (g *stage) hasSpool() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return slices.Contains(slices.Collect(maps.Values(g.stored)), g.next)
}

// takeStaged returns the staged draft if it matches a head, or nil. It discards a draft that does
// not match, because the new generation makes it obsolete.
func (s *Storage) takeStaged(b head) *draft {
	d := s.stage.take()
	if d == nil {
		return nil
	}
	if sameSnapshot(d.snapshot, b.snapshot) && slices.Equal(d.voters, b.identity.Voters) {
		return d
	}
	s.discard(d)
	return nil
}

// sameSnapshot reports whether two snapshots are identical. It compares the addresses of their
// states, not the bytes, because the caller passes the same slice to Stage and Write.
func sameSnapshot(a, b raft.Snapshot) bool {
	return a.Index == b.Index && a.Term == b.Term && a.Config.Index == b.Config.Index &&
		a.Stored == b.Stored &&
		len(a.State) == len(b.State) && (len(a.State) == 0 || &a.State[0] == &b.State[0])
}
