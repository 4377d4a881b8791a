package rig

import (
	"strings"
)

// Cluster is a list of nodes. A caller may slice it, or append a node that joins.
type Cluster []*Node

// NewCluster returns nodes at new addresses, with each other as --peers. They do not run yet.
func (r *Rig) NewCluster(config Config, names ...string) (c Cluster) {
	for _, name := range names {
		c = append(c, r.NewNode(config, name, r.Address()))
	}
	c.SetPeers()
	return c
}

// SetPeers makes the nodes the initial voters: it replaces their flags by the cluster's --peers.
func (c Cluster) SetPeers() {
	for _, n := range c {
		n.Flags = []string{"--peers", c.Peers()}
	}
}

// Peers returns the value of --peers.
func (c Cluster) Peers() string {
	return strings.Join(c.list(func(n *Node) string { return n.Name + "=" + n.Address }), ",")
}

// Names returns the names of the nodes.
func (c Cluster) Names() []string { return c.list(func(n *Node) string { return n.Name }) }

// Addresses returns the addresses of the nodes.
func (c Cluster) Addresses() []string { return c.list(func(n *Node) string { return n.Address }) }

// Start starts the nodes, and does not wait for them.
func (c Cluster) Start() error { return c.each((*Node).Start) }

// Stop stops the nodes gracefully, one after the other.
func (c Cluster) Stop() error { return c.each((*Node).Stop) }

// Kill kills the nodes, which must have been started.
func (c Cluster) Kill() {
	for _, n := range c {
		n.Kill()
	}
}

// WaitReady waits until each node serves a linearizable read of lin-kv.
func (c Cluster) WaitReady() error {
	return c.each(func(n *Node) error { return n.rig.Client.WaitReady(n.Address) })
}

// Verify checks that each node has these values by key.
func (c Cluster) Verify(values map[string]string) error {
	return c.each(func(n *Node) error { return n.rig.Client.Verify(n.Address, values) })
}

// Restore makes the directory of each node from a backup.
func (c Cluster) Restore(file string) error {
	return c.each(func(n *Node) error {
		_, err := n.rig.Run(n.RestoreCommand(file)...)
		return err
	})
}

func (c Cluster) list(field func(*Node) string) (values []string) {
	for _, n := range c {
		values = append(values, field(n))
	}
	return values
}

// each calls f for one node after the other, and stops at the first error.
func (c Cluster) each(f func(*Node) error) error {
	for _, n := range c {
		if err := f(n); err != nil {
			return err
		}
	}
	return nil
}
