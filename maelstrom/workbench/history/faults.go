package history

import (
	"bytes"
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"time"

	"maelraft/maelstrom/workbench/internal/faultplan"
)

// This file derives faults from notes, for the explanations of anomalies. A note "start-X" starts
// the fault X, and "stop-X" ends it.

// BeginsFault reports whether the note records the start of a fault.
func (n Note) BeginsFault() bool { return strings.HasPrefix(n.F, "start") }

// faultID pairs the start of a fault with its end. Faults of one name overlap only in a plan, and
// their notes then have its line.
type faultID struct {
	name string
	Line int
}

func (n Note) faultID() faultID {
	name := strings.TrimPrefix(strings.TrimPrefix(n.F, "start"), "stop")
	id := faultID{name: strings.TrimPrefix(name, "-")}
	if bytes.Contains(n.Value, []byte(`"line"`)) { // Calm may run once for each operation
		_ = json.Unmarshal(n.Value, &id) // any other value leaves the line 0
	}
	return id
}

// Calm reports whether no fault was active at the given moment and none started within span after
// it.
func (h *History) Calm(at Moment, span time.Duration) bool {
	active := map[faultID]bool{}
	for _, n := range h.Notes {
		if n.Index > at.Index && (len(active) > 0 || n.Time > at.Time+span) {
			break
		}
		if strings.HasPrefix(n.F, "stop") {
			delete(active, n.faultID())
		} else if n.BeginsFault() {
			active[n.faultID()] = true
		}
	}
	return len(active) == 0
}

// Kills returns the moments at which a node was killed and lost its volatile state.
func (h *History) Kills(node string) (all []Moment) {
	for _, n := range h.Notes {
		var hit struct{ Nodes []string }
		fault, starts := strings.CutPrefix(n.F, "start-")
		isKill := starts && faultplan.Kills(fault)
		if isKill && json.Unmarshal(n.Value, &hit) == nil &&
			slices.Contains(hit.Nodes, node) {
			all = append(all, n.Moment)
		}
	}
	return all
}

// Lives groups operations by the run of the node that they were sent to. A run is one process,
// from its start until it is killed. Either run may have served an operation that succeeded across
// a kill, so that one forms a group of its own. ops must be in order of invocation. The result
// holds indexes into ops.
func (h *History) Lives(ops []*Op) (runs [][]int) {
	for _, node := range h.Nodes {
		kills := h.Kills(node)
		var run []int
		for i, op := range ops {
			if op.Node != node {
				continue
			}
			for len(kills) > 0 && kills[0].Index < op.Invoked.Index {
				runs, run, kills = append(runs, run), nil, kills[1:]
			}
			if op.Outcome == OK && len(kills) > 0 && kills[0].Index < op.Returned.Index {
				runs = append(runs, []int{i})
				continue
			}
			run = append(run, i)
		}
		runs = append(runs, run)
	}
	return runs
}

// Apart returns the nodes that were partitioned from node at the given moment, in either direction.
func (h *History) Apart(node string, at Moment) []string {
	grudges := map[faultID]map[string][]string{}
	for _, n := range h.Notes {
		if n.Index > at.Index {
			break
		}
		if strings.HasPrefix(n.F, "stop-") {
			delete(grudges, n.faultID())
		} else if g := n.grudge(); g != nil {
			grudges[n.faultID()] = g
		}
	}
	apart := map[string]bool{}
	for _, grudge := range grudges {
		for receiver, senders := range grudge {
			for _, other := range senders {
				if receiver == node {
					apart[other] = true
				} else if other == node {
					apart[receiver] = true
				}
			}
		}
	}
	return sortNodes(maps.Keys(apart))
}

// grudge returns the partition that the note describes, or nil: for each node, the nodes whose
// messages it does not receive.
func (n Note) grudge() map[string][]string {
	var ours struct{ Grudge map[string][]string }
	if json.Unmarshal(n.Value, &ours) == nil {
		return ours.Grudge
	}
	var parts []json.RawMessage // Maelstrom writes ["isolated", {"n0": ["n1"], "n1": ["n0"]}]
	var grudge map[string][]string
	if json.Unmarshal(n.Value, &parts) == nil && len(parts) == 2 {
		_ = json.Unmarshal(parts[1], &grudge) // any other value leaves grudge nil
	}
	return grudge
}

// Talk is the name of a note that follows the last operation. It lists, for each node, the nodes to
// which it sent messages other than replies.
const Talk = "talk"

// Talk returns, for each node, the nodes to which it sent messages other than replies. It returns
// nil if the history does not record this.
func (h *History) Talk() (to map[string][]string) {
	for _, n := range h.Notes {
		if n.F == Talk {
			_ = json.Unmarshal(n.Value, &to) // a malformed value is ignored
		}
	}
	return to
}
