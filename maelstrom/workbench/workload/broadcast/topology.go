package broadcast

import (
	"math"
	"slices"
)

// Topologies are the names of all topologies. The number in a tree's name is its branching factor.
var Topologies = []string{"grid", "line", "total", "tree", "tree2", "tree3", "tree4"}

// neighbours returns the neighbours of each node. All links are bidirectional.
func neighbours(topology string, nodes []string) map[string][]string {
	links := map[string][]string{}
	if topology == "line" && len(nodes) == 1 {
		return links // Maelstrom omits the only node of a line
	}
	for i, node := range nodes {
		links[node] = []string{} // encode no neighbours as [], not null
		for j, other := range nodes {
			if linked(topology, len(nodes), min(i, j), max(i, j)) {
				links[node] = append(links[node], other)
			}
		}
	}
	return links
}

// linked reports whether the nodes with the indexes a <= b are neighbours in a cluster of n nodes.
func linked(topology string, n, a, b int) bool {
	if a == b {
		return false
	}
	switch topology {
	case "line":
		return b == a+1
	case "total":
		return true
	case "tree", "tree2", "tree3", "tree4":
		children := max(slices.Index([]string{"tree2", "tree3", "tree4"}, topology), 0) + 2
		return a == (b-1)/children // nodes are numbered breadth-first
	default: // a grid, filled row by row and as square as possible
		width := int(math.Ceil(math.Sqrt(float64(n))))
		return b == a+width || b == a+1 && b%width != 0
	}
}
