// Command etcd-raft-node is our comparison node on etcd/raft: a Maelstrom node for lin-kv, which
// the benchmarks measure beside maelraft. README.md describes it.
package main

import (
	"context"
	"flag"
	"io"
	"os"

	"maelraft/scripts/measure/etcd-raft-node/peer"
)

func main() {
	c := peer.DefaultConfig()
	flag.DurationVar(&c.Tick, "tick", c.Tick, "length of a Raft tick")
	flag.IntVar(&c.Heartbeat, "heartbeat", c.Heartbeat, "heartbeat interval, in ticks")
	flag.IntVar(&c.Election, "election", c.Election, "shortest election timeout, in ticks")
	flag.BoolVar(&c.Lease, "lease", c.Lease, "serve reads on the leader's lease")
	flag.DurationVar(&c.Quiet, "quiet", c.Quiet, "after init, send nothing to peers for this long")
	flag.DurationVar(&c.Hold, "hold", c.Hold,
		"reject a read or an unproposed write after this long; 0: at once without a leader")
	flag.DurationVar(&c.ReadRetry, "read-retry", c.ReadRetry,
		"repeat an unanswered read-index request after this long")
	flag.Uint64Var(&c.Compact, "compact", c.Compact, "take a snapshot every `n` applied entries")
	flag.BoolVar(&c.FirstCampaigns, "first-campaigns", c.FirstCampaigns,
		"the first node of node_ids starts an election as soon as the quiet time is over")
	debug := flag.Bool("debug", false, "log to stderr")
	flag.Parse()

	peer.LogTo(io.Discard)
	if *debug {
		peer.LogTo(os.Stderr)
	}
	out := os.Stdout
	os.Stdout = os.Stderr // no stray print may reach Maelstrom
	peer.Run(context.Background(), os.Stdin, out, c, &peer.State{})
}
