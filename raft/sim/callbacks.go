package sim

// The user's callbacks run in the middle of a node's turn: the done of a request, OnSend, Loses,
// Trace, Digest and the methods of the state machine. A driver.Replica is not reentrant, so what a
// callback does to that node waits for the end of the turn, and then happens in the same order.

// postpones reports whether the node is in the middle of its turn, and then has call run after it.
func (m *member[C, R]) postpones(call func()) bool {
	if m.inTurn {
		m.postponed = append(m.postponed, call)
	}
	return m.inTurn
}

// asTurn runs a node's turn, and then the calls that have been postponed during it.
func (c *Cluster[C, R]) asTurn(m *member[C, R], turn func()) {
	m.inTurn = true
	c.turns++
	c.guard(turn)
	m.inTurn = false
	c.turns--
	if m.killed {
		c.crash(m)
	}
	for len(m.postponed) > 0 && c.violation == nil {
		call := m.postponed[0]
		m.postponed = m.postponed[1:]
		c.countEvent() // a callback may submit requests without end
		call()
	}
}
