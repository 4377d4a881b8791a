package series

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"maelraft/internal/base/printable"
	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/judge"
	"maelraft/internal/bench/options"
	"maelraft/internal/bench/raft/course"
	"maelraft/internal/bench/result"
	"maelraft/internal/bench/result/resultfile"
	"maelraft/internal/bench/store"
	"maelraft/internal/bench/summary"
	"maelraft/internal/bench/terminal"
)

// challengeRunner runs challenges against a program.
type challengeRunner struct {
	opts  options.Request
	given []string
	run   Runner
}

// grade runs what a name selects, and returns the grades of the stages that it has started.
func (x challengeRunner) grade(ctx context.Context, name string, stdout io.Writer) (Grades, error) {
	if err := x.refuse("--challenge", "--workload", "--test-count"); err != nil {
		return nil, err
	}
	if stages := course.Find(name); len(stages) > 0 {
		return x.runCourse(ctx, stages, stdout)
	}
	chosen, err := findChallenges(name)
	if err != nil {
		return nil, err
	}
	for _, c := range chosen {
		for _, o := range c.tests(x.opts, x.given) {
			if err := o.Validate(); err != nil {
				return nil, &options.Error{Option: "--challenge " + c.name, Why: err.Error()}
			}
		}
	}
	if len(chosen) > 1 {
		return x.all(ctx, chosen, stdout)
	}
	return x.one(ctx, chosen[0], stdout)
}

// one runs a challenge, and prints its tests, its scorecard and the answer.
func (x challengeRunner) one(ctx context.Context, c challenge, stdout io.Writer) (Grades, error) {
	tell := stdout
	if x.opts.Quiet {
		tell = io.Discard
	}
	s, out := x.try(ctx, c, tell), terminal.NewPrinter(tell, false)
	store.LinkFailure(x.opts.Store, s.answer())
	switch {
	case s.err != nil && s.aborted.Store != "":
		x.opts.Added.Fail(s.err)
		out.Answer(s.answer())
	case s.err != nil:
	case x.opts.Quiet:
		terminal.NewPrinter(stdout, true).Unchecked(Grades{s.grade()}.unchecked())
		s.err = printable.Print(stdout, s.headline())
	default:
		s.err = printable.Print(stdout, s.card(out.Brief()))
		out.Answer(s.answer())
	}
	return []Stage{s.grade()}, s.err
}

// refuse returns an error if the user has given one of the flags, which conflict with what.
func (x challengeRunner) refuse(what string, flags ...string) error {
	for _, flag := range flags {
		if slices.Contains(x.given, flag) {
			return &options.Error{Option: flag, Why: "cannot be combined with " + what}
		}
	}
	return nil
}

// all runs several challenges and prints one line for each. An error in one challenge does not stop
// the others.
func (x challengeRunner) all(
	ctx context.Context, chosen []challenge, stdout io.Writer,
) (Grades, error) {
	out := terminal.NewPrinter(stdout, x.opts.Quiet)
	out.Say("%s", x.estimate(chosen))
	var stages []Stage
	for _, c := range chosen {
		c.baseline = "" // the baseline would be the same program
		name := fmt.Sprintf("%-3s %-38s", c.name, c.about)
		if out.Brief() {
			out.Doing("%s ...", name)
		}
		s := x.try(ctx, c, io.Discard)
		if ctx.Err() != nil {
			return stages, x.stop(ctx, out, allChallenges, s.answer().Report)
		}
		unserved := summary.UnservedNotes(remarksOf(s.results).Unserved)
		switch {
		case s.verdict() == checker.Valid && unserved != nil && out.Brief():
			out.Say("%s %s\n      %s", name, s.state(), unserved[0])
		case s.verdict() == checker.Valid && unserved != nil:
			out.Say("%s %s; %s", name, s.summary(), unserved[0])
		case !out.Brief():
			out.Say("%s %s", name, s.summary())
		case s.verdict() == checker.Valid:
			out.Say("%s %s", name, s.state())
		default:
			out.Say("%s %s\n      %s", name, s.state(), s.answer().Finding.Summary())
		}
		g := s.grade()
		if !g.failed() {
			g.Answer.Notes = nil // the answer for all challenges has no room for them
		}
		stages = append(stages, g)
	}
	passed := slices.DeleteFunc(slices.Clone(stages), Stage.failed)
	count := fmt.Sprintf("%d of %d passed. For details, run one with --challenge NAME.",
		len(passed), len(chosen))
	out.Unchecked(Grades(stages).unchecked())
	return stages, x.conclude(stdout, allChallenges, stages, count)
}

// estimate describes how long the tests of the chosen challenges take.
func (x challengeRunner) estimate(chosen []challenge) string {
	tests, sum := 0, time.Duration(0)
	for _, c := range chosen {
		for _, o := range c.tests(x.opts, x.given) {
			tests++
			t := o.Preview()
			sum += t.Load.TimeLimit + t.Load.Settle
			if cut := t.Faults.LastCut; cut != nil {
				sum += cut.Outlasts
			}
		}
	}
	return fmt.Sprintf("%d challenges with %d tests, which take %.0f minutes or a little more",
		len(chosen), tests, math.Ceil(sum.Minutes()))
}

// latest returns the statistics of the latest valid test of a challenge in the store, or nil.
func (x challengeRunner) latest(c challenge) *store.Result {
	// The names sort by time.
	files, _ := filepath.Glob(filepath.Join(x.opts.Store, c.options.Workload, "*", resultfile.Name))
	for _, file := range slices.Backward(files) {
		text, err := resultfile.Read(file)
		if err != nil {
			continue
		}
		r, err := resultfile.Parse(text)
		if err != nil || r.Challenge != c.name {
			continue
		}
		if judge.GradedVerdict(r.Official, r.Causes) == checker.Valid {
			return &store.Result{Figures: r.Figures}
		}
	}
	return nil
}

// try runs the tests of a challenge until one is not valid.
func (x challengeRunner) try(ctx context.Context, c challenge, stdout io.Writer) score {
	s := score{challenge: c}
	if c.baseline != "" {
		baseline, _ := findChallenges(c.baseline) // the name is in the table
		s.before = x.latest(baseline[0])
	}
	s.names = c.verdictNames(x.opts, x.given)
	for _, o := range c.tests(x.opts, x.given) {
		var r store.Result
		o.Added.Answers, o.Added.Narrate = true, s.showMissed
		r, s.err = x.run(ctx, o, stdout)
		if s.err == nil && !accepted(r) {
			s.err = context.Cause(ctx) // a test that the user has stopped has missed no target
		}
		if s.err != nil {
			s.aborted = r
			break
		}
		s.results = append(s.results, r)
		if !accepted(r) {
			break
		}
	}
	if s.err == nil {
		s.advice, s.err = s.adviseOnLatency(), s.storeMissed()
	}
	return s
}

// showMissed gives the page of a challenge's next test the verdict of the challenge, if the test is
// valid and a target is missed.
func (s score) showMissed(page result.Story) result.Story {
	s.results = append(slices.Clone(s.results), store.Result{Result: page.Result})
	if missed := s.missedTargets(); len(missed) > 0 && page.Result.Verdict == checker.Valid {
		causes := resultfile.MissedCauses(missed, s.verdict())
		page.Result.Conclude(slices.Concat(causes, page.Result.Causes))
	}
	return page
}

// storeMissed records the missed targets in the directories of the challenge's tests, so that Check
// agrees with the verdict of the challenge.
func (s score) storeMissed() error {
	missed := s.grade().missed()
	for _, r := range s.results {
		if len(missed) == 0 || r.Store == "" {
			continue
		}
		// A directory that no longer exists cannot be checked, so it needs no record.
		err := store.WriteMissed(r.Store, missed)
		if err != nil && !errors.Is(err, os.ErrNotExist) {
			return err
		}
	}
	return nil
}

// missed returns the lines of resultfile.MissedFile: one for each check that is not passed.
func (g Stage) missed() (lines []string) {
	for _, c := range g.Checks {
		if !c.Passed {
			line, _, _ := strings.Cut(c.String(), "\n")
			lines = append(lines, fmt.Sprintf("--challenge %s: %s", g.Name, line))
		}
	}
	if len(lines) > 0 && g.verdict == checker.Unknown {
		lines = append(lines, resultfile.MissedWhileBusy)
	}
	return lines
}
