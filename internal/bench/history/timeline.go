package history

import (
	"encoding/json"
	"maps"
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
	notes   []Note // that it was made from
	kills   []Kill
	killsOf map[string][]Moment // by node
	starts  []Moment            // of all faults
	active  spans               // while any fault is active
	halted  spans               // while any node is killed or paused
	all     []Fault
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
	open := map[faultID][]int{} // indexes into all
	end := func(id faultID, at Moment) {
		for _, i := range open[id] {
			t.all[i].To = at
		}
		delete(open, id)
	}
	for _, n := range notes {
		id := n.faultID()
		if strings.HasPrefix(n.F, "stop") {
			delete(active, id)
			delete(halting, id)
			end(id, n.Moment)
		} else if f, hasEffect := n.fault(id.name); hasEffect {
			if faultplan.Kills(id.name) {
				t.addKill(f)
			} else if f.grudge != nil {
				end(id, n.Moment) // it replaces the last one
			}
			open[id] = append(open[id], len(t.all))
			t.all = append(t.all, f)
		}
		if n.BeginsFault() {
			active[id] = true
			t.starts = append(t.starts, n.Moment)
			if haltsNodes(id.name) {
				halting[id] = true
			}
		}
		t.active.set(len(active) > 0, n.Index)
		t.halted.set(len(halting) > 0, n.Index)
	}
	return t
}

func haltsNodes(fault string) bool { return faultplan.Kills(fault) || fault == faultplan.Pause }

// fault returns the fault that a note starts. A kill or a pause without nodes has no effect, and
// neither has a partition without a grudge.
func (n Note) fault(name string) (f Fault, hasEffect bool) {
	var hit struct{ Nodes []string }
	_ = json.Unmarshal(n.Value, &hit) // any other value names no node
	f = Fault{Name: name, From: n.Moment, To: Moment{Index: forever}, grudge: n.grudge()}
	f.Nodes = slices.Compact(sortNodes(slices.Values(hit.Nodes)))
	switch {
	case haltsNodes(name):
		return f, n.BeginsFault() && len(f.Nodes) > 0
	case f.grudge != nil:
		f.Name = faultplan.Partition
		f.Nodes = mostCutOff(f.grudge)
		return f, true
	}
	return f, n.BeginsFault() && name != "" && name != faultplan.Partition
}

// mostCutOff returns the nodes that lose the most links, if they are fewer than the others.
func mostCutOff(grudge map[string][]string) []string {
	lost, most := map[string]int{}, 0
	for receiver, senders := range grudge {
		for _, sender := range senders {
			lost[receiver]++
			lost[sender]++
			most = max(most, lost[receiver], lost[sender])
		}
	}
	all := len(lost)
	maps.DeleteFunc(lost, func(_ string, links int) bool { return links < most })
	if 2*len(lost) >= all {
		return nil
	}
	return sortNodes(maps.Keys(lost))
}

func (t *timeline) addKill(f Fault) {
	t.kills = append(t.kills, Kill{f.From, f.Name, f.Nodes})
	for _, node := range f.Nodes {
		t.killsOf[node] = append(t.killsOf[node], f.From)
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
