package registers

import (
	"slices"
	"strings"
	"testing"

	"maelraft/internal/bench/checker"
)

// Each job gets the same quotas on any number of workers.
func TestHardJobsDoNotStarveOthers(t *testing.T) {
	t.Parallel()
	const easy, medium, endless = checkSteps / 60_000, checkSteps / 6, 60 * checkSteps
	many := slices.Repeat([]int64{easy}, 500)
	for _, needs := range [][]int64{
		{endless, endless, easy},
		{endless, endless, medium},
		slices.Concat([]int64{medium}, many, []int64{endless, endless}),
		append(slices.Repeat([]int64{endless}, 500), easy),
		{checkSteps - 1},
	} {
		run := func(workers int) (offered []int64) {
			offered, jobs, all := make([]int64, len(needs)), make([]job, len(needs)), plenty()
			for i, need := range needs {
				jobs[i] = func(q *quota) bool {
					offered[i] = q.left
					q.use(min(need, q.left))
					return need <= offered[i]
				}
			}
			if schedule(jobs, workers, all); all.left < 0 {
				t.Errorf("%d jobs took %d steps too many", len(needs), -all.left)
			}
			return offered
		}
		offered := run(1)
		if !slices.Equal(offered, run(8)) {
			t.Errorf("the quotas of %d jobs depend on the workers", len(needs))
		}
		for i, need := range needs {
			if need != endless && offered[i] < need {
				t.Errorf("job %d of %d needs %d steps, and got %d", i, len(needs), need, offered[i])
			}
		}
	}
}

func TestHardKeyGetsTheStepsThatOthersLeave(t *testing.T) {
	t.Parallel()
	hard := bigHistory(200, perKey, 5, 0)
	byKey := map[int][]*Access{0: hard}
	for key := range 10 {
		byKey[key+1] = script(t, "A write 1;A ok")
	}
	steps := stepsOf(func(q *quota) { checkKey(hard, strict, q) })
	if r := checkKeys(byKey, strict, &quota{left: 3 * steps}); r.Verdict != checker.Valid {
		t.Error(r)
	}
}

func TestOneQuotaCoversBothVerdicts(t *testing.T) {
	t.Parallel()
	r := checkBoth(map[int][]*Access{0: script(t, flipFlop)}, &quota{})
	if r.Strict.Verdict != checker.Unknown || r.Official.Verdict != checker.Unknown {
		t.Errorf("a search ran without steps: %+v", r)
	}
}

// The report tells the user to start with the first anomaly, so that must be a proven one.
func TestViolationPrecedesUndecidedKeys(t *testing.T) {
	t.Parallel()
	byKey := map[int][]*Access{0: script(t, flipFlop), 1: script(t, "A read;A ok 3")}
	r := checkKeys(byKey, strict, &quota{})
	if got := r.Kinds(); !slices.Equal(got, []string{NotLinearizable, Undecided}) {
		t.Fatal(got)
	}
	if story := r.Anomalies[1].Story.Strings()[0]; strings.HasSuffix(story, ".") {
		t.Errorf("the reason adds its own full stop to %q", story)
	}
}

func TestLaterAttemptKeepsAViolation(t *testing.T) {
	t.Parallel()
	undecided := checkKey(script(t, flipFlop), strict, &quota{})
	f := undecided
	f.update(finding{violation: &violation{}})
	f.update(undecided)
	if undecided.verdict() != checker.Unknown || f.verdict() != checker.Invalid {
		t.Errorf("a violation, and then an attempt that is %s, give %s",
			undecided.verdict(), f.verdict())
	}
}
