package page

import (
	"cmp"
	"fmt"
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
	// maxMarks limits the marks of each source, and maxMarkText the bytes of each one's text.
	maxMarks, maxMarkText = 300, 600
	// maxCaptionText limits the bytes of a caption's text. The last caption of a search has an
	// action, the finding, and what the run needs.
	maxCaptionText = 1000
	// maxPlayerPhases is how many phases of faults the player shows.
	maxPlayerPhases = 1000
	// maxLinkedNodes is the largest cluster whose links the player draws.
	maxLinkedNodes = 9
)

// The kinds of marks. The player's script and style sheet depend on these values.
const (
	markAnomaly = "anomaly"
	markStep    = "step"
	markCaption = "caption"
	markFault   = "fault"
)

// mark is a point in time, in milliseconds, that the viewer can jump to.
type mark struct {
	At    float64  `json:"at"`
	Kind  string   `json:"kind"`
	Title string   `json:"title"`
	Text  string   `json:"text"`
	Code  string   `json:"code,omitempty"`
	Nodes []string `json:"nodes,omitempty"`
	// Messages has the ids of the messages that prove a finding.
	Messages   []int           `json:"messages,omitempty"`
	Operations []markOperation `json:"operations,omitempty"`
	// Number is the mark's index, which the page uses to link to it.
	Number int `json:"-"`
	// rank is the position of its finding in shownFindings, from 1, and 0 for other marks.
	rank int
	// fault is the number of the fault that starts at the mark, or 0.
	fault int
	// First is set on the mark of the problem to start with.
	First bool `json:"first,omitempty"`
	// Stop is set on the last mark of a scenario that was not reached.
	Stop bool `json:"stop,omitempty"`
}

// marks returns all marks in order of time, and the index of the one at which the player opens: a
// narrated run's first caption, or else the first finding, or else the end of the first scenario
// that was not reached, or else the first caption, or else the first fault or step of a scenario,
// or -1.
func marks(s result.Story, lastDrops map[string]time.Duration) (all []mark, opening int) {
	all = []mark{}
	r := s.Result
	for _, source := range [][]mark{
		faultMarks(s), stepMarks(r), stopMarks(s, lastDrops), captionMarks(s), findingMarks(s),
	} {
		all = append(all, source[:min(len(source), maxMarks)]...)
	}
	slices.SortStableFunc(all, func(a, b mark) int { return cmp.Compare(a.At, b.At) })
	for i := range all {
		m := &all[i]
		limit := maxMarkText
		if m.Kind == markCaption {
			limit = maxCaptionText
		}
		m.Number, m.Title, m.Text = i, summary.Clip(m.Title, maxMarkText), summary.Clip(m.Text,
			limit)
	}
	caption := slices.IndexFunc(all, func(m mark) bool { return m.Kind == markCaption })
	problem := firstProblem(all)
	if problem >= 0 {
		all[problem].First = true
	}
	switch {
	case s.IsNarrated():
		return all, caption
	case problem >= 0:
		return all, problem
	case caption >= 0 || len(all) == 0:
		return all, caption
	}
	return all, 0 // only faults and steps are left
}

// firstProblem returns the index of the mark of the first finding that has one, or else of the
// first stop, or -1.
func firstProblem(all []mark) int {
	first := -1
	for i, m := range all {
		if m.rank > 0 && (first < 0 || m.rank < all[first].rank) {
			first = i
		}
	}
	if first >= 0 {
		return first
	}
	return slices.IndexFunc(all, func(m mark) bool { return m.Stop })
}

// stopMarks marks the end of each scenario that was not reached. A scenario's period includes the
// recovery of the cluster, so the mark is at its last dropped message if no step follows that.
func stopMarks(s result.Story, lastDrops map[string]time.Duration) (all []mark) {
	for _, scenario := range s.Result.Scenarios {
		if scenario.Reached || scenario.Skipped {
			continue
		}
		at, lastStep := cmp.Or(scenario.To, s.End), scenario.From // To is 0 if it never started
		for _, step := range scenario.Steps {
			lastStep = step.At
		}
		if drop := lastDrops[scenario.Name]; drop > lastStep {
			at = drop
		}
		all = append(all, mark{
			At: millis(at), Kind: markStep, Title: scenario.Name + " was not reached",
			Text: scenario.Why, Stop: true,
		})
	}
	return all
}

func faultMarks(s result.Story) (all []mark) {
	for _, f := range faultSpans(s) {
		title := "Fault: " + describeFault(f.Active)
		all = append(all, mark{At: millis(f.From), Kind: markFault, Title: title, fault: f.Number})
	}
	return all
}

func stepMarks(r result.Result) (all []mark) {
	for _, scenario := range r.Scenarios {
		for i, step := range scenario.Steps {
			title := fmt.Sprintf("%s, step %d of %d", scenario.Name, i+1, len(scenario.Steps))
			all = append(all, mark{At: millis(step.At), Kind: markStep, Title: title, Text: step.Text})
		}
	}
	return all
}

func captionMarks(s result.Story) (all []mark) {
	for _, c := range s.Captions {
		all = append(all, mark{
			At: millis(c.At), Kind: markCaption, Title: c.Text, Text: c.Text, Code: c.Code,
		})
	}
	return all
}

// playerPhase is a period in which the same faults are active.
type playerPhase struct {
	At     float64  `json:"at"`
	Text   string   `json:"text,omitempty"`
	Down   []string `json:"down,omitempty"`
	Paused []string `json:"paused,omitempty"`
	Wiped  []string `json:"wiped,omitempty"` // among Down
	// Cuts has the indexes of the sender and the receiver of each cut link, in a small cluster.
	Cuts [][2]int `json:"cuts,omitempty"`
	// Degraded has those of each link that a plan names as slow or lossy.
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
			phase.Degraded = runningLinks(p.Links, p, s.Nodes)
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
