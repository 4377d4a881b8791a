package options

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	"maelraft/internal/bench/faults"
	"maelraft/maelstrom/transport"
)

// This file has the rules for --cluster, and finds its nodes.

// remoteFaults are the faults that remote nodes can inject.
var remoteFaults = []string{
	faults.Partition, faults.OneWay, faults.Bridge, faults.LeaderCut, faults.Loss, faults.Slow,
}

func (o Request) validateCluster() error {
	switch {
	case len(o.Cluster) == 0 && o.TLS != "":
		return errors.New("--tls requires --cluster")
	case len(o.Cluster) == 0:
		return nil
	case len(o.NodeArgs) > 0:
		return fmt.Errorf("--cluster: unexpected argument %q: separate addresses with commas; "+
			"running nodes take no arguments", o.NodeArgs[0])
	case o.Bin != "":
		return errors.New("--cluster cannot be combined with --bin")
	case len(o.Nodes) > 0:
		return errors.New("--cluster cannot be combined with --nodes: running nodes already " +
			"have names")
	}
	for _, fault := range o.drawnFaults() {
		if !slices.Contains(remoteFaults, fault) {
			return fmt.Errorf("--nemesis %s is not available with --cluster, which supports %s",
				fault, strings.Join(remoteFaults, ", "))
		}
	}
	return nil
}

// restartLimit is how long the bench waits for an unreachable node at the start of a test, and
// restartPause is the delay between attempts.
const restartLimit, restartPause = 3 * time.Second, 100 * time.Millisecond

// findAll contacts the nodes at all addresses. It retries until restartLimit, because a node may be
// restarting.
func findAll(addresses []string, tlsDir string) ([]*transport.Remote, error) {
	for end := time.Now().Add(restartLimit); ; time.Sleep(restartPause) {
		nodes, err := transport.FindRemotes(context.Background(), addresses, tlsDir)
		missing := slices.IndexFunc(nodes, func(n *transport.Remote) bool { return n.Err != nil })
		if err != nil || missing < 0 {
			return nodes, err
		}
		if time.Now().After(end) {
			return nil, fmt.Errorf("all nodes must be running when the test starts: %w",
				nodes[missing].Err)
		}
	}
}

// findRunning contacts a running cluster, and sets the names of its nodes in o.
func (o *Request) findRunning() ([]*transport.Remote, error) {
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
	}
	if err != nil {
		return nil, &Error{Option: "--cluster " + strings.Join(o.Cluster, ","), Why: err.Error()}
	}
	if err = o.validateFaultPlan(); err == nil && len(o.faults()) > 0 {
		err = o.checkFaults(nodes)
	}
	return nodes, err
}

// checkFaults verifies that every node accepts requests to inject faults.
func (o Request) checkFaults(nodes []*transport.Remote) error {
	option := "--nemesis " + o.Nemesis
	if o.NemesisPlan != "" {
		option = "--nemesis-plan " + o.NemesisPlan
	}
	for _, n := range nodes {
		if err := checkAcceptsFaults(n); err != nil {
			why := n.Status.Node + ": " + err.Error()
			return &Error{Option: option, Why: why}
		}
	}
	return nil
}

// checkAcceptsFaults changes no fault of the node. One that has faults has accepted them.
func checkAcceptsFaults(n *transport.Remote) error {
	active, err := n.Faults(context.Background())
	if err != nil || !reflect.DeepEqual(active, transport.Faults{}) {
		return err
	}
	return n.Cause(context.Background(), active)
}
