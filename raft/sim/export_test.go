package sim

import "maelraft/raft"

// Deliver hands a message to its receiver, as the network does.
func (c *Cluster[C, R]) Deliver(m raft.Message) { c.deliver(m) }
