package main

import (
	"fmt"
	"slices"
	"strings"
)

// row is one line of the table.
type row struct {
	name, figure, peer string // peer is empty if the target is for our figure instead of a ratio
	target             target
	source             *measurement
}

// otherNode is the peer of the rows that run Maelstrom nodes.
const otherNode = "our comparison node on etcd/raft"

var rows = []row{
	{"served-writes", "served writes/s, 64 clients, fsync", "etcd, gRPC", target{atLeast, 4}, served},
	{"served-reads", "linearizable reads/s, 64 clients", "etcd, gRPC", target{atLeast, 4}, served},
	{"api-1", "commits/s in memory, 1 client", "hashicorp/raft", target{atLeast, 2.5}, api(1)},
	{"api-64", "commits/s in memory, 64 clients", "hashicorp/raft", target{atLeast, 3}, api(64)},
	{
		"api-1024", "commits/s in memory, 1,024 clients", "hashicorp/raft",
		target{atLeast, 2.5},
		api(1024),
	},
	{"core-1", "ns per single commit in the core", "etcd/raft", target{atMost, 0.7}, core},
	{"node-rate", "operations/s as a Maelstrom node", otherNode, target{atLeast, 1.2}, saturation},
	{"node-cpu", "µs of the nodes' CPU per operation", otherNode, target{atMost, 1}, saturation},
	{"node-limit", "operations/s without Raft", otherNode, target{relation: atLeast}, saturation},
	{"p99-read", "read p99 under partitions, ms", otherNode, target{atMost, 1}, partitions},
	{"p99-write", "write p99 under partitions, ms", otherNode, target{atMost, 1}, partitions},
	{"memory", "peak MiB of a durable node, a million keys", "", target{under, 350}, memory},
}

// selectRows returns the rows for a list of names, or all rows for an empty list. A name selects
// the row that has it, and those that continue it after a hyphen.
func selectRows(list string) ([]row, error) {
	wanted := strings.Fields(strings.ReplaceAll(list, ",", " "))
	if len(wanted) == 0 {
		return rows, nil
	}
	for _, name := range wanted {
		if !slices.ContainsFunc(rows, func(r row) bool { return r.matches(name) }) {
			var names []string
			for _, r := range rows {
				names = append(names, r.name)
			}
			return nil, fmt.Errorf("no row is named %q; the rows are %s", name, strings.Join(names, ", "))
		}
	}
	unwanted := func(r row) bool { return !slices.ContainsFunc(wanted, r.matches) }
	return slices.DeleteFunc(slices.Clone(rows), unwanted), nil
}

// withPeerNode returns the rows with another name for the other Maelstrom node.
func withPeerNode(all []row, name string) []row {
	all = slices.Clone(all)
	for i := range all {
		if all[i].peer == otherNode {
			all[i].peer = name
		}
	}
	return all
}

func (r row) matches(name string) bool { return strings.HasPrefix(r.name+"-", name+"-") }

// target is a bound on a figure.
type target struct {
	relation string
	bound    float64 // 0 for a row that is only a reference
}

// String formats the target for the table.
func (t target) String() string {
	if t.bound == 0 {
		return "none"
	}
	return fmt.Sprintf("%s %g", t.relation, t.bound)
}

// The relations of a target. scripts/measure/plots.gnuplot matches these words.
const (
	atLeast = "at least"
	atMost  = "at most"
	under   = "under"
)

func (t target) metBy(x float64) bool {
	switch t.relation {
	case atLeast:
		return x >= t.bound
	case atMost:
		return x <= t.bound
	default:
		return x < t.bound
	}
}
