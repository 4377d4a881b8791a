package raft

import (
	"errors"
	"fmt"
	"slices"

	"maelraft/raft/core"
)

// Messages from peers and data from the storage are validated here, before they change any state. A
// stale message is not an error. A message that no correct node can have sent is refused, so that
// corrupt input cannot crash a node. This is no defense against Byzantine peers: Raft trusts its
// members.

const (
	// maxNumber bounds indices, so that no sum overflows.
	maxNumber = 1 << 62
	// maxJump limits how far one message can raise the term, so that it cannot exhaust the terms.
	maxJump Term = 1 << 40
)

// check returns the reason to refuse a message, or nil.
func (r *replica) check(m *Message) error {
	if m.To != r.ID || m.From == "" || m.From == r.ID || m.Body == nil {
		return fmt.Errorf("raft: message from %q to %q is misaddressed or empty at node %q",
			m.From, m.To, r.ID)
	}
	if err := r.checkBody(m.Message); err != nil {
		return fmt.Errorf("raft: %T from %q: %w", m.Body, m.From, err)
	}
	return nil
}

// checkCore checks the messages of package core.
func (r *replica) checkCore(m core.Message) error {
	switch body := m.Body.(type) {
	case core.AppendRequest:
		return errors.Join(r.checkLeader(m), checkAppend(body, m.Term))
	case core.AppendReply:
		if m.Term == r.Term && r.Leading() != nil && body.Match > r.Log.Last() {
			return fmt.Errorf("match %d is beyond the end of the log", body.Match)
		}
	}
	return nil
}

// checkLeader refuses a second leader in the current term (Election Safety, §5.2).
func (r *replica) checkLeader(m core.Message) error {
	f := r.Following()
	followsAnother := f != nil && f.Leader != "" && f.Leader != m.From
	hasAnotherLeader := r.Leading() != nil || followsAnother
	isSecondLeader := m.Term == r.Term && hasAnotherLeader
	if m.Term == 0 || isSecondLeader { // term 0 has no leader
		return fmt.Errorf("a second leader in term %d", m.Term)
	}
	return nil
}

// checkAppend refuses an invalid log position, and entries that are not consecutive.
func checkAppend(m core.AppendRequest, now Term) error {
	if (m.PrevIndex == 0) != (m.PrevTerm == 0) || m.PrevTerm > now || m.PrevIndex > maxNumber || m.Commit > maxNumber {
		return fmt.Errorf("invalid log position: previous index %d, previous term %d, commit %d",
			m.PrevIndex, m.PrevTerm, m.Commit)
	}
	return checkEntries(m.PrevIndex, m.PrevTerm, m.Entries, now)
}

func checkEntries(after Index, term Term, entries []Entry, now Term) error {
	for i, e := range entries {
		if e.Index != after+1+Index(i) || e.Term < max(term, 1) || e.Term > now {
			return fmt.Errorf("entry %d of term %d does not follow its predecessor", e.Index, e.Term)
		}
		if e.Request.Node == "" && len(e.Command) > 0 {
			return fmt.Errorf("entry %d has a command but no request ID", e.Index)
		}
		if e.Config != nil && e.Config.Index != e.Index {
			return fmt.Errorf("entry %d has a configuration with index %d", e.Index, e.Config.Index)
		}
		if e.Config != nil {
			if err := validate(e.Config); err != nil {
				return err
			}
		}
		term = e.Term
	}
	return nil
}

// check validates the state that a storage has loaded.
func (s *Saved) check() error {
	if err := checkNodes(s.Members); err != nil {
		return fmt.Errorf("raft: the saved list of initial voters %w", err)
	}
	if err := validate(&s.Snapshot.Config); err != nil && s.Snapshot.Index > 0 {
		return fmt.Errorf("raft: the saved snapshot is damaged: %w", err)
	}
	if err := checkEntries(s.Snapshot.Index, s.Snapshot.Term, s.Entries, s.Term); err != nil {
		return fmt.Errorf("raft: the saved log is damaged: %w", err)
	}
	if last := s.Snapshot.Index + Index(len(s.Entries)); s.Commit > last {
		return fmt.Errorf("raft: the saved log has lost its end: it ends at entry %d, "+
			"and was committed up to entry %d", last, s.Commit)
	}
	return nil
}

// validate checks a configuration from a storage or a peer.
func validate(g *Configuration) error {
	for _, list := range [][]NodeID{g.Voters, g.Outgoing, g.Learners, g.Witnesses} {
		if err := checkNodes(list); err != nil {
			return fmt.Errorf("a configuration %w", err)
		}
	}
	if err := checkAddresses(g.Addresses, g.Member); err != nil {
		return fmt.Errorf("a configuration %w", err)
	}
	switch {
	case len(g.Voters) == 0:
		return errors.New("a configuration has no voters")
	case slices.ContainsFunc(g.Learners, g.Votes):
		return errors.New("a configuration has a learner that votes")
	case !g.Quorum(func(id NodeID) bool { return !g.Witness(id) }):
		return errors.New("a configuration has no quorum of voters that store the state")
	}
	return nil
}

// errTooManyNodes is the error of checkNodes for a list that exceeds maxMembers.
var errTooManyNodes = fmt.Errorf("must not have more than %d nodes", maxMembers)

// checkNodes validates a list of nodes. The caller prefixes the error with the list's name.
func checkNodes(ids []NodeID) error {
	if len(ids) > maxMembers {
		return fmt.Errorf("%w, got %d", errTooManyNodes, len(ids))
	}
	for i, id := range ids {
		if id == "" {
			return errors.New("must not contain an empty node ID")
		}
		if slices.Contains(ids[:i], id) {
			return fmt.Errorf("must not contain %q twice", id)
		}
	}
	return nil
}
