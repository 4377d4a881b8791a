package join

import (
	"context"
	"errors"
	"time"

	"maelraft/internal/base/repeats"
	"maelraft/internal/base/sockets"
	"maelraft/maelstrom/internal/backend"
)

const (
	// checkInterval is how often a node compares the membership with what it should be.
	checkInterval = 200 * time.Millisecond
	// removalInterval is how long a node is without a leader before it asks whether it is a member.
	removalInterval = 2 * time.Second
)

// Maintain keeps the node's address in the membership until the context ends. The leader also
// records the addresses that the membership lacks.
func (n *Node) Maintain(ctx context.Context) {
	failures := repeats.New(n.Log)
	for ; ctx.Err() == nil; sockets.Sleep(ctx, checkInterval) {
		if err := n.recordAddresses(ctx); err != nil && ctx.Err() == nil {
			failures.Info("", "addresses are not recorded yet", "reason", err)
		}
	}
}

// recordAddresses proposes the addresses that the membership should have, if there are any.
func (n *Node) recordAddresses(ctx context.Context) error {
	s := n.status(ctx)
	if len(n.addressesToRecord(s)) == 0 {
		return nil
	}
	// A node that is behind sees a past configuration, in which it may still be a member.
	if _, err := n.currentMembers(ctx); err != nil {
		return err
	}
	addresses := n.addressesToRecord(n.status(ctx))
	if len(addresses) == 0 {
		return nil
	}
	err := errorOf(n.call(ctx, object{"type": backend.TypeSetAddresses, "addresses": addresses}))
	if err == nil {
		n.Log.Info("addresses recorded in the membership", "addresses", addresses)
	}
	return err
}

// addressesToRecord returns, by ID, the addresses that this node should propose.
func (n *Node) addressesToRecord(s backend.Status) map[string]string {
	members := s.Configuration.Members
	if !s.HasLeader || !n.isMember(members) {
		return nil
	}
	addresses := map[string]string{}
	if s.Role == "leader" {
		for _, m := range members {
			if m.Address == "" && backend.CheckAddress(n.Peers[m.Name]) == nil {
				addresses[m.ID] = n.Peers[m.Name]
			}
		}
	}
	self, _ := backend.FindMember(members, n.Self.Name)
	// The first addresses are left to the leader, which records them all in one change.
	mayPropose := s.Role == "leader" || hasAddresses(members)
	if mayPropose && self.Address != n.Self.Address && backend.CheckAddress(n.Self.Address) == nil {
		addresses[self.ID] = n.Self.Address
	}
	return addresses
}

// Promote requests the node's promotion until it votes, and then stores that in its Record. It
// never adds the node, so one that is removed meanwhile stays out.
func (n *Node) Promote(ctx context.Context, r Record, store Store) {
	failures := repeats.New(n.Log)
	for ; !r.Promoted && ctx.Err() == nil; sockets.Sleep(ctx, checkInterval) {
		err := n.promote(ctx)
		if err == nil {
			r.Promoted = true
			err = r.save(store)
			r.Promoted = err == nil
		}
		if err == nil {
			n.Log.Info("joined as a voter", "id", n.Self.id())
		} else if ctx.Err() == nil {
			failures.Info("", "the join is not complete yet", "reason", err)
		}
	}
}

// promote requests the promotion once the node has caught up. A promotion that waits for that at
// the leader would hold up all other changes.
func (n *Node) promote(ctx context.Context) error {
	if !n.status(ctx).HasLeader {
		return errors.New("waiting for the leader to connect to " + n.Self.Address)
	}
	if _, err := n.currentMembers(ctx); err != nil {
		return errors.New("catching up")
	}
	return errorOf(n.call(ctx, object{"type": backend.TypePromote, "node": n.Self.id()}))
}

// ReportRemoval logs an error if the node has been removed, which it cannot learn from peers that
// refuse its links. The node keeps running: an address may by now belong to another cluster.
// ReportRemoval returns false if the context ends first.
func (n *Node) ReportRemoval(ctx context.Context, a *Applicant) bool {
	for sockets.Sleep(ctx, removalInterval); ctx.Err() == nil; sockets.Sleep(ctx, removalInterval) {
		if n.status(ctx).HasLeader {
			continue
		}
		if err := a.removal(ctx); err != nil {
			n.Log.Error("--join does not add a node that has data", "reason", err)
			return true
		}
	}
	return false
}

func errorOf(reply backend.Reply) error {
	if reply.IsError() {
		return errors.New(reply.Text)
	}
	return nil
}
