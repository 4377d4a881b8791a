package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"maelraft/maelstrom/workbench/faults"
	"maelraft/maelstrom/workbench/figures"
)

const (
	// maxFaults is how many faults are listed and shaded.
	maxFaults = 300
	// maxPhases is how many phases get a bar.
	maxPhases = 60
	// maxWho limits the description of a fault's targets, in bytes.
	maxWho = 300
)

// faultRow is a line of the list of faults; numbers start at 1.
type faultRow struct {
	Number   int
	Kind     string
	From, To time.Duration
	Leader   string
	Who      string
	Outage   string // the longest that overlaps the fault
	Lost     bool   // see faultData
}

// faultData is a fault in the charts.
type faultData struct {
	Number int     `json:"number"`
	Kind   string  `json:"kind"`
	From   float64 `json:"from"`
	To     float64 `json:"to"`
	Who    string  `json:"who"`
	Lost   bool    `json:"lost"` // the fault separated a known leader from the majority
}

func (f faultRow) data() faultData {
	return faultData{f.Number, f.Kind, millis(f.From), millis(f.To), f.Who, f.Lost}
}

// Lasted is how long the fault was active.
func (f faultRow) Lasted() time.Duration { return f.To - f.From }

// phaseEnd is when the i-th phase ended.
func (s Story) phaseEnd(i int) time.Duration {
	if i+1 < len(s.Phases) {
		return s.Phases[i+1].At
	}
	return max(s.End, s.Phases[i].At)
}

func faultRows(s Story) ([]faultRow, string) {
	var rows []faultRow
	number := 0
	outages := s.FindOutages()
	for i, p := range s.Phases {
		if p.Kind == "" {
			continue
		}
		number++
		if number > maxFaults {
			continue
		}
		row := faultRow{Number: number, Kind: p.Kind, From: p.At, To: s.phaseEnd(i), Leader: p.Leader, Who: clip(describeTargets(p, s.Nodes), maxWho)}
		row.Lost = p.StartsFault() && p.At <= s.End && s.TakesLeader(p)
		if o := figures.Longest(outages, figures.Span{From: row.From, To: row.To}); o.Length > 0 {
			row.Outage = fmt.Sprintf("%.0f ms", o.MS())
		}
		rows = append(rows, row)
	}
	if number > maxFaults {
		return rows, fmt.Sprintf("The first %d of %d faults are listed and shaded.", maxFaults, number)
	}
	return rows, ""
}

// describeTargets describes the nodes and links that the active faults affect.
func describeTargets(p faults.Phase, nodes []string) string {
	var parts []string
	if len(p.Nodes) > 0 {
		parts = append(parts, "at "+strings.Join(p.Nodes, " "))
	}
	switch cuts := p.Grudge.Words(nodes); {
	case len(p.LinkFaults) > 0:
		parts = append(parts, p.LinkFaults...)
		if len(p.Grudge) > 0 {
			parts = append(parts, "cut: "+cuts)
		}
	case len(p.Nodes) > 0:
		parts = append(parts, "links: "+cuts)
	default:
		return cuts
	}
	return strings.Join(parts, "; ")
}

// phaseData is the bar of one phase: how many requests were issued, how many of them were servable,
// and how many of those were served.
type phaseData struct {
	From     float64 `json:"from"`
	To       float64 `json:"to"`
	Kind     string  `json:"kind"`  // "" between faults
	Fault    int     `json:"fault"` // its number, or 0
	Asked    int     `json:"asked"`
	Servable int     `json:"servable"`
	Served   int     `json:"served"`
}

// phaseBars assigns requests to phases by invocation time. Phases without requests have no bar.
func phaseBars(s Story) ([]phaseData, string) {
	all := make([]phaseData, len(s.Phases))
	fault := 0
	for i, p := range s.Phases {
		all[i] = phaseData{From: millis(p.At), To: millis(s.phaseEnd(i)), Kind: p.Kind}
		if p.Kind != "" {
			fault++
			all[i].Fault = fault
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
