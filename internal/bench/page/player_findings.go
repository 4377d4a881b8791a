package page

import (
	"slices"

	"maelraft/internal/bench/history"
	"maelraft/internal/bench/result"
	"maelraft/internal/bench/result/subject"
	"maelraft/internal/bench/summary"
)

// markOperation is an operation of a finding. The charts may lack it, because they have only a
// sample of the load, and no final operations.
type markOperation struct {
	Sent   float64 `json:"sent"`
	End    float64 `json:"end"`
	Node   string  `json:"node"`
	Client string  `json:"client"`
	Text   string  `json:"text"`
	// Ending is one of endOK and its siblings.
	Ending int `json:"ending"`
	// Blame is "wrong", "conflicting" if it is one of several that cannot all be right, or "".
	Blame string `json:"blame"`
}

// findingEvents marks each finding that has a time, and the further violations of Raft's rules.
func findingEvents(s result.Story) (all []event) {
	shown := shownFindings(s.Result)
	for _, broken := range s.Result.Raft.CausesFirst() {
		m := event{
			At: millis(broken.At), Kind: eventAnomaly, Title: broken.Title(), Text: broken.Text,
			Nodes: broken.Nodes, Messages: broken.Messages,
		}
		m.rank = 1 + slices.IndexFunc(shown, func(f shownFinding) bool {
			return f.Raft != nil && f.Raft.Rule == broken.Rule && f.Raft.At == broken.At
		})
		all = append(all, m)
	}
	for i, f := range shown {
		m := event{At: millis(s.End), Kind: eventAnomaly, Title: f.Name, Text: f.Text, rank: i + 1}
		switch {
		case f.Raft != nil:
			continue
		case s.Crash != nil && f.Subject.Kind == subject.Failure:
			m.addCrash(s)
		case f.Violation != nil:
			m.At, m.Nodes = millis(f.Violation.At), []string{f.Violation.Node}
		case len(f.Wrong) > 0:
			m.addOperations(f)
		case f.Anomaly == nil:
			continue
		}
		if m.Title == "" {
			m.Title, m.Text = f.Text, ""
		}
		all = append(all, m)
	}
	return withoutLeadingText(all, shown)
}

// withoutLeadingText removes the text that stands just above the player. A crash keeps it, because
// the advice may hide its exception there.
func withoutLeadingText(all []event, shown []shownFinding) []event {
	for i, m := range all {
		if m.rank > 0 && shown[m.rank-1].Leads && m.Kind != eventCrash {
			all[i].Text = ""
		}
	}
	return all
}

// addCrash turns the event of a finding into the crash that the finding reports.
func (m *event) addCrash(s result.Story) {
	node := s.Crash.Node
	m.Kind, m.Title, m.Nodes = eventCrash, "Crash of "+node, []string{node}
	m.At, m.To = millis(s.Crash.At), millis(max(s.Crash.At, s.End))
	m.row = &faultRow{Label: "!", Kind: "crash", Who: node}
}

// addOperations adds the last operations of a finding, and moves the mark to the time at which its
// last offending operation completes.
func (m *event) addOperations(f shownFinding) {
	last := f.blamed[len(f.blamed)-1]
	m.At = millis(last.Returned.Time)
	ops := history.ByReturn(f.Wrong)
	end := max(slices.Index(ops, last)+1, min(len(ops), maxCaseOps))
	blame := "wrong"
	if f.Anomaly != nil && len(f.blamed) > 1 {
		blame = "conflicting"
	}
	for _, o := range ops[max(end-maxCaseOps, 0):end] {
		cited := markOperation{
			Sent: millis(o.Invoked.Time), End: millis(o.Returned.Time), Node: o.Node,
			Client: o.Client, Text: summary.Clip(opText(o), maxPointText), Ending: endOf(o),
		}
		if slices.Contains(f.blamed, o) {
			cited.Blame, m.Nodes = blame, append(m.Nodes, o.Node)
		}
		m.Operations = append(m.Operations, cited)
	}
}
