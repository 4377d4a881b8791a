package node

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"io"

	"maelraft/maelstrom/internal/node/compare"
	"maelraft/raft"
	"maelraft/raft/driver"
)

// This file is a member's side of a comparison: it hashes the state.

var errUnstable = errors.New("two captures of one state differ")

// hash answers a request for the hash of this node's state. It does not block.
func (n *Node) hash(r compare.Request, done func(compare.Answer)) {
	if n.unstable.Load() { // another attempt could give equal bytes by chance
		done(compare.Answer{Unstable: true})
		return
	}
	if !n.hashing.CompareAndSwap(false, true) { // each capture may hold a copy of the state
		done(compare.Answer{Error: "busy with an earlier comparison"})
		return
	}
	n.replica.hash(r, func(h driver.StateHash, err error) {
		a := answerFor(r, h, err)
		n.comparer.Rest(h.Took)
		n.unstable.Store(a.Unstable)
		n.hashing.Store(false)
		done(a)
	})
}

func answerFor(r compare.Request, h driver.StateHash, err error) compare.Answer {
	a := compare.Answer{Restored: uint64(h.Restored), Took: h.Took}
	switch {
	case errors.Is(err, driver.ErrPassed):
		a.Error, a.Late = "the request came too late", true
	case errors.Is(err, context.DeadlineExceeded):
		a.Error = "too far behind"
	case errors.Is(err, driver.ErrStopped):
		a.Error = "shutting down"
	case errors.Is(err, errUnstable):
		a.Unstable = true
	case errors.Is(err, driver.ErrSnapshot):
		a.Error = "Snapshot fails" // its status has the cause
	case err != nil:
		a.Error = err.Error()
	case r.Thorough && a.Restored > r.After:
		a.Error, a.Late = "has just received a snapshot", true
	case r.Thorough:
		a.Hash, a.Build = hex.EncodeToString(h.Sum[:]), compare.Build()
	default:
		a.Hash = hex.EncodeToString(h.Sum[:])
	}
	return a
}

func (s *serviceReplica[C, R]) hash(r compare.Request, done func(driver.StateHash, error)) {
	if !r.Thorough {
		s.Hash(raft.Index(r.Index), compare.ReachTimeout, done)
		return
	}
	m, after := s.Machine.(*machine[C, R]), raft.Index(r.After)
	capture := func() func(io.Writer) error {
		captures := make([]func(io.Writer) error, min(max(r.Captures, 2), compare.MaxCaptures))
		for i := range captures {
			captures[i] = m.CaptureAfter(after)
		}
		return func(w io.Writer) error { return writeIfEqual(w, captures) }
	}
	s.HashWith(capture, raft.Index(r.Index), compare.ReachTimeout, done)
}

// writeIfEqual writes several captures of one state. It fails if their bytes differ.
func writeIfEqual(w io.Writer, captures []func(io.Writer) error) error {
	var last []byte
	for _, write := range captures {
		h := sha256.New()
		if err := write(io.MultiWriter(w, h)); err != nil {
			return err
		}
		if last != nil && !bytes.Equal(h.Sum(nil), last) {
			return errUnstable
		}
		last = h.Sum(nil)
	}
	return nil
}
