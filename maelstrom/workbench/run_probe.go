package workbench

import (
	"context"
	"slices"

	"maelraft/maelstrom/workbench/faults"
	"maelraft/maelstrom/workbench/members"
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
func (p *plan) announceProbe(request string) {
	if p.remote == nil {
		p.out.Doing("  probe    an extra node, probe0, runs first and is asked for its %s", request)
	}
}

// wantsLeader reports whether the test needs to poll nodes for their status.
func (p *plan) wantsLeader() bool {
	switch p.opts.WatchLeader {
	case watchOn:
		return true
	case watchOff:
		return false
	}
	if p.remote != nil && p.remote.nodes[0].Status.Program != "" {
		return false // a user's program may crash on an unknown message type
	}
	isStrictLinKV := p.opts.Workload == linKV && !p.opts.MaelstromQuirks
	return isStrictLinKV || slices.Contains(p.opts.faults(), faults.LeaderCut)
}
