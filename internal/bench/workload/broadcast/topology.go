package broadcast

import (
	"math"
	"slices"
)

// Topologies are the names of all topologies. The number in a tree's name is its branching factor.
var Topologies = []string{"grid", "line", "total", "tree", "tree2", "tree3", "tree4"}

// neighbors returns the neighbors of each node. All links are bidirectional.
func neighbors(topology string, nodes []string) map[string][]string {
	links := map[string][]string{}
	if topology == "line" && len(nodes) == 1 {
		return links // Maelstrom omits the only node of a line
	}
	for i, node := range nodes {
		links[node] = []string{} // encode no neighbors as [], not null
		for _, j := range linked(topology, len(nodes), i) {
			if j >= 0 && j < len(nodes) && j != i {
				links[node] = append(links[node], nodes[j])
			}
		}
	}
	return links
}

// linked returns the indexes of the neighbors of node i in a cluster of n nodes, in Maelstrom's
// order. It may include i itself and indexes outside the cluster.
func linked(topology string, n, i int) (indexes []int) {
	switch topology {
	case "line":
		return []int{i - 1, i + 1}
	case "total":
		for j := range n {
			indexes = append(indexes, j)
		}
	case "tree", "tree2", "tree3", "tree4": // nodes are numbered breadth-first
		children := max(slices.Index([]string{"tree2", "tree3", "tree4"}, topology), 0) + 2
		indexes = []int{(i - 1) / children}
		for child := range children {
			indexes = append(indexes, i*children+child+1)
		}
	default: // a grid, filled row by row and as square as possible: down, up, right, left
		width := int(math.Ceil(math.Sqrt(float64(n))))
		indexes = []int{i + width, i - width}
		if (i+1)%width != 0 {
			indexes = append(indexes, i+1)
		}
		if i%width != 0 {
			indexes = append(indexes, i-1)
		}
	}
	return indexes
}
