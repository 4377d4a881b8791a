package series

import (
	"slices"

	"maelraft/internal/bench/raft/course"
	"maelraft/internal/bench/result"
	"maelraft/internal/bench/result/subject"
	"maelraft/internal/bench/store"
)

// showGrade opens the page of a stage's test with the verdict, the missed check and the hints that
// the terminal shows. A stage requires evidence, so a test can fail it without being invalid.
func showGrade(s course.Stage, test course.Test, page result.Story) result.Story {
	r := &page.Result
	endedEarly := slices.ContainsFunc(r.Causes,
		func(c result.Cause) bool { return c.Subject.Kind == subject.Failure })
	checks := s.Check(test, *r, nil)
	if endedEarly || checks.Passed() { // the cause of an early end already opens the page
		return page
	}
	missed := firstMissed(checks, s.Hints(checks, *r))
	missed.Verdict = stageVerdict(checks, []store.Result{{Result: *r}})
	if r.Verdict == missed.Verdict && len(r.Findings) > 0 {
		r.Findings = slices.Clone(r.Findings)
		if first := &r.Findings[0]; first.Advice == "" {
			first.Advice = missed.Advice
		}
		return page
	}
	// The grade is the same by both sets of rules.
	r.Verdict, r.Official, r.Strict = missed.Verdict, missed.Verdict, missed.Verdict
	r.Findings = append([]result.Finding{missed}, r.Findings...)
	return page
}
