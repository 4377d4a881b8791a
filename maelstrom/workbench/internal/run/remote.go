package workbench

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"maelraft/maelstrom/transport"
	"maelraft/maelstrom/workbench/network"
	"maelraft/maelstrom/workbench/process"
)

// remote is a cluster that the bench did not start (--cluster). Each of its nodes has a local proxy
// that forwards client requests, so the rest of the bench treats it like a local node. Faults are
// the exception: the remote nodes inject them on request.
type remote struct {
	*process.Cluster
	nodes   []*transport.Remote
	queues  []chan transport.Faults // for each node, the latest faults that it has not been sent
	renewal time.Duration           // interval at which the faults are renewed
	before  []map[string]int        // messages that each node had sent before the test, by type
	// missed is called if a node has not accepted its part of a fault since the given time.
	missed func(node string, since time.Time, err error)
}

// reachLimit is how long the bench tries to clear a node's faults, and reachPause is the delay
// between attempts.
const reachLimit, reachPause = 5 * time.Second, 100 * time.Millisecond

// restartLimit is how long the bench waits for an unreachable node at the start of a test.
const restartLimit = 3 * time.Second

// findAll contacts the nodes at all addresses. It retries until restartLimit, because a node may be
// restarting.
func findAll(addresses []string, tlsDir string) ([]*transport.Remote, error) {
	for end := time.Now().Add(restartLimit); ; time.Sleep(reachPause) {
		nodes, err := transport.FindRemotes(context.Background(), addresses, tlsDir)
		missing := slices.IndexFunc(nodes, func(n *transport.Remote) bool { return n.Err != nil })
		if err != nil || missing < 0 {
			return nodes, err
		}
		if time.Now().After(end) {
			return nil, fmt.Errorf("all nodes must be running when the test starts: %w", nodes[missing].Err)
		}
	}
}

// findRunning contacts a running cluster and sets the node names and the client timeout in o.
func findRunning(o *Options) (*remote, error) {
	nodes, err := findAll(o.Cluster, o.TLS)
	for _, n := range nodes {
		switch {
		case err != nil:
		case slices.Contains(o.Nodes, n.Status.Node):
			err = fmt.Errorf("%s is listed twice", n.Status.Node)
		case n.Status.Cluster != nodes[0].Status.Cluster:
			err = fmt.Errorf("%s belongs to the cluster %s, and %s to %s",
				nodes[0].Address, nodes[0].Status.Cluster, n.Address, n.Status.Cluster)
		}
		o.Nodes = append(o.Nodes, n.Status.Node)
		o.clientTimeout = max(o.clientTimeout, n.Timeout())
	}
	if err != nil {
		return nil, &OptionError{Option: "--cluster " + strings.Join(o.Cluster, ","), Why: err.Error()}
	}
	r := &remote{nodes: nodes, renewal: faultRenewal}
	if err = o.validateFaultPlan(); err == nil && len(o.faults()) > 0 {
		err = r.checkFaults(*o)
	}
	return r, err
}

// countMessages returns, for each node, the messages that it has sent to other nodes since it
// started, by type. The entry is nil for a node that does not report them.
func (r *remote) countMessages() []map[string]int {
	sent := make([]map[string]int, len(r.nodes))
	for i, n := range r.nodes {
		sent[i], _ = n.Messages(context.Background())
	}
	return sent
}

// addMessages sets the inter-node counts in s to the messages sent since r.before was recorded.
func (r *remote) addMessages(s *network.Stats) {
	s.Servers, s.ServersByType = network.Traffic{}, map[string]int{}
	for i, now := range r.countMessages() {
		s.Uncounted = s.Uncounted || now == nil || r.before[i] == nil
		for kind, n := range now {
			if before := r.before[i][kind]; before <= n { // otherwise the node has restarted
				n -= before
			}
			s.ServersByType[kind] += n
			s.Servers.Sent += n
		}
	}
}
