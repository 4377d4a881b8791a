package main

import (
	"errors"
	"io"
	"time"

	"github.com/hashicorp/go-hclog"
	hashicorp "github.com/hashicorp/raft"
)

const hashicorpVersion = "v1.8.0"

// hashicorpCluster is a cluster of hashicorp/raft nodes with a log in memory, and the library's own
// pipelining transport.
type hashicorpCluster struct {
	nodes  []*hashicorp.Raft
	leader *hashicorp.Raft
}

// hashicorpConfig turns on all batching, and turns off duplicate metrics. The thresholds for
// snapshots are the defaults, which are close to ours, but the node checks them often enough to
// keep its log short.
func hashicorpConfig(id hashicorp.ServerID, clients int) *hashicorp.Config {
	c := hashicorp.DefaultConfig()
	c.LocalID, c.Logger = id, hclog.NewNullLogger()
	c.HeartbeatTimeout, c.ElectionTimeout = electionTimeout, electionTimeout
	c.LeaderLeaseTimeout = electionTimeout
	// The library allocates room for a full batch each time, so the limit fits the load: from its
	// default up to the largest that it allows.
	c.BatchApplyCh, c.MaxAppendEntries = true, min(max(clients, c.MaxAppendEntries), 1024)
	c.SnapshotInterval = 100 * time.Millisecond
	c.NoLegacyTelemetry = true
	return c
}

func startHashicorp(clients int) (library, error) {
	var members hashicorp.Configuration
	var transports []*hashicorp.InmemTransport
	for _, id := range []hashicorp.ServerID{"a", "b", "c"} {
		address, t := hashicorp.NewInmemTransportWithTimeout("", 10*electionTimeout)
		for _, other := range transports {
			t.Connect(other.LocalAddr(), other)
			other.Connect(address, t)
		}
		transports = append(transports, t)
		members.Servers = append(members.Servers, hashicorp.Server{ID: id, Address: address})
	}
	c := &hashicorpCluster{}
	for i, member := range members.Servers {
		node, err := hashicorp.NewRaft(hashicorpConfig(member.ID, clients), &hashicorpCounter{},
			&hashicorpLog{}, hashicorp.NewInmemStore(), hashicorp.NewInmemSnapshotStore(),
			transports[i])
		if err != nil {
			return nil, err
		}
		if err := node.BootstrapCluster(members).Error(); err != nil {
			return nil, err
		}
		c.nodes = append(c.nodes, node)
	}
	var err error
	c.leader, err = awaitLeader(c.nodes, func(n *hashicorp.Raft) bool {
		return n.State() == hashicorp.Leader
	})
	return c, err
}

func (c *hashicorpCluster) apply(command []byte) (int, error) {
	future := c.leader.Apply(command, 0)
	if err := future.Error(); err != nil {
		return 0, err
	}
	return future.Response().(int), nil
}

func (c *hashicorpCluster) stop() {
	for _, n := range c.nodes {
		n.Shutdown()
	}
}

// hashicorpCounter is counter as a state machine that takes its commands in batches.
type hashicorpCounter struct{ state counter }

var _ hashicorp.BatchingFSM = (*hashicorpCounter)(nil)

func (c *hashicorpCounter) Apply(entry *hashicorp.Log) any {
	if entry.Type != hashicorp.LogCommand {
		return nil
	}
	return c.state.Apply(0, entry.Data)
}

func (c *hashicorpCounter) ApplyBatch(entries []*hashicorp.Log) []any {
	results := make([]any, len(entries))
	for i, entry := range entries {
		results[i] = c.Apply(entry)
	}
	return results
}

func (c *hashicorpCounter) Snapshot() (hashicorp.FSMSnapshot, error) {
	return hashicorpSnapshot(c.state.Snapshot()), nil
}

func (c *hashicorpCounter) Restore(r io.ReadCloser) error {
	state, err := io.ReadAll(r)
	if err != nil {
		return err
	}
	return c.state.Restore(state)
}

type hashicorpSnapshot []byte

func (s hashicorpSnapshot) Persist(sink hashicorp.SnapshotSink) error {
	_, err := sink.Write(s)
	return errors.Join(err, sink.Close())
}

func (hashicorpSnapshot) Release() {}
