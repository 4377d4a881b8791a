package main

import (
	"fmt"
	"slices"
	"strings"
)

// row is one line of the table.
type row struct {
	name, figure, peer string // peer is empty if the row has only our figure
	better             direction
	source             *measurement
}

// direction says which figures are better. scripts/measure/plots.gnuplot matches its words.
type direction string

const (
	higher direction = "higher"
	lower  direction = "lower"
)

// otherNode is the peer of the rows that run Maelstrom nodes.
const otherNode = "our comparison node on etcd/raft"

var rows = []row{
	{"served-writes", "durable writes/s, 64 clients, by /stream", "etcd, gRPC", higher, served},
	{"served-writes-post", "durable writes/s, 64 clients, by POST", "etcd, gRPC", higher, served},
	{"served-writes-gateway", "the same, beside etcd's HTTP", "etcd, HTTP", higher, served},
	{"served-reads", "linearizable reads/s, 64 clients, by /stream", "etcd, gRPC", higher, served},
	{"api-1", "commits/s in memory, 1 client", "hashicorp/raft", higher, api(1)},
	{"api-64", "commits/s in memory, 64 clients", "hashicorp/raft", higher, api(64)},
	{"api-1024", "commits/s in memory, 1,024 clients", "hashicorp/raft", higher, api(1024)},
	{"core-driver-1", "ns per single commit, through the driver", "etcd/raft", lower, core},
	{"core-bare-1", "ns per single commit, in a bare loop", "etcd/raft", lower, core},
	{"node-rate", "operations/s as a Maelstrom node", otherNode, higher, saturation},
	{"node-cpu", "µs of the nodes' CPU per operation", otherNode, lower, saturation},
	{"node-limit", "operations/s without Raft", otherNode, higher, saturation},
	{"memory", "peak MiB of a durable node, a million keys", "", lower, memory},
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
