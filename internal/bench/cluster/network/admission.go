package network

// HoldPeers makes the messages of other nodes to a node wait until AdmitPeers. It also ends when
// the node sends a message to a node, because it may then wait for a reply. Clients, services and
// IP packets are not affected.
func (rt *Network) HoldPeers(id string) {
	rt.mu.Lock()
	defer rt.mu.Unlock()
	rt.nodes[id].holdsPeers = true
}

// AdmitPeers ends HoldPeers. The messages that have waited keep their order and their deadlines.
func (rt *Network) AdmitPeers(id string) {
	rt.mu.Lock()
	defer rt.mu.Unlock()
	rt.admitPeers(rt.nodes[id])
}

// isBetweenNodes reports whether both ends of a message are nodes. The caller holds mu.
func (rt *Network) isBetweenNodes(src, dest string) bool {
	isNode := func(id string) bool { return rt.nodes[id] != nil && !rt.isService(id) }
	return isNode(src) && isNode(dest)
}

// pushFromPeer queues a node's message, or sets it aside. The caller holds the network's lock.
func (ib *inbox) pushFromPeer(p *envelope) {
	if !ib.holdsPeers {
		ib.push(p)
		return
	}
	ib.early = append(ib.early, p)
	ib.waiting.Add(p.cost())
}

// admitPeers queues the messages that were set aside. The caller holds mu.
func (rt *Network) admitPeers(ib *inbox) {
	for _, p := range ib.early {
		if p.deadline < rt.Clock.Now() {
			rt.stats.HeldUntilInit++
		}
		ib.waiting.Add(-p.cost())
		ib.push(p)
	}
	ib.holdsPeers, ib.early = false, nil
}
