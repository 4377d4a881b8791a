package workbench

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

	"maelraft/maelstrom/internal/base/printable"
	"maelraft/maelstrom/workbench/checker"
	"maelraft/maelstrom/workbench/internal/course"
	"maelraft/maelstrom/workbench/internal/resultfile"
	"maelraft/maelstrom/workbench/report"
)

// RunChallenge runs the tests of one challenge, or of all, and reports the result of each target. A
// challenge overrides opts with its own options, except for the flags listed in given, such as
// "--rate". The name may also be that of the Raft course or of one of its stages. RunChallenge
// returns an exit code, which is meaningless if the error is not nil.
func RunChallenge(
	ctx context.Context, name string, opts Options, given []string, stdout io.Writer,
) (int, error) {
	x := challengeRunner{opts, given, Run}
	return x.runChallenges(ctx, name, stdout)
}

// challengeRunner runs challenges against a program.
type challengeRunner struct {
	opts  Options
	given []string
	run   func(context.Context, Options, io.Writer) (Result, error)
}

func (x challengeRunner) runChallenges(ctx context.Context, name string, stdout io.Writer) (int, error) {
	stages, err := x.grade(ctx, name, stdout)
	return exitCode(worstOf(stages)), err
}

// grade runs what a name selects, and returns the grades of the stages that it has started.
func (x challengeRunner) grade(ctx context.Context, name string, stdout io.Writer) ([]stageGrade, error) {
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
				return nil, &OptionError{Option: "--challenge " + c.name, Why: err.Error()}
			}
		}
	}
	if len(chosen) > 1 {
		return x.all(ctx, chosen, stdout)
	}
	tell, text := stdout, score.card
	if x.opts.Quiet {
		tell, text = io.Discard, score.headline
	}
	s := x.try(ctx, chosen[0], tell)
	if s.err == nil {
		_, s.err = io.WriteString(stdout, text(s))
	}
	return []stageGrade{s.grade()}, s.err
}

// refuse returns an error if the user has given one of the flags, which conflict with what.
func (x challengeRunner) refuse(what string, flags ...string) error {
	for _, flag := range flags {
		if slices.Contains(x.given, flag) {
			return &OptionError{Option: flag, Why: "cannot be combined with " + what}
		}
	}
	return nil
}

// all runs several challenges and prints one line for each. An error in one challenge does not stop
// the others.
func (x challengeRunner) all(ctx context.Context, chosen []challenge, stdout io.Writer) ([]stageGrade, error) {
	var stages []stageGrade
	last := stdout
	if x.opts.Quiet {
		stdout = io.Discard
	}
	if _, err := fmt.Fprintln(stdout, x.estimate(chosen)); err != nil {
		return stages, err
	}
	for _, c := range chosen {
		c.baseline = "" // the baseline would be the same program
		if _, err := fmt.Fprintf(stdout, "%-3s %-38s ", c.name, c.about); err != nil {
			return stages, err
		}
		s := x.try(ctx, c, io.Discard)
		_, err := fmt.Fprintln(stdout, printable.Line(s.summary()))
		if ctx.Err() != nil || err != nil {
			return stages, errors.Join(context.Cause(ctx), err)
		}
		stages = append(stages, s.grade())
	}
	_, err := fmt.Fprintf(last, "%d of %d passed. For details, run one with --challenge NAME.\n",
		countPassed(stages), len(chosen))
	return stages, err
}

// estimate describes how long the tests of the chosen challenges take.
func (x challengeRunner) estimate(chosen []challenge) string {
	tests, sum := 0, time.Duration(0)
	for _, c := range chosen {
		for _, o := range c.tests(x.opts, x.given) {
			tests++
			sum += seconds(o.TimeLimit) + newWorkload(o, 1).settle
		}
	}
	return fmt.Sprintf("%d challenges with %d tests, which take %.0f minutes or a little more",
		len(chosen), tests, math.Ceil(sum.Minutes()))
}

// latest returns the statistics of the latest valid test of a challenge in the store, or nil.
func (x challengeRunner) latest(c challenge) *Result {
	files, _ := filepath.Glob(filepath.Join(x.opts.Store, c.options.Workload, "*", resultsFile)) // sorted by time
	for _, file := range slices.Backward(files) {
		text, err := os.ReadFile(file)
		if err != nil {
			continue
		}
		r, err := resultfile.Parse(text)
		if err == nil && r.Challenge == c.name && r.Official == checker.Valid {
			return &Result{Result: report.Result{Figures: r.Figures}}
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
	for _, o := range c.tests(x.opts, x.given) {
		var r Result
		if r, s.err = x.run(ctx, o, stdout); s.err != nil {
			s.aborted = r
			break
		}
		if s.results = append(s.results, r); !accepted(r) {
			break
		}
	}
	if s.err == nil {
		s.err = s.storeMissed()
	}
	return s
}

// storeMissed records the missed targets in the directories of the challenge's tests, so that Check
// agrees with the verdict of the challenge.
func (s score) storeMissed() error {
	var missed []string
	for _, r := range s.rows() {
		if r.missed {
			missed = append(missed, fmt.Sprintf("--challenge %s: %s: %s", s.name, r.what, r.found))
		}
	}
	if len(missed) > 0 && s.verdict() == checker.Unknown {
		missed = append(missed, missedWhileBusy)
	}
	for _, r := range s.results {
		if len(missed) == 0 || r.Store == "" {
			continue
		}
		// A directory that no longer exists cannot be checked, so it needs no record.
		if err := writeMissed(r.Store, missed); err != nil && !errors.Is(err, os.ErrNotExist) {
			return err
		}
	}
	return nil
}

// accepted reports whether a test passes by Maelstrom's rules. It includes correct histories on
// which Maelstrom's analysis gives up.
func accepted(r Result) bool {
	return r.Official == checker.Valid || r.Official == checker.Unknown && r.Strict == checker.Valid
}

// score is the result of a challenge.
type score struct {
	challenge
	results []Result // of its tests
	before  *Result  // the result of the baseline challenge, or nil
	err     error    // why a test has no result
	aborted Result   // what that test has stored
}

// row is the result for one requirement of a challenge.
type row struct {
	what, found string
	missed      bool
	toBeat      bool // there is no fixed limit: users compare the value with their earlier programs
}

// rows returns the result for each requirement of the course, which uses Maelstrom's verdict.
func (s score) rows() (rows []row) {
	for i, r := range s.results {
		what := "verdict"
		if i > 0 {
			what = "verdict with --nemesis " + r.Options.Nemesis
		}
		verdict := row{what: what, found: string(r.Official), missed: !accepted(r)}
		switch {
		case verdict.missed:
			verdict.found += ": " + whyOfficially(r)
		case r.Official == checker.Unknown:
			verdict.found = "valid, but Maelstrom's own analysis would give up on this history"
		}
		rows = append(rows, verdict)
		if i == 0 {
			for _, t := range s.targets {
				rows = append(rows, s.compare(t, r))
			}
		}
	}
	return rows
}

// compare returns the row for a target, with the baseline's value if it is known.
func (s score) compare(t target, r Result) row {
	now := t.row(r)
	if s.before == nil || !now.toBeat {
		return now
	}
	figure, _ := t.figure(r)
	before, _ := t.figure(*s.before)
	now.found += fmt.Sprintf(" (%s in %s)", t.text(before), s.baseline)
	now.missed = t.fewer && figure >= before
	return now
}

func (t target) row(r Result) row {
	figure, known := t.figure(r)
	if !known {
		return row{what: t.name, found: "unknown", missed: true}
	}
	found := t.text(figure)
	switch {
	case t.total:
		return row{what: t.name, found: found + " (must be 1)", missed: figure < 1}
	case t.below > 0:
		found += fmt.Sprintf(" (less than %g%s)", t.below, t.unit)
		return row{what: t.name, found: found, missed: figure >= t.below}
	default:
		return row{what: t.name, found: found, toBeat: true}
	}
}

// text formats a value with its unit, to four significant digits.
func (t target) text(figure float64) string {
	if figure >= 1000 {
		return fmt.Sprintf("%.0f%s", figure, t.unit)
	}
	return fmt.Sprintf("%.4g%s", figure, t.unit)
}

// maxSteps is how many steps of an anomaly's explanation fit on one line.
const maxSteps = 3

// why returns the first reason why a test is not valid, and if that is an anomaly, the start of
// its explanation. Later anomalies may be consequences of the first; the report lists them.
func why(r Result) string {
	text := ""
	if len(r.Reasons) > 0 {
		text = r.Reasons[0]
	}
	all := report.Counted(r.Checked, r.Quirks).Anomalies
	if len(all) > 0 && len(all[0].Story) > 0 && strings.HasPrefix(text, all[0].Name+" (") {
		text += ". " + strings.Join(all[0].Story[:min(len(all[0].Story), maxSteps)], "; ")
	}
	return text
}

// whyOfficially returns the reason why Maelstrom would not accept a test.
func whyOfficially(r Result) string {
	if r.Checked.Official.Verdict == checker.Valid && len(r.OfficialReasons) > 0 {
		return r.OfficialReasons[0]
	}
	return why(r)
}

// passed reports whether all requirements of the course are met.
func (s score) passed() bool {
	for _, r := range s.rows() {
		if r.missed {
			return false
		}
	}
	return s.err == nil
}

// strictly returns the first test that is valid by Maelstrom's rules but not by the strict ones.
func (s score) strictly() (Result, bool) {
	for _, r := range s.results {
		if r.Official == checker.Valid && r.Strict != checker.Valid {
			return r, true
		}
	}
	return Result{}, false
}

// verdict returns the worst verdict of the tests, or invalid if a target was missed.
func (s score) verdict() checker.Verdict {
	if !s.passed() {
		return failedVerdict(s.results)
	}
	verdict := checker.Valid
	for _, r := range s.results {
		verdict = checker.Worse(verdict, r.Verdict)
	}
	return verdict
}

// headline reports whether the challenge is passed.
func (s score) headline() string {
	state := "passed"
	switch {
	case s.passed():
	case slices.ContainsFunc(s.results, func(r Result) bool { return !accepted(r) }):
		state = "NOT PASSED"
	default:
		state = "NOT PASSED: the results are correct, but not all targets are met"
	}
	return fmt.Sprintf("Challenge %s, %s: %s\n", s.name, s.about, state)
}

// card returns the headline, a line for each requirement, and any failure under the strict rules.
func (s score) card() string {
	b := &strings.Builder{}
	b.WriteString("\n" + s.headline())
	for _, r := range s.rows() {
		state := "ok"
		if r.missed {
			state = "MISSED"
		}
		printable.Fprintf(b, "  %-6s  %s: %s\n", state, r.what, r.found)
	}
	if stood := s.results[0].Figures.StoodStillMS; stood > 0 && len(s.targets) > 0 {
		printable.Fprintf(b, "  note    the machine was too busy: the bench was paused for %.0f "+
			"ms, which can increase latencies\n", stood)
	}
	if r, found := s.strictly(); found {
		printable.Fprintf(b, "  but     judged strictly: %s: %s\n", r.Strict, why(r))
	}
	for _, r := range s.results {
		printable.Fprintf(b, "  report  %s\n", filepath.Join(r.Store, report.PageFile))
	}
	return b.String()
}

// summary returns the result of the challenge in one line.
func (s score) summary() string {
	if s.err != nil {
		return "NOT PASSED: " + firstAndLast(s.err.Error())
	}
	passed, missed := "passed", []string(nil)
	for _, r := range s.rows() {
		switch {
		case r.missed:
			missed = append(missed, r.what+": "+r.found)
		case r.toBeat:
			passed += "; " + r.what + ": " + r.found
		}
	}
	if len(missed) > 0 {
		return fmt.Sprintf("NOT PASSED: %s (%s)", strings.Join(missed, "; "), s.page())
	}
	if r, found := s.strictly(); found {
		return fmt.Sprintf("%s; but %s if judged strictly: %s", passed, r.Strict, why(r))
	}
	return passed
}

// page returns the report to read when the challenge is not passed: that of the failed test, or
// else that of the first test, which has the measurements.
func (s score) page() string {
	r := s.results[0]
	if last := s.results[len(s.results)-1]; !accepted(last) {
		r = last
	}
	return filepath.Join(r.Store, report.PageFile)
}

// firstAndLast joins the first and last lines of an error: the cause and the end of the node's
// stderr.
func firstAndLast(text string) string {
	lines := strings.Split(strings.TrimSpace(text), "\n")
	if len(lines) == 1 {
		return text
	}
	return lines[0] + " " + strings.TrimSpace(lines[len(lines)-1])
}

// failedVerdict returns the verdict of a challenge that is not passed. Its targets rest on timing,
// so it is unknown if the machine was too busy and no test is invalid.
func failedVerdict(results []Result) checker.Verdict {
	busy := func(r Result) bool { return r.Busy != "" }
	invalid := func(r Result) bool { return r.Verdict == checker.Invalid }
	if slices.ContainsFunc(results, busy) && !slices.ContainsFunc(results, invalid) {
		return checker.Unknown
	}
	return checker.Invalid
}
