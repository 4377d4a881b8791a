package main

import (
	"context"
	"log/slog"

	"maelraft/raft"
	"maelraft/raft/driver"
)

// drivers is a cluster of maelraft nodes, connected by channels as in docs/library/library.md. All
// settings but the election timeout are the defaults.
type drivers struct {
	nodes   []*ourDriver
	leader  *ourDriver
	network map[raft.NodeID]chan raft.Message
}

type ourDriver = driver.Driver[[]byte, int]

func startDrivers() (library, error) {
	members := []raft.NodeID{"a", "b", "c"}
	c := &drivers{network: map[raft.NodeID]chan raft.Message{}}
	for _, id := range members {
		c.network[id] = make(chan raft.Message, 1024)
	}
	same := func(b []byte) ([]byte, error) { return b, nil }
	for i, id := range members {
		node, err := driver.Start(driver.Options[[]byte, int]{
			Settings: raft.Settings{
				ID: id, Members: members, Seed: uint64(i), MinElectionTimeout: electionTimeout,
			},
			Machine: &counter{}, Codec: driver.Codec[[]byte]{Encode: same, Decode: same},
			Storage: &driver.MemoryStorage{}, Send: c.send, Log: slog.New(slog.DiscardHandler),
		})
		if err != nil {
			return nil, err
		}
		c.nodes = append(c.nodes, node)
		go func() {
			for m := range c.network[id] {
				node.Receive(m)
			}
		}()
	}
	var err error
	c.leader, err = awaitLeader(c.nodes, func(n *ourDriver) bool {
		return n.Status().Leader == n.Settings.ID
	})
	return c, err
}

func (c *drivers) send(messages []raft.Message) {
	for _, m := range messages {
		select {
		case c.network[m.To] <- m:
		default: // Send must not block
		}
	}
}

func (c *drivers) apply(command []byte) (int, error) {
	return c.leader.Apply(context.Background(), command)
}

func (c *drivers) stop() {
	for _, n := range c.nodes {
		n.Stop()
	}
	for _, inbox := range c.network {
		close(inbox)
	}
}
