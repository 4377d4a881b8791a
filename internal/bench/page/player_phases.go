package page

import (
	"slices"
	"strings"
	"time"

	"maelraft/internal/bench/cluster/network"
	"maelraft/internal/bench/faults"
	"maelraft/internal/bench/faults/faultplan"
	"maelraft/internal/bench/result"
	"maelraft/internal/bench/summary"
)

const (
	// maxPlayerPhases is how many phases of faults the player shows.
	maxPlayerPhases = 1000
	// maxLinkedNodes is the largest cluster whose links the player draws.
	maxLinkedNodes = 9
)

// playerPhase is a period in which the same faults are active.
type playerPhase struct {
	At     float64  `json:"at"`
	Text   string   `json:"text,omitempty"`
	Down   []string `json:"down,omitempty"`
	Paused []string `json:"paused,omitempty"`
	Wiped  []string `json:"wiped,omitempty"` // among Down
	// Cuts has the indexes of the sender and the receiver of each cut link, in a small cluster.
	Cuts [][2]int `json:"cuts,omitempty"`
	// Degraded has those of each slow or lossy link, unless a loss is on all links.
	Degraded [][2]int `json:"degraded,omitempty"`
	// Groups has each node's side of a partition, in a large cluster.
	Groups []int `json:"groups,omitempty"`
}

// playerPhases returns the phases that overlap a period.
func playerPhases(s result.Story, from, to time.Duration) []playerPhase {
	all := []playerPhase{}
	for i, p := range s.Phases {
		endsEarlier := i+1 < len(s.Phases) && s.Phases[i+1].At < from
		if endsEarlier || p.At > to {
			continue
		}
		if len(all) == maxPlayerPhases {
			const text = "Faults are not shown from here on"
			return append(all, playerPhase{At: millis(p.At), Text: text})
		}
		phase := playerPhase{
			At: millis(p.At), Text: describePhase(p),
			Down: p.Down, Paused: p.Paused, Wiped: wipedNodes(p),
		}
		if len(s.Nodes) <= maxLinkedNodes {
			phase.Cuts = cutLinks(p, s.Nodes)
			phase.Degraded = runningLinks(degradedLinks(p, s.Nodes), p, s.Nodes)
		} else {
			phase.Groups = sides(p, s.Nodes)
		}
		all = append(all, phase)
	}
	return all
}

func isRunning(p faults.Phase, id string) bool {
	return !slices.Contains(p.Down, id) && !slices.Contains(p.Paused, id)
}

// describePhase names each active fault with its targets. It omits a pause of killed nodes.
func describePhase(p faults.Phase) string {
	var texts []string
	for _, a := range p.Active {
		if a.Links != "" || len(a.Nodes) > 0 {
			texts = append(texts, describeFault(a))
		}
	}
	switch len(texts) {
	case 0:
		return ""
	case 1:
		return "Fault: " + texts[0]
	}
	return summary.Clip("Faults: "+strings.Join(texts, ", "), maxWho)
}

// wipedNodes lists the nodes that are down because of a wipe.
func wipedNodes(p faults.Phase) (nodes []string) {
	for _, a := range p.Active {
		if a.Name == faultplan.Wipe {
			nodes = append(nodes, a.Nodes...)
		}
	}
	return nodes
}

// degradedLinks returns the links that a plan names, and all links of the slow nodes.
func degradedLinks(p faults.Phase, nodes []string) network.Grudge {
	links := p.Links
	for _, a := range p.Active {
		if a.Name == faults.Slow {
			links = links.Union(network.Grudge{}.Without(a.Nodes, nodes))
		}
	}
	return links
}

// cutLinks lists the cut links between running nodes.
func cutLinks(p faults.Phase, nodes []string) [][2]int { return runningLinks(p.Grudge, p, nodes) }

// runningLinks lists those of some links whose nodes are running.
func runningLinks(links network.Grudge, p faults.Phase, nodes []string) (all [][2]int) {
	for i, src := range nodes {
		for j, dest := range nodes {
			if links.Cuts(src, dest) && isRunning(p, src) && isRunning(p, dest) {
				all = append(all, [2]int{i, j})
			}
		}
	}
	return all
}

// sides numbers the groups of nodes that have no working link to each other. It returns nil if the
// running nodes form one group.
func sides(p faults.Phase, nodes []string) []int {
	side, count := make([]int, len(nodes)), 0
	visited := map[int]bool{}
	var visit func(i int)
	visit = func(i int) {
		visited[i], side[i] = true, count
		for j, id := range nodes {
			if !visited[j] && p.Grudge.Linked(nodes[i], id) {
				visit(j)
			}
		}
	}
	for i, id := range nodes {
		if !visited[i] && isRunning(p, id) {
			visit(i)
			count++
		}
	}
	if count < 2 {
		return nil
	}
	return side
}
