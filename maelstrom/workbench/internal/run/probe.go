package workbench

import (
	"context"
	"slices"

	"maelraft/maelstrom/workbench/faults"
	"maelraft/maelstrom/workbench/internal/raftmsg"
	"maelraft/maelstrom/workbench/members"
	"maelraft/maelstrom/workbench/network"
	"maelraft/maelstrom/workbench/process"
)

// probe tries the bench's own requests on a throwaway node, if the test needs them, and decides
// whether the nodes are polled for their status.
func (b *bench) probe(ctx context.Context, cfg process.Config) (err error) {
	b.watched = b.wantsLeader()
	if b.watched && b.opts.WatchLeader == watchAuto {
		b.announceProbe("status (--watch-leader off skips this)")
		if b.watched, err = members.ProbeStatus(ctx, cfg, true); err != nil {
			return err
		}
	}
	if !b.opts.changesMembers() {
		return nil
	}
	b.announceProbe(members.AdminConfiguration)
	return members.ProbeMembership(ctx, cfg)
}

// announceProbe tells the user that the program is about to be started once more than requested.
func (b *bench) announceProbe(request string) {
	if b.remote == nil {
		b.out.Doing("  probe    an extra node, probe0, runs first and is asked for its %s", request)
	}
}

// wantsLeader reports whether the test needs to poll nodes for their status.
func (b *bench) wantsLeader() bool {
	switch b.opts.WatchLeader {
	case watchOn:
		return true
	case watchOff:
		return false
	}
	if b.remote != nil && b.remote.nodes[0].Status.Program != "" {
		return false // a user's program may crash on an unknown message type
	}
	isStrictLinKV := b.opts.Workload == linKV && !b.opts.MaelstromQuirks
	return isStrictLinKV || b.opts.needsLeader()
}

// needsLeader reports whether the user has asked for a fault that depends on the leader.
func (o Options) needsLeader() bool {
	return o.planHasRoles() || slices.Contains(o.faults(), faults.LeaderCut)
}

// overhearLeader returns a filter that reads the leader from the nodes' messages, if a fault may
// aim at it and status is not known to work. Otherwise it returns nil. The nodes do not notice it,
// so --watch-leader off does not prevent it.
func (b *bench) overhearLeader() network.Filter {
	drawn := b.opts.drawnFaults()
	drawsLeader := slices.Contains(drawn, faults.Kill) || slices.Contains(drawn, faults.Pause)
	aims := b.opts.needsLeader() || drawsLeader && !b.opts.MaelstromQuirks
	hasAnswered := b.watched && b.opts.WatchLeader == watchAuto
	if !aims || hasAnswered || b.remote != nil {
		return nil
	}
	b.overheard = raftmsg.NewLeadership(raftmsg.ValidNames(b.opts.RaftNames))
	return func(p *network.Packet) network.Action {
		b.overheard.Observe(b.recorder.Now(), p.Src, p.Dest, p.Body)
		return network.Pass
	}
}
