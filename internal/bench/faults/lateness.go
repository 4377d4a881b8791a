package faults

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"maelraft/internal/base/printable"
)

// lateLimit is how late the start or the end of a fault may be without a note in the result. It is
// well above the time that pausing or restarting the nodes of a small cluster takes.
const lateLimit = 200 * time.Millisecond

// lateStep is a start or an end that was more than lateLimit late, or that never came.
type lateStep struct {
	line  int    // of the plan, or 0 if the fault is drawn
	fault string // its name in --nemesis
	ends  bool
	due   time.Duration
	by    time.Duration // or never
}

// never is the lateness of a step that was not played.
const never = time.Duration(1<<63 - 1)

// noteDrawn keeps the start or end of a drawn fault that has just come, if it is late.
func (n *Nemesis) noteDrawn(e *episode, ends bool, due time.Duration) {
	n.noteLate(lateStep{fault: e.Fault, ends: ends, due: due, by: n.Recorder.Now() - due})
}

// noteUnplayed keeps the start or end of a drawn fault that the end of the load has prevented, if
// it was late by then.
func (n *Nemesis) noteUnplayed(fault string, ends bool, due time.Duration) {
	if n.Recorder.Now()-due > lateLimit {
		n.noteLate(lateStep{fault: fault, ends: ends, due: due, by: never})
	}
}

// notePlanned keeps the start or end of a line, if it is late by the given time.
func (n *Nemesis) notePlanned(s step, by time.Duration) {
	n.noteLate(lateStep{line: s.line.Number, ends: s.ends, due: s.due(), by: by})
}

// noteStart keeps the start of a line that is over, if it was late. That is not known earlier,
// because a pause waits for a node that is down or starting.
func (n *Nemesis) noteStart(s step) {
	n.mu.Lock()
	began := s.episode.began // 0 if it never has, which Missed reports
	n.mu.Unlock()
	n.notePlanned(step{line: s.line}, began-s.line.From)
}

// noteRest keeps what is late among the steps that the load has left. An error or the user may have
// ended it early, so a step that was not due yet does not count.
func (n *Nemesis) noteRest(steps agenda, now time.Duration) {
	for _, s := range steps {
		if !s.ends {
			continue // Missed reports it
		}
		n.noteStart(s)
		if s.due() < n.Limit && now-s.due() > lateLimit {
			n.notePlanned(s, never)
		}
	}
}

func (n *Nemesis) noteLate(s lateStep) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if s.by > lateLimit {
		n.late = append(n.late, s)
	}
}

// Lateness returns a note on the faults that have not kept to their times, or "". It names the
// worst case.
func (n *Nemesis) Lateness() string {
	n.mu.Lock()
	defer n.mu.Unlock()
	if len(n.late) == 0 {
		return ""
	}
	worst := slices.MaxFunc(n.late, func(a, b lateStep) int { return cmp.Compare(a.by, b.by) })
	if len(n.late) == 1 && worst.by == never {
		return worst.text() + "."
	}
	if len(n.late) == 1 {
		return fmt.Sprintf("%s; up to %d ms counts as on time.", worst.text(),
			lateLimit.Milliseconds())
	}
	return fmt.Sprintf("%s, and %s missing or over %d ms late.", worst.text(),
		printable.Count(len(n.late)-1, "more start or end was", "more starts or ends were"),
		lateLimit.Milliseconds())
}

func (s lateStep) text() string {
	what, event := fmt.Sprintf("line %d of the plan", s.line), "start"
	if s.line == 0 {
		what = "a fault (" + s.fault + ")"
	}
	if s.ends {
		event = "end"
	}
	subject := fmt.Sprintf("The %s of %s, due at %s,", event, what, inSeconds(s.due))
	if s.by == never {
		return subject + " never came"
	}
	return fmt.Sprintf("%s came %d ms late", subject, s.by.Milliseconds())
}

// inSeconds formats a time of the test with the precision of a stored plan.
func inSeconds(at time.Duration) string {
	return fmt.Sprintf("%g s", float64(at.Milliseconds())/1000)
}
