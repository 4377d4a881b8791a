package page

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"maelraft/internal/bench/result"
	"maelraft/internal/bench/summary"
)

const (
	// maxEvents limits the events of each source, and maxMarkText the bytes of each one's text.
	maxEvents, maxMarkText = 300, 600
	// maxCaptionText limits the bytes of a caption's text. The last caption of a search has an
	// action, the finding, and what the run needs.
	maxCaptionText = 1000
)

// The kinds of events. The scripts and the style sheets depend on these values.
const (
	eventAnomaly = "anomaly"
	eventStep    = "step"
	eventCaption = "caption"
	eventFault   = "fault"
	eventChange  = "change" // of the members
	eventCrash   = "crash"
	eventLeader  = "leader"
)

// event is something that has happened in a run. The page has one list of them, from which the
// tables, the charts and the player draw. The player calls them marks. Times are in milliseconds.
type event struct {
	At float64 `json:"at"`
	// To is the end of a fault, a change, a crash or a leadership, and Term the leader's term.
	To    float64  `json:"to,omitempty"`
	Term  int64    `json:"term,omitempty"`
	Kind  string   `json:"kind"`
	Title string   `json:"title"`
	Text  string   `json:"text"`
	Code  string   `json:"code,omitempty"`
	Nodes []string `json:"nodes,omitempty"`
	// Messages has the ids of the messages that prove a finding.
	Messages   []int           `json:"messages,omitempty"`
	Operations []markOperation `json:"operations,omitempty"`
	// Link is its address in the player, or "" if the player lacks its moment.
	Link string `json:"-"`
	// rank is the position of its finding in shownFindings, from 1, and 0 for other events.
	rank int
	// row is set if the table of faults and the charts have the event.
	row *faultRow
	// First is set on the mark of the problem to start with.
	First bool `json:"first,omitempty"`
	// Stop is set on the last mark of a scenario that was not reached.
	Stop bool `json:"stop,omitempty"`
}

// listEvents returns all events in order of time, and the index of the one at which the player
// opens: a narrated run's first caption, or else the first finding, or else the end of the first
// scenario that was not reached, or else the first caption, or else the first fault, change or step
// of a scenario, or -1. The last two arguments come from the messages, and may be nil.
func listEvents(
	s result.Story, lastDrops map[string]time.Duration, leaders []event,
) (all []event, opening int) {
	all = append([]event{}, leaders...)
	for _, source := range [][]event{
		faultEvents(s), changeEvents(s), stepEvents(s.Result), stopEvents(s, lastDrops),
		captionEvents(s), findingEvents(s),
	} {
		all = append(all, source[:min(len(source), maxEvents)]...)
	}
	slices.SortStableFunc(all, func(a, b event) int { return cmp.Compare(a.At, b.At) })
	for i := range all {
		m := &all[i]
		limit := maxMarkText
		if m.Kind == eventCaption {
			limit = maxCaptionText
		}
		m.Title = summary.Clip(m.Title, maxMarkText)
		m.Text = summary.Clip(m.Text, limit)
	}
	caption := slices.IndexFunc(all, func(m event) bool { return m.Kind == eventCaption })
	problem := firstProblem(all)
	if problem >= 0 {
		all[problem].First = true
	}
	switch {
	case s.IsNarrated():
		return all, caption
	case problem >= 0:
		return all, problem
	case caption >= 0:
		return all, caption
	}
	return all, slices.IndexFunc(all, func(m event) bool { return m.Kind != eventLeader })
}

// addEvents gives the events their links, and adds them to the findings, the tables and the charts.
// The page must have its messages.
func (p *view) addEvents(s result.Story) {
	player := &p.Data.Player
	for i := range player.Marks {
		e := &player.Marks[i]
		if player.From <= e.At && e.At <= player.To {
			e.Link = fmt.Sprintf("#mark-%d", i)
		}
		switch {
		case e.rank > 0 && e.Link != "":
			p.Findings[e.rank-1].Mark = i
		case e.Kind == eventStep:
			p.Steps = append(p.Steps, *e)
		case e.Kind == eventCaption:
			p.Captions = append(p.Captions, *e)
		}
	}
	p.addFaults(s, player.Marks)
}

// firstProblem returns the index of the mark of the first finding that has one, or else of the
// first stop, or -1.
func firstProblem(all []event) int {
	first := -1
	for i, m := range all {
		if m.rank > 0 && (first < 0 || m.rank < all[first].rank) {
			first = i
		}
	}
	if first >= 0 {
		return first
	}
	return slices.IndexFunc(all, func(m event) bool { return m.Stop })
}

// stopEvents marks the end of each scenario that was not reached. A scenario's period includes the
// recovery of the cluster, so the mark is at its last dropped message if no step follows that.
func stopEvents(s result.Story, lastDrops map[string]time.Duration) (all []event) {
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
		all = append(all, event{
			At: millis(at), Kind: eventStep, Title: scenario.Name + " was not reached",
			Text: scenario.Why, Stop: true,
		})
	}
	return all
}

func stepEvents(r result.Result) (all []event) {
	for _, scenario := range r.Scenarios {
		for i, step := range scenario.Steps {
			title := fmt.Sprintf("%s, step %d of %d", scenario.Name, i+1, len(scenario.Steps))
			all = append(all, event{At: millis(step.At), Kind: eventStep, Title: title, Text: step.Text})
		}
	}
	return all
}

func captionEvents(s result.Story) (all []event) {
	for _, c := range s.Captions {
		all = append(all, event{
			At: millis(c.At), Kind: eventCaption, Title: c.Text, Text: c.Text, Code: c.Code,
		})
	}
	return all
}
