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
	maxFaults = maxEvents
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

// faultRow is a fault, a change of the members or a crash, in the table of faults and in the
// charts. Times are in milliseconds.
type faultRow struct {
	Number int     `json:"number"` // of a fault, and otherwise 0
	Label  string  `json:"label"`  // that number, or "c1" for the first change
	Kind   string  `json:"kind"`
	From   float64 `json:"from"`
	To     float64 `json:"to"`
	Who    string  `json:"who"`
	End    string  `json:"end,omitempty"` // of a change: done, refused or unknown
	Lost   bool    `json:"lost"`          // the fault separated a known leader from the majority
	Link   string  `json:"link"`          // to its messages, or "" if the page lacks them
	Line   int     `json:"-"`             // in the plan, or 0
	Leader string  `json:"-"`             // just before it, or ""
	Outage string  `json:"-"`             // the longest that overlaps it
}

// Seconds returns the start, the end and the length, as the table shows them.
func (f faultRow) Seconds() []float64 {
	return []float64{f.From / 1000, f.To / 1000, (f.To - f.From) / 1000}
}

func faultEvents(s result.Story) (all []event) {
	for _, f := range faultSpans(s) {
		start := s.Phases[f.first]
		row := &faultRow{
			Number: f.Number, Label: fmt.Sprint(f.Number), Kind: f.Name, Line: f.Line,
			Who:  describeTargets(f.Active),
			Lost: start.StartsFault() && f.From <= s.End && s.TakesLeader(start),
		}
		all = append(all, event{
			At: millis(f.From), To: millis(f.To), Kind: eventFault,
			Title: "Fault: " + describeFault(f.Active), row: row,
		})
	}
	return all
}

// phaseEnd is when the i-th phase ended.
func phaseEnd(s result.Story, i int) time.Duration {
	if i+1 < len(s.Phases) {
		return s.Phases[i+1].At
	}
	return max(s.End, s.Phases[i].At)
}

// addFaults adds the events that have a row in the table of faults, and a line in the charts.
func (p *view) addFaults(s result.Story, events []event) {
	if n := len(faultSpans(s)); n > maxEvents {
		p.FaultsNote = fmt.Sprintf("The first %d of %d faults are listed and shaded. ", maxEvents, n)
	}
	if m := s.Result.Figures.Membership; m != nil && m.Asked > maxEvents {
		p.FaultsNote += fmt.Sprintf("The first %d of %d changes are listed.", maxEvents, m.Asked)
	}
	outages := s.FindOutages()
	for _, e := range events {
		if e.row == nil {
			continue
		}
		row := *e.row
		row.From, row.To = e.At, e.To
		row.Link = cmp.Or(p.Data.linkToWindow(row.Number), e.Link)
		row.Leader = leaderBefore(events, e.At)
		span := figures.Span{From: fromMillis(e.At), To: fromMillis(e.To)}
		if o := figures.Longest(outages, span); o.Length > 0 {
			row.Outage = fmt.Sprintf("%.0f ms", o.MS())
		}
		p.Data.Faults = append(p.Data.Faults, row)
		p.HasLines = p.HasLines || row.Line > 0
	}
}

// linkToWindow returns the address of a fault's start in the Lamport diagram, or "".
func (d *chartData) linkToWindow(number int) string {
	label := faultLabel(number)
	if slices.ContainsFunc(d.Windows, func(w windowData) bool { return w.Label == label }) {
		return fmt.Sprintf("#fault-%d", number)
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
