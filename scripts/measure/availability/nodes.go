package availability

import (
	"context"
	"io"
	"path/filepath"
	"time"

	"maelraft/maelstrom"
	"maelraft/maelstrom/workbench/process"
	"maelraft/maelstrom/workbench/protocol"
	"maelraft/scripts/measure/etcd-raft-node/peer"
)

// contestant returns the launcher for the nodes of one test.
type contestant func(*test) process.Launcher

// ourNode is maelraft with the defaults of its command line, and a data directory under kills.
func ourNode(t *test) process.Launcher {
	return pausable(func(_ context.Context, in io.Reader, out, errs io.Writer) error {
		o := maelstrom.Options{Thrifty: true, Copies: !t.noCopies}
		o.Seed = t.seed*1000 + uint64(time.Now().UnixNano()) // a restart draws other timeouts
		if t.hasKills() {
			o.DataDir = filepath.Join(t.dir, "data", "{node}")
		}
		if t.script != nil { // the clients' timeout does not follow a script's delays
			o.ClientTimeout = int(t.timeout.Milliseconds())
		}
		return maelstrom.Serve(in, out, errs, o)
	})
}

// peerNode is the comparison node. Its log outlives a kill.
func peerNode(t *test) process.Launcher {
	cfg := peer.DefaultConfig()
	cfg.FirstCampaigns = t.script != nil
	if t.tunesPeer() {
		cfg.Tick = 6 * t.latency / time.Duration(cfg.Election)
		cfg.Hold = t.timeout * 9 / 10
	}
	nodes := map[string]process.Launcher{}
	for _, id := range protocol.Names(t.nodes) {
		state := &peer.State{}
		nodes[id] = pausable(func(ctx context.Context, in io.Reader, out, _ io.Writer) error {
			peer.Run(ctx, in, out, cfg, state)
			return nil
		})
	}
	return func(id string, args []string) (*process.Running, error) { return nodes[id](id, args) }
}
