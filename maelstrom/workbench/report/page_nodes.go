package report

import (
	"slices"
	"time"

	"maelraft/maelstrom/workbench/figures"
	"maelraft/maelstrom/workbench/members"
)

const (
	// sampleLasts is how long a status reply is assumed to hold if no other follows.
	sampleLasts = 3 * members.WatchPeriod
	// maxRoles limits the role intervals in a node's timeline.
	maxRoles = 1000
	// maxStretches limits the intervals that are searched for isolated nodes.
	maxStretches = 2 * maxFaults
)

// stripData is the timeline of one node.
type stripData struct {
	Node  string     `json:"node"`
	Roles []roleData `json:"roles"`
	// Asked and Served count requests per bin (that of rateData) by invocation.
	Asked  []int `json:"asked"`
	Served []int `json:"served"`
	// Apart lists the intervals without a two-way link to a majority, or to a node that has one.
	Apart [][2]float64 `json:"apart"`
}

// roleData is an interval in which a node had one role in one term.
type roleData struct {
	From float64 `json:"from"`
	To   float64 `json:"to"`
	Role string  `json:"role"`
	Term int64   `json:"term"`
}

func strips(s Story) []stripData {
	bin := binFor(s.End)
	n := bins(s.End, bin)
	out := make([]stripData, len(s.Nodes))
	samples := map[string][]members.Sample{}
	for _, x := range s.Samples {
		samples[x.Node] = append(samples[x.Node], x)
	}
	alone := apart(s)
	for i, id := range s.Nodes {
		out[i] = stripData{
			Node: id, Roles: roles(samples[id], s.End), Apart: alone[id],
			Asked: make([]int, n), Served: make([]int, n),
		}
	}
	for _, o := range s.Ops {
		i := slices.Index(s.Nodes, o.Node)
		if i < 0 {
			continue
		}
		b := binOf(o.Invoked.Time, bin, n)
		out[i].Asked[b]++
		if o.Served() {
			out[i].Served[b]++
		}
	}
	return out
}

// roles merges a node's status replies into intervals. It leaves a gap where replies are more than
// sampleLasts apart.
func roles(samples []members.Sample, end time.Duration) []roleData {
	var out []roleData
	for i, x := range samples {
		to := min(x.At+sampleLasts, end)
		if i+1 < len(samples) {
			to = min(to, samples[i+1].At)
		}
		role := clip(x.Role, 40)
		if last := len(out) - 1; last >= 0 && out[last].Role == role && out[last].Term == x.Term && out[last].To == millis(x.At) {
			out[last].To = millis(to)
			continue
		}
		if len(out) == maxRoles {
			break
		}
		out = append(out, roleData{millis(x.At), millis(to), role, x.Term})
	}
	return out
}

// apart returns, for each node, the intervals in which no majority could have served it.
func apart(s Story) map[string][][2]float64 {
	out := map[string][][2]float64{}
	all := figures.StretchesOf(s.Phases, s.Eras)
	for _, t := range all[:min(len(all), maxStretches)] {
		reach := members.Reach(t.Grudge, s.Nodes, t.Electorate)
		from, to := millis(t.From), millis(min(t.To, max(s.End, t.From)))
		for _, id := range s.Nodes {
			last := len(out[id]) - 1
			switch {
			case reach[id]:
			case last >= 0 && out[id][last][1] == from:
				out[id][last][1] = to
			default:
				out[id] = append(out[id], [2]float64{from, to})
			}
		}
	}
	return out
}
