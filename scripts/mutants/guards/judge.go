package main

import (
	"context"
	"fmt"
	"slices"
	"time"

	"maelraft/internal/testkit/mutant"
)

// verdict is the fate of a mutant.
type verdict struct {
	condition
	reason    reason  // zero if it is not listed
	outcome   outcome // passed if it has survived
	killer    *test
	isReached bool
	problem   string // empty if the outcome agrees with the list
}

// confirmations is how often in a row a test must fail to refute a listed reason. A seed does not
// fix the order of goroutines, so a harmless mutant may fail a test by chance.
const confirmations = 5

// judge runs the tests that reach a mutant until one fails repeat times in a row.
func (s *suite) judge(
	ctx context.Context, c condition, packages []string, why reason, repeat int,
) (v verdict, err error) {
	v = verdict{condition: c, reason: why}
	if why.kind != "" {
		repeat = max(repeat, confirmations)
	}
	for _, t := range s.tests {
		if !t.reaches(c) || !slices.Contains(packages, t.pkg) {
			continue
		}
		v.isReached = true
		if v.outcome, err = s.tryRepeatedly(ctx, t, c, repeat); err != nil {
			return v, err
		}
		if v.outcome != passed {
			v.killer = t
			break
		}
	}
	v.problem, err = s.compareWithList(ctx, v)
	return v, err
}

// compareWithList returns what is wrong with a mutant's entry in the list of survivors, or "".
func (s *suite) compareWithList(ctx context.Context, v verdict) (string, error) {
	switch {
	case v.outcome == passed && v.reason.kind == "":
		return "add a test, or list it in " + survivorsDir, nil
	case v.outcome == failed && v.reason.kind != "":
		return "it no longer survives, so remove it from " + survivorsDir, nil
	case v.reason.test == "":
		return "", nil
	}
	for _, t := range s.tests {
		if t.pkg == v.reason.pkg && t.name == v.reason.test {
			if got, err := s.try(ctx, t, v.condition); got != passed || err != nil {
				return "", err
			}
			return fmt.Sprint(t, " does not catch it"), nil
		}
	}
	return fmt.Sprintf("%s has no test %s", v.reason.pkg, v.reason.test), nil
}

func (s *suite) tryRepeatedly(
	ctx context.Context, t *test, c condition, repeat int,
) (got outcome, err error) {
	for range repeat {
		if got, err = s.try(ctx, t, c); got != failed || err != nil {
			break
		}
	}
	return got, err
}

// try runs a test with a mutant. A timeout counts only if the original code is then several times
// faster, because the machine may have become busy. Otherwise the mutant gets more time.
func (s *suite) try(ctx context.Context, t *test, c condition) (outcome, error) {
	maxCPU, maxElapsed := 5*time.Second+10*t.cpu, 20*time.Second+10*t.elapsed
	for range 3 {
		r, err := s.run(ctx, t, fmt.Sprint(mutant.Selected, "=", c.number), maxCPU, maxElapsed)
		if r.outcome != timedOut || err != nil {
			return r.outcome, err
		}
		r, err = s.run(ctx, t, mutant.Selected+"=0", maxCPU/4, maxElapsed/4)
		if r.outcome == passed || err != nil {
			return timedOut, err
		}
		maxCPU, maxElapsed = 2*maxCPU, 2*maxElapsed
	}
	return timedOut, fmt.Errorf("%v times out even without a mutant: the machine is too busy", t)
}
