package history

import (
	"encoding/json"
	"math"
	"slices"
	"strings"

	"maelraft/internal/bench/faults/faultplan"
)

// This file parses the notes on faults, once for all the questions of faults.go. A note "start-X"
// starts the fault X, and "stop-X" ends it.

// BeginsFault reports whether the note records the start of a fault.
func (n Note) BeginsFault() bool { return strings.HasPrefix(n.F, "start") }

// timeline has the faults of a history. Each of its lists is in the order of the notes.
type timeline struct {
	notes      []Note // that it was made from
	kills      []Kill
	killsOf    map[string][]Moment // by node
	starts     []Moment            // of all faults
	active     spans               // while any fault is active
	halted     spans               // while any node is killed or paused
	partitions []partition
}

// span is the time from the note with one index to that with another, which may be forever.
type span struct{ from, to int }

const forever = math.MaxInt

// spans are in order, and do not overlap.
type spans []span

// set records whether a condition holds from an index on.
func (s *spans) set(holds bool, at int) {
	last := len(*s) - 1
	held := last >= 0 && (*s)[last].to == forever
	if holds && !held {
		*s = append(*s, span{at, forever})
	}
	if held && !holds {
		(*s)[last].to = at
	}
}

// partition is a grudge, and the time for which it holds.
type partition struct {
	span
	grudge map[string][]string
}

// faults returns the timeline. It parses the notes again only if Notes is another list.
func (h *History) faults() *timeline {
	t, isParsed := h.timeline.Load().(*timeline)
	if !isParsed || !isSameList(t.notes, h.Notes) {
		t = parseFaults(h.Notes)
		h.timeline.Store(t)
	}
	return t
}

func isSameList(a, b []Note) bool { return len(a) == len(b) && (len(a) == 0 || &a[0] == &b[0]) }

func parseFaults(notes []Note) *timeline {
	t := &timeline{notes: notes, killsOf: map[string][]Moment{}}
	active, halting := map[faultID]bool{}, map[faultID]bool{}
	cutting := map[faultID]int{} // indexes into partitions
	heal := func(id faultID, at int) {
		if i, isCutting := cutting[id]; isCutting {
			t.partitions[i].to = at
			delete(cutting, id)
		}
	}
	for _, n := range notes {
		id := n.faultID()
		if strings.HasPrefix(n.F, "stop") {
			delete(active, id)
			delete(halting, id)
			heal(id, n.Index)
		} else if grudge := n.grudge(); grudge != nil {
			heal(id, n.Index)
			cutting[id] = len(t.partitions)
			t.partitions = append(t.partitions, partition{span{n.Index, forever}, grudge})
		}
		if n.BeginsFault() {
			active[id] = true
			t.starts = append(t.starts, n.Moment)
			if faultplan.Kills(id.name) || id.name == faultplan.Pause {
				halting[id] = true
			}
			if faultplan.Kills(id.name) {
				t.addKill(n, id.name)
			}
		}
		t.active.set(len(active) > 0, n.Index)
		t.halted.set(len(halting) > 0, n.Index)
	}
	return t
}

// addKill records a kill, unless it has hit no node.
func (t *timeline) addKill(n Note, fault string) {
	var hit struct{ Nodes []string }
	if json.Unmarshal(n.Value, &hit) != nil || len(hit.Nodes) == 0 {
		return
	}
	nodes := slices.Compact(sortNodes(slices.Values(hit.Nodes)))
	t.kills = append(t.kills, Kill{n.Moment, fault, nodes})
	for _, node := range nodes {
		t.killsOf[node] = append(t.killsOf[node], n.Moment)
	}
}

// faultID pairs the start of a fault with its end. Faults of one name overlap only in a plan, and
// their notes then have its line.
type faultID struct {
	name string
	Line int
}

func (n Note) faultID() faultID {
	name := strings.TrimPrefix(strings.TrimPrefix(n.F, "start"), "stop")
	id := faultID{name: strings.TrimPrefix(name, "-")}
	_ = json.Unmarshal(n.Value, &id) // a value without a line leaves it 0
	return id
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
