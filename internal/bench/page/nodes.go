package page

import (
	"slices"
	"time"

	"maelraft/internal/bench/cluster/members"
	"maelraft/internal/bench/figures"
	"maelraft/internal/bench/result"
	"maelraft/internal/bench/summary"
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
	// Stops lists the intervals in which the node was killed or paused, and so had no role.
	Stops []stopData `json:"stops"`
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

// stopData is an interval in which a node did not run. State is "killed" or "paused".
type stopData struct {
	From  float64 `json:"from"`
	To    float64 `json:"to"`
	State string  `json:"state"`
}

func strips(s result.Story) []stripData {
	bin := binFor(s.End)
	n := bins(s.End, bin)
	out := make([]stripData, len(s.Nodes))
	samples := map[string][]members.Sample{}
	for _, x := range s.Samples {
		samples[x.Node] = append(samples[x.Node], x)
	}
	alone := apart(s)
	for i, id := range s.Nodes {
		stopped := stops(s, id)
		out[i] = stripData{
			Node: id, Roles: roles(samples[id], stopped, s.End), Apart: alone[id],
			Stops: stopped[:min(len(stopped), maxFaults)],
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

// stops returns the intervals of the load in which a node was killed or paused.
func stops(s result.Story, id string) (all []stopData) {
	for i, p := range s.Phases {
		if isRunning(p, id) || p.At >= s.End {
			continue
		}
		next := stopData{millis(p.At), millis(min(phaseEnd(s, i), s.End)), "paused"}
		if slices.Contains(p.Down, id) {
			next.State = "killed"
		}
		last := len(all) - 1
		if last >= 0 && all[last].State == next.State && all[last].To == next.From {
			all[last].To = next.To
			continue
		}
		all = append(all, next)
	}
	return all
}

// roles merges a node's status replies into intervals. It leaves a gap where replies are more than
// sampleLasts apart, and from each stop to the first reply after it.
func roles(samples []members.Sample, stopped []stopData, end time.Duration) []roleData {
	var out []roleData
	for i, x := range samples {
		until := min(x.At+sampleLasts, end)
		next := roleData{millis(x.At), millis(until), summary.Clip(x.Role, 40), x.Term}
		if i+1 < len(samples) {
			next.To = min(next.To, millis(samples[i+1].At))
		}
		for len(stopped) > 0 && stopped[0].To <= next.From {
			stopped = stopped[1:]
		}
		if len(stopped) > 0 {
			next.To = min(next.To, stopped[0].From)
		}
		last := len(out) - 1
		switch {
		case next.To <= next.From: // the bench has read the reply during a stop, or after the end
		case last >= 0 && out[last].isContinuedBy(next):
			out[last].To = next.To
		case len(out) == maxRoles:
			return out
		default:
			out = append(out, next)
		}
	}
	return out
}

func (r roleData) isContinuedBy(next roleData) bool {
	return r.Role == next.Role && r.Term == next.Term && r.To == next.From
}

// apart returns, for each node, the intervals in which no majority could have served it.
func apart(s result.Story) map[string][][2]float64 {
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
