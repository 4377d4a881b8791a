package driver

import (
	"context"

	"maelraft/raft"
)

// Leadership names the leader that a node follows or is, and the leader's term. It is zero while
// the node knows no leader, or a [Trouble] suspends it.
type Leadership struct {
	Leader raft.NodeID
	Term   raft.Term
}

// announcement is the leadership that the driver has last seen.
type announcement struct {
	Leadership
	replaced chan struct{} // closed when there is a newer announcement
}

// WaitForLeaderChange waits until the leadership differs from known, and returns it. A caller
// starts with the zero Leadership, and then passes each result to the next call. A slow caller gets
// only the latest leadership; its term shows that there has been an election.
//
// A node that fails or stops reports the zero Leadership, and after that the error of [Driver.Err].
//
// The result is a hint, not a lock: a node may learn late that it has been deposed.
func (d *Driver[C, R]) WaitForLeaderChange(
	ctx context.Context, known Leadership,
) (Leadership, error) {
	for {
		latest, ended := d.leadership.Load(), d.Err()
		if ended == nil && d.isStopping() {
			ended = ErrStopped
		}
		switch {
		case ended != nil && known == Leadership{}:
			return Leadership{}, ended
		case ended != nil:
			return Leadership{}, nil
		case latest.Leadership != known:
			return latest.Leadership, nil
		}
		select {
		case <-latest.replaced:
		case <-d.stopping:
		case <-d.failed:
		case <-ctx.Done():
			return known, ctx.Err()
		}
	}
}

// announceLeader wakes the callers of WaitForLeaderChange if there is news.
func (d *Driver[C, R]) announceLeader() {
	d.announcing.Lock()
	defer d.announcing.Unlock()
	if d.Err() != nil && !isClosed(d.failed) {
		close(d.failed)
	}
	var current Leadership
	if s := d.Status(); s.HasLeader && !d.Trouble().Suspends() {
		current = Leadership{s.Leader, s.Term}
	}
	if old := d.leadership.Load(); old.Leadership != current {
		d.leadership.Store(&announcement{current, make(chan struct{})})
		close(old.replaced)
	}
}
