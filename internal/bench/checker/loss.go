package checker

import (
	"fmt"
	"slices"

	"maelraft/internal/bench/history"
)

// Loss is the extent of lost data.
type Loss struct {
	Lost []*history.Op // the acknowledged writes that are lost
	Of   int           // the number of all acknowledged writes
	Noun string        // the singular for one of them
	From string        // what lacks them
}

// SizeLoss describes a loss in the anomalies of some names that have no Meaning yet.
func (r *Reading) SizeLoss(l Loss, names ...string) {
	if len(l.Lost) == 0 {
		return
	}
	meaning, first := l.describe(), history.ByReturn(l.Lost)[0]
	for i, a := range r.Anomalies {
		if a.Meaning == "" && slices.Contains(names, a.Name) {
			r.Anomalies[i].Meaning, r.Anomalies[i].FirstLost = meaning, first
		}
	}
}

// describe says how many writes are lost, and when they were acknowledged.
func (l Loss) describe() string {
	lost := history.ByReturn(l.Lost)
	from := fmt.Sprintf("%.1f", lost[0].Returned.Time.Seconds())
	to := fmt.Sprintf("%.1f", lost[len(lost)-1].Returned.Time.Seconds())
	when := fmt.Sprintf(", between %s and %s s", from, to)
	switch {
	case lost[0].Untimed:
		when = ""
	case from == to:
		when = fmt.Sprintf(", at %s s", from)
	}
	if l.Of > 1 {
		l.Noun += "s"
	}
	verb := "are"
	if len(lost) == 1 {
		verb = "is"
	}
	return fmt.Sprintf("%d of %d acknowledged %s %s lost%s: missing from %s.",
		len(lost), l.Of, l.Noun, verb, when, l.From)
}

// Lead moves the anomalies of some names to the front. They otherwise keep their order.
func (r *Reading) Lead(names ...string) {
	var first, others []Anomaly
	for _, a := range r.Anomalies {
		if slices.Contains(names, a.Name) {
			first = append(first, a)
		} else {
			others = append(others, a)
		}
	}
	r.Anomalies = append(first, others...)
}
