package page

import (
	"slices"
	"time"

	"maelraft/internal/bench/cluster/members"
	"maelraft/internal/bench/figures"
	"maelraft/internal/bench/result"
)

const (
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

// stopData is an interval in which a node did not run. State is "killed", "paused" or
// "crashed".
type stopData struct {
	From  float64 `json:"from"`
	To    float64 `json:"to"`
	State string  `json:"state"`
}

func strips(s result.Story, roles map[string][]roleData) []stripData {
	bin := binFor(s.End)
	n := bins(s.End, bin)
	out := make([]stripData, len(s.Nodes))
	alone := apart(s)
	for i, id := range s.Nodes {
		stopped := stops(s, id, s.End)
		out[i] = stripData{
			Node: id, Roles: rolesInLoad(roles[id], s.End), Apart: alone[id],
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

// rolesInLoad returns the part of a node's roles that its strip has room for.
func rolesInLoad(roles []roleData, end time.Duration) (all []roleData) {
	for _, r := range roles {
		r.From, r.To = max(r.From, 0), min(r.To, millis(end))
		if r.From < r.To && len(all) < maxRoles {
			all = append(all, r)
		}
	}
	return all
}

// stops returns the intervals until end in which a node did not run.
func stops(s result.Story, id string, end time.Duration) (all []stopData) {
	if c := s.Crash; c != nil && c.Node == id && c.At < end {
		return append(stops(s, id, c.At), stopData{millis(c.At), millis(end), "crashed"})
	}
	for i, p := range s.Phases {
		if isRunning(p, id) || p.At >= end {
			continue
		}
		next := stopData{millis(p.At), millis(end), "paused"}
		if i+1 < len(s.Phases) {
			next.To = min(next.To, millis(s.Phases[i+1].At))
		}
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
