package workbench

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"maelraft/maelstrom/workbench/checker"
	"maelraft/maelstrom/workbench/internal/campaign"
	"maelraft/maelstrom/workbench/report"
)

// outputFile holds what a test of a campaign would have printed.
const outputFile = "output.txt"

// campaignRunner runs the tests of --seeds.
type campaignRunner struct {
	opts Options
	run  func(context.Context, Options, io.Writer) (Result, error)

	mu      sync.Mutex
	tests   map[uint64]testGrade     // by seed
	answers map[uint64]report.Answer // likewise
	remarks report.Result            // the sums of addRemarks
}

// answer returns the answer of the first test with the worst finding, with the counts, and points
// store/latest to that test. If all tests are valid, it has the last test's report and the
// campaign's command.
func (x *campaignRunner) answer(s campaign.Summary, command string) report.Answer {
	a := report.Answer{Verdict: s.Verdict(), Repeat: command}
	if o, found := s.Decisive(); found {
		a = x.worstAnswer(s, o)
		linkFailure(x.opts.Store, a)
	} else if n := len(s.Outcomes); n > 0 {
		a.Report, a.Notes = s.Outcomes[n-1].Report, firstLeniency(s.Outcomes)
		a.Notes = append(x.remarks.Remarks(), a.Notes...)
	}
	a.Notes = append(a.Notes, s.Counts()...)
	return a
}

// worstAnswer returns the answer of the decisive test, unless another has a crash, or is invalid
// with a worse finding. The verdict remains that of the exit code.
func (x *campaignRunner) worstAnswer(s campaign.Summary, decisive campaign.Outcome) report.Answer {
	seeds := []uint64{decisive.Seed}
	for _, o := range s.Outcomes {
		if o.Crashed || o.Verdict == checker.Invalid {
			seeds = append(seeds, o.Seed)
		}
	}
	seed := worst(seeds, func(seed uint64) report.Finding { return x.answers[seed].Finding })
	a := x.answers[seed]
	a.Scope = strings.TrimSpace(fmt.Sprintf("with seed %d %s", seed, a.Scope))
	if verdict := x.answers[decisive.Seed].Verdict; verdict != a.Verdict {
		a.Verdict = verdict
		a.Scope = fmt.Sprintf("with seed %d, and a node crashed with seed %d", decisive.Seed, seed)
	}
	return a
}

// campaignBusyAdvice says what to do about a machine that is too busy for so many concurrent tests.
func campaignBusyAdvice(parallel int) string {
	if parallel > 1 {
		return fmt.Sprintf("lower --parallel, which is %d", parallel)
	}
	return defaultBusyAdvice
}

// test runs the test of one seed. Run gives it a new directory in the store, which also holds the
// data of its nodes.
func (x *campaignRunner) test(ctx context.Context, seed uint64) (campaign.Outcome, error) {
	opts, output := x.opts, &bytes.Buffer{}
	opts.Seed, opts.NodeArgs = seed, slices.Clone(opts.NodeArgs)
	r, err := x.run(ctx, opts, output)
	if option := (*OptionError)(nil); err != nil && (r.Store == "" || errors.As(err, &option)) {
		return campaign.Outcome{}, err // the store or an option is at fault, whatever the seed
	}
	var unstored storeErrors
	path := filepath.Join(r.Store, outputFile)
	unstored.add(outputFile, os.WriteFile(path, output.Bytes(), 0o644))
	unstored.warn(report.NewPrinter(os.Stderr, false))
	r.StoreErrors = append(r.StoreErrors, unstored.list()...)
	r.command = x.opts.caller.pasteable(r.command)
	answer := r.answer()
	if err != nil {
		answer = r.answerWithoutVerdict()
	}
	f := &answer.Finding // these fields would keep the history of each failed test in memory
	f.Wrong, f.Anomaly, f.Raft, f.Scenario = nil, nil, nil, nil
	grade := gradeTest(r)
	o := campaign.Outcome{
		Seed: seed, Verdict: cmp.Or(r.Verdict, checker.Unknown), Aborted: err != nil, Busy: r.Busy != "",
		Finding: f.Summary(), Reasons: r.Reasons, Command: r.command, Report: filepath.Join(r.Store, report.PageFile),
		Violations: r.ViolationCount, Figures: r.Figures, Crashed: errors.As(err, new(*CrashError)),
		Leniency: r.leniencyNote(),
	}
	if err != nil {
		grade.Error = err.Error()
	}
	if r.Finals != nil {
		o.Finals = *r.Finals
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	x.tests[seed], x.answers[seed] = grade, answer
	addRemarks(&x.remarks, r)
	return o, nil
}

// grade returns the campaign as --json has it.
func (x *campaignRunner) grade(s campaign.Summary) stageGrade {
	g := newStageGrade(x.opts.Workload, s.Verdict(), plainChecks(s.Verdict()), nil, nil)
	g.campaign = &s
	for _, o := range s.Outcomes {
		g.Tests = append(g.Tests, x.tests[o.Seed])
	}
	return g
}

// firstLeniency returns a note on the first test in which the bench was lenient, or nil.
func firstLeniency(all []campaign.Outcome) []string {
	for _, o := range all {
		if o.Leniency != "" {
			return []string{fmt.Sprintf("With seed %d, %s", o.Seed, o.Leniency)}
		}
	}
	return nil
}
