package registers

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/maelstrom/workbench/checker"
)

func TestHardJobsDoNotStarveOthers(t *testing.T) {
	t.Parallel()
	const easy, medium, endless = time.Millisecond, 10 * time.Second, time.Hour
	many := slices.Repeat([]time.Duration{easy}, 500)
	for _, needs := range [][]time.Duration{
		{endless, endless, easy},
		{endless, endless, medium},
		slices.Concat([]time.Duration{medium}, many, []time.Duration{endless, endless}),
		append(slices.Repeat([]time.Duration{endless}, 500), easy),
		{limit - time.Second/2},
	} {
		synctest.Test(t, func(t *testing.T) {
			finished, jobs := make([]bool, len(needs)), make([]job, len(needs))
			for i, need := range needs {
				jobs[i] = func(deadline time.Time) bool {
					finished[i] = need <= time.Until(deadline)
					time.Sleep(min(need, time.Until(deadline)))
					return finished[i]
				}
			}
			start := time.Now()
			schedule(jobs, 2, start.Add(limit))
			if took := time.Since(start); took > limit {
				t.Errorf("%d jobs took %v", len(needs), took)
			}
			for i, need := range needs {
				if finished[i] != (need != endless) {
					t.Errorf("job %d of %d needs %v; finished: %t",
						i, len(needs), need, finished[i])
				}
			}
		})
	}
}

func TestOneDeadlineCoversBothVerdicts(t *testing.T) {
	t.Parallel()
	r := checkBoth(map[int][]*Access{0: script(t, flipFlop)}, time.Now())
	if r.Strict.Verdict != checker.Unknown || r.Official.Verdict != checker.Unknown {
		t.Errorf("a search ran after the deadline: %+v", r)
	}
}

// The report tells the user to start with the first anomaly, so that must be a proven one.
func TestViolationPrecedesUndecidedKeys(t *testing.T) {
	t.Parallel()
	byKey := map[int][]*Access{0: script(t, flipFlop), 1: script(t, "A read;A ok 3")}
	r := checkKeys(byKey, strict, time.Now())
	if got := r.Kinds(); !slices.Equal(got, []string{NotLinearizable, Undecided}) {
		t.Fatal(got)
	}
	if story := r.Anomalies[1].Story[0]; strings.HasSuffix(story, ".") {
		t.Errorf("the reason adds its own full stop to %q", story)
	}
}

func TestLaterAttemptKeepsAViolation(t *testing.T) {
	t.Parallel()
	undecided := checkKey(script(t, flipFlop), strict, time.Now())
	f := undecided
	f.update(finding{violation: &violation{}})
	f.update(undecided)
	if undecided.verdict() != checker.Unknown || f.verdict() != checker.Invalid {
		t.Errorf("a violation, and then an attempt that is %s, give %s",
			undecided.verdict(), f.verdict())
	}
}
