package logs

import (
	"fmt"

	"maelraft/internal/bench/checker"
)

// chart plots the sends and polls of one log: the first with an anomaly, or else the busiest.
func (r *reading) chart() *checker.Chart {
	shown := r.first
	for _, l := range r.sorted() {
		if r.first == nil && (shown == nil || len(l.observations) > len(shown.observations)) {
			shown = l
		}
	}
	if shown == nil {
		return nil
	}
	sent := checker.Line{Name: "sent", Apart: true}
	polled := checker.Line{Name: "polled", Apart: true}
	for _, s := range shown.observations {
		if len(s.messages) == 0 {
			continue
		}
		p := checker.Point{
			At: s.Returned.Time, Low: float64(s.messages[0].Offset),
			High: float64(s.messages[0].Offset),
		}
		for _, m := range s.messages {
			p.Low, p.High = min(p.Low, float64(m.Offset)), max(p.High, float64(m.Offset))
		}
		line := &polled
		if s.sent {
			line = &sent
		}
		line.Points = append(line.Points, p)
	}
	return &checker.Chart{
		Title: fmt.Sprintf("The log of key %s", shown.key), Axis: "offset",
		Lines: []checker.Line{polled, sent},
		Note: "A point is an acknowledged send, at the time of its reply. A bar is a poll, from " +
			"the first offset that it returned to the last.",
	}
}
