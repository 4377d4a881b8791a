// Package campaign runs one test for each seed of a range, several at a time. It prints the
// progress and a summary; the caller supplies the test. The manual is in docs/bench/campaigns.md.
package campaign

import (
	"cmp"
	"context"
	"io"
	"slices"
	"time"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/cluster/load"
	"maelraft/internal/bench/figures"
)

// Outcome is what a campaign keeps of one test.
type Outcome struct {
	Seed    uint64
	Verdict checker.Verdict
	// Aborted reports that an error, such as the crash of a node, ended the test. Verdict is then
	// unknown.
	Aborted bool
	// Crashed reports that this error was a crash.
	Crashed bool
	// Busy reports that the machine was too busy during the test.
	Busy bool
	// Finding is the first finding of a test that is not valid, in one line.
	Finding string
	// Reasons explain a verdict that is not valid.
	Reasons []string
	// Leniency is the note on the first leniency of the bench, or "".
	Leniency string
	// Command repeats the test, and Report is the path of its report.
	Command, Report string

	Violations int
	Figures    figures.Figures
	Finals     load.Finals
}

// noVerdict is the label of an aborted test.
const noVerdict = "no verdict"

// label returns the word for the outcome in the output.
func (o Outcome) label() string {
	if o.Aborted {
		return noVerdict
	}
	return string(o.Verdict)
}

// Campaign configures a campaign.
type Campaign struct {
	Seeds Seeds
	// Parallel is the maximum number of concurrent tests, at least 1.
	Parallel int
	// BusyAdvice is what the summary recommends if the machine was too busy.
	BusyAdvice string
	// Test runs the test of one seed. It must return soon after ctx is canceled, and leave nothing
	// running. An error means that no other seed can be tested either, and ends the campaign.
	Test func(ctx context.Context, seed uint64) (Outcome, error)
	// Progress receives the progress. If Terminal is set, its last line is rewritten in place.
	Progress io.Writer
	Terminal bool
}

// finished is the return of one call of Campaign.Test.
type finished struct {
	Outcome
	err error
}

// Run starts the seeds in ascending order, and returns when every test that it started has
// returned. If ctx is canceled or a test returns an error, the summary covers the tests so far.
func (c Campaign) Run(ctx context.Context) (Summary, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	s, begun := Summary{Seeds: c.Seeds, Parallel: c.Parallel, busyAdvice: c.BusyAdvice}, time.Now()
	p := newProgress(c.Progress, c.Terminal)
	defer p.stop()
	done := make(chan finished)
	var failure error
	for started, running := uint64(0), 0; ; {
		for ; running < c.Parallel && started < c.Seeds.Count() && ctx.Err() == nil; started++ {
			running++
			go func(seed uint64) {
				outcome, err := c.Test(ctx, seed)
				done <- finished{outcome, err}
			}(c.Seeds.First + started)
		}
		if running == 0 {
			break
		}
		select {
		case <-p.ticker.C:
			p.status(s, running)
		case f := <-done:
			running--
			switch {
			case f.err != nil:
				failure = cmp.Or(failure, f.err)
				cancel()
			case ctx.Err() != nil && f.Verdict == checker.Unknown: // it was cut short
			default:
				s.add(f.Outcome)
				p.finished(s, f.Outcome)
			}
		}
	}
	slices.SortFunc(s.Outcomes, func(a, b Outcome) int { return cmp.Compare(a.Seed, b.Seed) })
	s.Unfinished = c.Seeds.Count() - uint64(len(s.Outcomes))
	s.Seconds = time.Since(begun).Seconds()
	s.Figures = combine(s.Outcomes)
	return s, failure
}
