package page

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"maelraft/internal/bench/cluster/members"
	"maelraft/internal/bench/faults"
	"maelraft/internal/bench/figures"
	"maelraft/internal/bench/result"
	"maelraft/internal/bench/summary"
)

const (
	// maxFaults is how many faults are listed and shaded.
	maxFaults = 300
	// maxPhases is how many phases get a bar.
	maxPhases = 60
	// maxWho limits the description of a fault's targets, in bytes.
	maxWho = 300
)

// faultSpan is one fault, from its start to its end. Faults may overlap.
type faultSpan struct {
	faults.Active // its Nodes are those of all its phases
	// Number is its position in the order of the starts, from 1.
	Number   int
	From, To time.Duration
	first    int // the index of its first phase
}

// faultSpans returns the faults in the order of their starts.
func faultSpans(s result.Story) (all []faultSpan) {
	indexes := map[int]int{} // by ID
	for i, p := range s.Phases {
		for _, a := range p.Active {
			if _, ok := indexes[a.ID]; !ok {
				indexes[a.ID] = len(all)
				all = append(all, faultSpan{Active: a, Number: len(all) + 1, From: p.At, first: i})
			}
			f := &all[indexes[a.ID]]
			f.To = phaseEnd(s, i)
			if !slices.Equal(f.Nodes, a.Nodes) {
				f.Nodes = members.SortedSet(slices.Concat(f.Nodes, a.Nodes))
			}
		}
	}
	return all
}

// describeTargets names the nodes or the links of a fault, and its share or delay.
func describeTargets(a faults.Active) string {
	text := cmp.Or(a.Links, strings.Join(a.Nodes, " "))
	if a.Value != "" {
		text += ", " + a.Value
	}
	return summary.Clip(text, maxWho)
}

// describeFault names a fault and its targets.
func describeFault(a faults.Active) string { return a.Name + " (" + describeTargets(a) + ")" }

// faultRow is a line of the list of faults.
type faultRow struct {
	faultSpan
	Leader string
	Who    string
	Outage string // the longest that overlaps the fault
	Lost   bool   // see faultData
	Link   string // the address of its messages on the page, or "" if the page lacks them
}

// faultData is a fault in the charts.
type faultData struct {
	Number int     `json:"number"`
	Kind   string  `json:"kind"`
	From   float64 `json:"from"`
	To     float64 `json:"to"`
	Who    string  `json:"who"`
	Lost   bool    `json:"lost"` // the fault separated a known leader from the majority
	Link   string  `json:"link"`
}

func (f faultRow) data() faultData {
	return faultData{f.Number, f.Name, millis(f.From), millis(f.To), f.Who, f.Lost, f.Link}
}

// Lasted is how long the fault was active.
func (f faultRow) Lasted() time.Duration { return f.To - f.From }

// phaseEnd is when the i-th phase ended.
func phaseEnd(s result.Story, i int) time.Duration {
	if i+1 < len(s.Phases) {
		return s.Phases[i+1].At
	}
	return max(s.End, s.Phases[i].At)
}

// addFaults adds the table of faults and their shades. The page must have its messages.
func (p *view) addFaults(s result.Story) {
	all := faultSpans(s)
	if len(all) > maxFaults {
		p.FaultsNote = fmt.Sprintf("The first %d of %d faults are listed and shaded.",
			maxFaults, len(all))
		all = all[:maxFaults]
	}
	outages := s.FindOutages()
	for _, f := range all {
		start := s.Phases[f.first]
		row := faultRow{
			faultSpan: f, Leader: start.Leader, Who: describeTargets(f.Active),
			Link: p.Data.linkTo(f),
		}
		if f.first > 0 && slices.Contains(s.Phases[f.first-1].Down, row.Leader) {
			row.Leader = "" // its last status reply precedes its kill
		}
		row.Lost = start.StartsFault() && f.From <= s.End && s.TakesLeader(start)
		if o := figures.Longest(outages, figures.Span{From: f.From, To: f.To}); o.Length > 0 {
			row.Outage = fmt.Sprintf("%.0f ms", o.MS())
		}
		p.Faults = append(p.Faults, row)
		p.Data.Faults = append(p.Data.Faults, row.data())
	}
}

// linkTo returns the address of a fault's start in the Lamport diagram, or else in the player, or
// "" if neither has it.
func (d *chartData) linkTo(f faultSpan) string {
	label := faultLabel(f.Number)
	if slices.ContainsFunc(d.Windows, func(w windowData) bool { return w.Label == label }) {
		return fmt.Sprintf("#fault-%d", f.Number)
	}
	if at := millis(f.From); at < d.Player.From || at > d.Player.To {
		return ""
	}
	for _, m := range d.Player.Marks {
		if m.fault == f.Number {
			return fmt.Sprintf("#mark-%d", m.Number)
		}
	}
	return ""
}

// phaseData is the bar of one phase: how many requests were issued, how many of them were servable,
// and how many of those were served.
type phaseData struct {
	From     float64 `json:"from"`
	To       float64 `json:"to"`
	Faults   []int   `json:"faults"` // the numbers of the active ones
	Asked    int     `json:"asked"`
	Servable int     `json:"servable"`
	Served   int     `json:"served"`
}

// phaseBars assigns requests to phases by invocation time. Phases without requests have no bar.
func phaseBars(s result.Story) ([]phaseData, string) {
	all := make([]phaseData, len(s.Phases))
	numbers := map[int]int{} // by ID
	for _, f := range faultSpans(s) {
		numbers[f.ID] = f.Number
	}
	for i, p := range s.Phases {
		all[i] = phaseData{From: millis(p.At), To: millis(phaseEnd(s, i))}
		for _, a := range p.Active {
			all[i].Faults = append(all[i].Faults, numbers[a.ID])
		}
	}
	i := 0
	for _, o := range s.Ops { // in order of invocation, as phases are
		for i+1 < len(all) && s.Phases[i+1].At <= o.Invoked.Time {
			i++
		}
		all[i].Asked++
		if s.Servability.Servable(o.Node, o.Invoked.Time) {
			all[i].Servable++
			if o.Served() {
				all[i].Served++
			}
		}
	}
	all = slices.DeleteFunc(all, func(d phaseData) bool { return d.Asked == 0 })
	if len(all) <= maxPhases {
		return all, ""
	}
	note := fmt.Sprintf("These are the %d of %d phases with the shortest bars.", maxPhases, len(all))
	slices.SortStableFunc(all, func(a, b phaseData) int {
		return cmp.Compare(figures.Share(float64(a.Served), a.Servable), figures.Share(float64(b.Served), b.Servable))
	})
	all = all[:maxPhases]
	slices.SortStableFunc(all, func(a, b phaseData) int { return cmp.Compare(a.From, b.From) })
	return all, note
}
