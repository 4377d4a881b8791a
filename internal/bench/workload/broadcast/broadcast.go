// Package broadcast is the broadcast workload: every message must eventually reach every node.
package broadcast

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/checker/sets"
	"maelraft/internal/bench/evidence"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/workload"
)

// Workload broadcasts the numbers 0, 1, 2 and so on, and reads at all nodes.
type Workload struct {
	topology Topology
	sent     int
}

// New returns the workload for a cluster. The topology is one of Topologies.
func New(nodes []string, topology string) *Workload {
	return &Workload{topology: Topology{topology, neighbors(topology, nodes)}}
}

// Topology tells a node its neighbors. The node may ignore them.
type Topology struct {
	Name       string
	Neighbours map[string][]string
}

// Entry records only the topology's name, because the neighbors follow from it.
func (t *Topology) Entry() history.Entry { return history.Entry{F: "topology", Value: &t.Name} }

// Refuses implements history.Refuser: no error is a result.
func (*Topology) Refuses(history.Code) bool { return false }

// Invoke implements workload.Operation.
func (t *Topology) Invoke(ctx context.Context, client *workload.Client) error {
	return client.Call(ctx, "topology", workload.Fields{"topology": t.Neighbours}, nil)
}

// Broadcast gives a node a message to deliver to all nodes.
type Broadcast struct{ Message int }

// Entry implements history.Operation.
func (b *Broadcast) Entry() history.Entry {
	return history.Entry{F: "broadcast", Value: &b.Message}
}

// Refuses implements history.Refuser: no error is a result.
func (*Broadcast) Refuses(history.Code) bool { return false }

// Invoke implements workload.Operation.
func (b *Broadcast) Invoke(ctx context.Context, client *workload.Client) error {
	return client.Call(ctx, "broadcast", workload.Fields{"message": b.Message}, nil)
}

// Read asks a node for all messages that it has.
type Read struct{ Messages history.Set }

// Entry implements history.Operation.
func (r *Read) Entry() history.Entry {
	return history.Entry{F: "read", Value: (*history.Compact)(&r.Messages), ReadOnly: true}
}

// Refuses implements history.Refuser: no error is a result.
func (*Read) Refuses(history.Code) bool { return false }

// Invoke implements workload.Operation.
func (r *Read) Invoke(ctx context.Context, client *workload.Client) error {
	return client.Call(ctx, "read", nil, workload.Fields{"messages": &r.Messages})
}

// Empty implements workload.Workload.
func (w *Workload) Empty(f string) history.Operation {
	switch f {
	case "topology":
		return &Topology{}
	case "broadcast":
		return &Broadcast{}
	case "read":
		return &Read{}
	}
	return nil
}

// Setup sends the topology to every node.
func (w *Workload) Setup() []workload.Operation {
	topology := w.topology
	return []workload.Operation{&topology}
}

// Next returns a read or a broadcast, with equal probability.
func (w *Workload) Next(draws *rand.Rand) workload.Operation {
	if draws.IntN(2) == 0 {
		return &Read{}
	}
	return w.NextWrite(draws)
}

// NextWrite implements workload.Writer.
func (w *Workload) NextWrite(*rand.Rand) workload.Operation {
	w.sent++
	return &Broadcast{Message: w.sent - 1}
}

// Final reads every node once more.
func (w *Workload) Final() []workload.Operation { return []workload.Operation{&Read{}} }

// Check checks the messages as a grow-only set.
func (w *Workload) Check(h *history.History) checker.Result {
	var adds []sets.Add
	var reads []sets.Read
	for _, op := range h.Ops {
		switch o := op.Operation.(type) {
		case *Broadcast:
			adds = append(adds, sets.Add{Op: op, Element: o.Message})
		case *Read:
			reads = append(reads, sets.Read{Op: op, Set: o.Messages})
		}
	}
	result := sets.Check(h, "message", adds, reads)
	nameNeighbors(h, result.Strict.Anomalies)
	return result.Explain(meanings)
}

// nameNeighbors adds to the description of each lost message the neighbors of the node at which it
// was broadcast.
func nameNeighbors(h *history.History, anomalies []checker.Anomaly) {
	i := slices.IndexFunc(h.Ops, func(op *history.Op) bool {
		_, ok := op.Operation.(*Topology)
		return ok
	})
	if i < 0 {
		return // Maelstrom's histories do not record the topology
	}
	name := h.Ops[i].Operation.(*Topology).Name
	links, talk := neighbors(name, h.Nodes), h.Talk()
	for i, a := range anomalies {
		if a.Name != sets.Lost {
			continue
		}
		node, lacking := a.Ops[0].Node, a.WithoutCited().Ops[1:]
		if slices.ContainsFunc(lacking, func(read *history.Op) bool { return read.Node == node }) {
			continue // the node lacks the message itself, so its links do not matter
		}
		a.Story = append(a.Story,
			evidence.Remarkf("%s has these neighbors (--topology %s): %s",
				node, name, strings.Join(links[node], ", ")))
		unused := unusedLinks(h.Nodes, links, talk, lacking)
		anomalies[i].Story = append(a.Story, evidence.Remarks(unused...)...)
	}
}

// maxUnusedLinks limits the unused links that a description names.
const maxUnusedLinks = 3

// unusedLinks describes the links on which a node that has the message never sent a request to a
// neighbor that lacks it. It returns nil if the nodes use a topology of their own.
func unusedLinks(
	nodes []string, links, talk map[string][]string, lacking []*history.Op,
) (steps []string) {
	lacks := func(node string) bool {
		return slices.ContainsFunc(lacking,
			func(read *history.Op) bool { return read.Node == node })
	}
	for node, to := range talk {
		if slices.ContainsFunc(to,
			func(other string) bool { return !slices.Contains(links[node], other) }) {
			return nil
		}
	}
	for _, node := range nodes {
		for _, other := range links[node] {
			if len(talk) > 0 && len(steps) < maxUnusedLinks && !lacks(node) && lacks(other) &&
				!slices.Contains(talk[node], other) {
				steps = append(steps,
					fmt.Sprintf("%s never sent its neighbor %s anything but replies", node, other))
			}
		}
	}
	return steps
}

// meanings defines each anomaly.
var meanings = map[string]string{
	sets.Duplicate: "A read returned a message more than once.",
	sets.Phantom:   "A node has a message that no client broadcast.",
	sets.Forgotten: "A node returned a message and later stopped returning it.",
}

// Help documents the requests that a node must handle.
func (w *Workload) Help() workload.Help {
	nodes := []string{"n0", "n1", "n2"}
	return workload.Help{
		About: "Nodes forward messages until every node has all of them.",
		Requests: []workload.Request{
			{Type: "topology", Means: "Sent once, first: each node's neighbors. You may ignore it."},
			{Type: "broadcast", Means: "Store the message and deliver it to all other nodes."},
			{
				Type: "read",
				Means: "Return all messages, each once, in any order; [] if there are none. " +
					"What one node has returned, all must get.",
				Answer: workload.Fields{"messages": []int{1000}},
			},
		},
		Examples: []workload.Operation{
			&Topology{Neighbours: neighbors("line", nodes)}, &Broadcast{Message: 1000}, &Read{},
		},
		Options: "--topology tree4", // a tree has no redundant paths to hide a missed neighbor
	}
}
