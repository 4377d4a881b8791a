package virtual

import (
	"math"
	"slices"
)

// The limits of one silent cluster. The actions allow for nodes that poll their clock each
// millisecond.
const (
	maxSilence       = 600e6 // microseconds
	maxSilentActions = 30_000
)

// never is the time of a timer that is not set.
const never = math.MaxInt64

// ElectionTimeout returns the longest time that a node without messages takes to campaign, in
// microseconds. It returns 0 if no node does.
func (d *Driver) ElectionTimeout() (longest int64, err error) {
	const clusters, nodes = 3, 3
	for seed := range uint64(clusters) {
		c, err := d.Start(seed, nodes)
		if err != nil {
			return 0, err
		}
		timeout, err := c.silentTimeout()
		if longest = max(longest, timeout); err != nil || longest == 0 {
			return 0, err
		}
	}
	return longest, nil
}

// silentTimeout fires the timers of a new cluster, and delivers nothing. It measures only two
// campaigns of each node, because the timeouts of some nodes grow with each one.
func (c *Cluster) silentTimeout() (longest int64, err error) {
	waiting, last := slices.Clone(c.nodes), map[string]int64{}
	// A node that elects itself without a vote never campaigns again.
	leads := func(m *Message) bool { return m.Raft.Kind.IsFromLeader() }
	for len(c.actions) < maxSilentActions && !c.Crashed() {
		node, at := c.earliest(waiting)
		if at > maxSilence {
			break
		}
		sent := len(c.messages)
		if _, err := c.Do(Action{Do: Wake, Node: node}); err != nil {
			return 0, err
		}
		isDone := slices.ContainsFunc(c.messages[sent:], leads)
		if slices.ContainsFunc(c.messages[sent:], (*Message).IsCampaign) {
			before, isSecond := last[node]
			longest, last[node], isDone = max(longest, c.now-before), c.now, isDone || isSecond
		}
		if isDone {
			waiting = slices.DeleteFunc(waiting, func(other string) bool { return other == node })
		}
	}
	return longest, nil
}

// earliest returns the first timer of some nodes. Its time is never if they have none.
func (c *Cluster) earliest(nodes []string) (first string, at int64) {
	at = never
	for _, node := range nodes {
		if t, ok := c.Timer(node); ok && t < at {
			first, at = node, t
		}
	}
	return first, at
}
