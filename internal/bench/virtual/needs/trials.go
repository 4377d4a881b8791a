package needs

import (
	"cmp"

	"maelraft/internal/bench/virtual"
	"maelraft/internal/bench/virtual/story"
)

// maxAdded limits the deliveries that a trial adds, because nodes may answer each other in a loop.
const maxAdded = 10 * maxSteps

// trials plays changed schedules. One with another finding than the examined one proves nothing:
// neither that the changed event is needed, nor that it is not.
type trials struct {
	driver  *virtual.Driver
	finding virtual.Finding
	err     error // the first one; no trial follows it
}

// try returns the run of a schedule if that has a wanted finding, and otherwise nil.
func (t *trials) try(s virtual.Schedule, isWanted func(virtual.Finding) bool) *run {
	var c *virtual.Cluster
	if t.err == nil {
		c, t.err = t.driver.Try(s, isWanted)
	}
	if c == nil {
		return nil
	}
	played := c.Schedule()
	return &run{played, story.Of(c, len(played.Actions)).Turns()}
}

func anyFinding(virtual.Finding) bool { return true }

// isSame reports whether a finding is the examined one. The name of an anomaly depends on which
// other operations have been answered, so all anomalies count as one.
func (t *trials) isSame(f virtual.Finding) bool {
	areAnomalies := f.IsAnomaly() && t.finding.IsAnomaly()
	return f.Rule == t.finding.Rule || areAnomalies
}

// isClean reports whether a schedule has no finding.
func (t *trials) isClean(s virtual.Schedule) bool { return t.try(s, anyFinding) == nil }

// stays reports whether a schedule has the same finding.
func (t *trials) stays(s virtual.Schedule) bool { return t.try(s, t.isSame) != nil }

// A relay changes a schedule while it is played.
type relay struct {
	// delivers selects the messages that arrive as soon as they are sent. So do all messages that
	// they cause.
	delivers func(*virtual.Message) bool
	// skips, if set, selects the steps to leave out.
	skips func(c *virtual.Cluster, step int) bool
}

// relayed returns the schedule that a relay makes of s.
func (t *trials) relayed(s virtual.Schedule, r relay) virtual.Schedule {
	if t.err != nil {
		return s
	}
	c, err := t.driver.StartFor(s)
	lastOwn := 0 // higher IDs are those of added deliveries
	for _, a := range s.Actions {
		lastOwn = max(lastOwn, a.ID)
	}
	var actions []virtual.Action
	do := func(a virtual.Action) {
		actions = append(actions, a)
		_, err = c.Do(a)
	}
	added, seen := 0, 0
	for i := 0; err == nil && i < len(s.Actions); i++ {
		if r.skips == nil || !r.skips(c, i+1) {
			do(s.Actions[i])
		}
		for ; err == nil && seen < len(c.Messages()) && added < maxAdded; seen++ {
			if m := c.Messages()[seen]; !m.Delivered() && (m.Cause > lastOwn || r.delivers(m)) {
				added++
				do(virtual.Action{ID: lastOwn + added, Do: virtual.Deliver, Message: m.Name})
			}
		}
	}
	s.Actions, t.err = actions, cmp.Or(t.err, err)
	return s
}
