package availability

import (
	"context"
	"io"
	"path/filepath"
	"time"

	"maelraft/internal/bench/cluster/process"
	"maelraft/internal/bench/cluster/protocol"
	"maelraft/internal/testkit/testcluster"
	"maelraft/maelstrom"
	"maelraft/scripts/measure/etcd-raft-node/peer"
)

// contestant returns the launcher for the nodes of one test.
type contestant func(*test) process.Launcher

// ourNode is maelraft with the defaults of its command line, and a data directory under kills.
func ourNode(t *test) process.Launcher { return testcluster.Pausable(t.serve) }

// ourNodeWithClientTimeout is ourNode, but is told the clients' timeout, as the peer is.
func ourNodeWithClientTimeout(t *test) process.Launcher {
	t.tellsTimeout = true
	return ourNode(t)
}

// ourNodeWithoutRelays is ourNode, but reaches its peers only directly, as the peer does.
func ourNodeWithoutRelays(t *test) process.Launcher {
	return testcluster.Pausable(func(ctx context.Context, in io.Reader, out, errs io.Writer) error {
		return t.serve(ctx, in, &relayFilter{out: out}, errs)
	})
}

func (t *test) serve(_ context.Context, in io.Reader, out, errs io.Writer) error {
	o := maelstrom.Options{Thrifty: true, Copies: !t.noCopies}
	o.Seed = t.seed*1000 + uint64(time.Now().UnixNano()) // a restart draws other timeouts
	if t.hasKills() {
		o.DataDir = filepath.Join(t.dir, "data", "{node}")
	}
	if t.tellsTimeout {
		o.ClientTimeout = int(t.timeout.Milliseconds())
	}
	return maelstrom.ServeUntil(context.Background(), in, out, errs, o)
}

// peerConfig tunes the comparison node for a scenario. results/node.md states the rule, and how it
// was chosen.
func peerConfig(s scenario) peer.Config {
	const electionLatencies, heartbeatsPerElection = 5, 3
	electionTimeout := max(detection, electionLatencies*s.majorityLatency())
	cfg := peer.DefaultConfig()
	cfg.Tick = electionTimeout / time.Duration(cfg.Election)
	cfg.Heartbeat = cfg.Election / heartbeatsPerElection
	cfg.Hold = s.timeout * 9 / 10
	cfg.FirstCampaigns = s.script != nil
	return cfg
}

// peerNode is the comparison node. Its log outlives a kill.
func peerNode(t *test) process.Launcher {
	cfg := peerConfig(t.scenario)
	nodes := map[string]process.Launcher{}
	for _, id := range protocol.Names(t.nodes) {
		state := &peer.State{}
		run := func(ctx context.Context, in io.Reader, out, _ io.Writer) error {
			peer.Run(ctx, in, out, cfg, state)
			return nil
		}
		nodes[id] = testcluster.Pausable(run)
	}
	return func(id string, args []string) (*process.Running, error) { return nodes[id](id, args) }
}
