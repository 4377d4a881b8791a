package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"maelraft/scripts/rig"
)

// The keys and values of a join are those of scripts/measure/memory.
func joinKey(i int) string   { return fmt.Sprintf("%028d", i) }
func joinValue(i int) string { return fmt.Sprintf("%0100d", i) }

var maelraftJoin = joinSteps{
	system: maelraft,
	fill: func(p *pair) error {
		return goCommand("run", "-C", root, "./scripts/measure/memory",
			"-keys", fmt.Sprint(*joinKeys), "-prepare-only", p.rig.Dir)
	},
	start: func(p *pair) error {
		n := p.nodes[0]
		n.Flags = []string{"--listen", n.Address, "--peers", n.Name + "=" + p.advertised[0]}
		return n.Start()
	},
	join: func(p *pair) error {
		n := p.nodes[1]
		n.Flags = append(n.JoinFlags(p.advertised[0]), "--advertise", p.advertised[1])
		if err := n.Start(); err != nil {
			return err
		}
		return poll(func() error {
			reply := p.rig.Client.Ask(p.nodes[0].Address, rig.Request{"type": "configuration"})
			if c := reply.Configuration; len(c.Voters) < 2 || len(c.Outgoing) > 0 {
				return errors.Join(errors.New("n2 is not a voter"), reply.Err())
			}
			return nil
		})
	},
	hasKey: func(n *rig.Node) error {
		read := `{"type":"read","key":"` + joinKey(*joinKeys-1) + `"}`
		return post(context.Background(), http.DefaultClient, n.Address, "/", read, nil)
	},
}

// putsPerTxn keeps a transaction below etcd's limit for a request, 1.5 MiB.
const putsPerTxn = 5000

var etcdJoin = joinSteps{
	system: etcd,
	fill: func(p *pair) error {
		// With these flags, etcd compacts its log although the keys take few entries.
		err := p.startEtcd(0, "--max-txn-ops", fmt.Sprint(putsPerTxn),
			"--snapshot-count", "1", "--snapshot-catchup-entries", "1")
		if err == nil {
			err = withEtcd(p.nodes[0], fillEtcd)
		}
		if err == nil {
			_ = p.nodes[0].Stop() // etcd ends by raising the signal again, which counts as an error
		}
		return err
	},
	start: func(p *pair) error { return p.startEtcd(0) },
	join: func(p *pair) error {
		return withEtcd(p.nodes[0], func(ctx context.Context, c *clientv3.Client) error {
			added, err := c.MemberAddAsLearner(ctx, []string{"http://" + p.advertised[1]})
			if err != nil {
				return err
			}
			if err := p.startEtcd(1, "--initial-cluster-state", "existing"); err != nil {
				return err
			}
			return poll(func() error {
				_, err := c.MemberPromote(ctx, added.Member.ID)
				return err
			})
		})
	},
	hasKey: func(n *rig.Node) error {
		return withEtcd(n, func(ctx context.Context, c *clientv3.Client) error {
			reply, err := c.Get(ctx, joinKey(*joinKeys-1))
			if err == nil && reply.Count == 0 {
				err = errors.New("the last key is missing")
			}
			return err
		})
	},
}

// startEtcd starts node i, as the last member of the cluster.
func (p *pair) startEtcd(i int, flags ...string) error {
	members := "n1=http://" + p.advertised[0]
	if i > 0 {
		members += ",n2=http://" + p.advertised[1]
	}
	// Of two equal flags, the later one counts.
	own := []string{
		"--initial-cluster", members, "--initial-advertise-peer-urls", "http://" + p.advertised[i],
	}
	return p.nodes[i].StartCommand(slices.Concat(p.command(&p.cluster, i), own, flags))
}

// withEtcd calls f with a client of a node, once that node listens.
func withEtcd(n *rig.Node, f func(context.Context, *clientv3.Client) error) error {
	ctx, cancel := context.WithTimeout(context.Background(), 10*rig.Timeout)
	defer cancel()
	// After a refused connection, the client would wait for a second.
	err := poll(func() error {
		return post(ctx, http.DefaultClient, n.Address, "/v3/maintenance/status", "{}", nil)
	})
	if err != nil {
		return err
	}
	c, err := clientv3.New(clientv3.Config{Endpoints: []string{n.Address}, Logger: zap.NewNop()})
	if err != nil {
		return err
	}
	defer c.Close()
	return f(ctx, c)
}

func fillEtcd(ctx context.Context, c *clientv3.Client) error {
	for first := 0; first < *joinKeys; first += putsPerTxn {
		var puts []clientv3.Op
		for i := first; i < min(first+putsPerTxn, *joinKeys); i++ {
			puts = append(puts, clientv3.OpPut(joinKey(i), joinValue(i)))
		}
		if _, err := c.Txn(ctx).Then(puts...).Commit(); err != nil {
			return err
		}
	}
	return nil
}
