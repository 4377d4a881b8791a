package workbench

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"maelraft/maelstrom/internal/plain"
	"maelraft/maelstrom/workbench/checker"
	"maelraft/maelstrom/workbench/figures"
	"maelraft/maelstrom/workbench/report"
)

// RunChallenge runs the tests of a challenge, or of all, and says what came of each target. A
// challenge brings its own options, and leaves those in opts that are given, such as --rate. It
// returns an exit code. An error means that there is none.
func RunChallenge(
	ctx context.Context, name string, opts Options, given []string, stdout io.Writer,
) (int, error) {
	x := examiner{opts, given, Run}
	return x.examine(ctx, name, stdout)
}

// examiner puts a program to the test of challenges.
type examiner struct {
	opts  Options
	given []string
	run   func(context.Context, Options, io.Writer) (Result, error)
}

func (x examiner) examine(ctx context.Context, name string, stdout io.Writer) (int, error) {
	chosen, err := findChallenges(name)
	if err != nil {
		return 0, err
	}
	for _, flag := range []string{"--workload", "--test-count"} {
		if slices.Contains(x.given, flag) {
			return 0, &OptionError{Option: flag, Why: "it does not go with --challenge"}
		}
	}
	for _, c := range chosen {
		for _, o := range c.tests(x.opts, x.given) {
			if err := o.Validate(); err != nil {
				return 0, &OptionError{Option: "--challenge " + c.name, Why: err.Error()}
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
	return exitCode(s.verdict()), s.err
}

// all gives each challenge a line. One that ends in an error does not keep the program from the
// next.
func (x examiner) all(ctx context.Context, chosen []challenge, stdout io.Writer) (int, error) {
	passed, verdict, last := 0, checker.Valid, stdout
	if x.opts.Quiet {
		stdout = io.Discard
	}
	if _, err := fmt.Fprintln(stdout, x.estimate(chosen)); err != nil {
		return 0, err
	}
	for _, c := range chosen {
		c.rival = "" // that would be the same program
		if _, err := fmt.Fprintf(stdout, "%-3s %-38s ", c.name, c.about); err != nil {
			return 0, err
		}
		s := x.try(ctx, c, io.Discard)
		if _, err := fmt.Fprintln(stdout, plain.Line(s.summary())); ctx.Err() != nil || err != nil {
			return 0, errors.Join(context.Cause(ctx), err)
		}
		if s.passed() {
			passed++
		}
		verdict = checker.Worse(verdict, s.verdict())
	}
	_, err := fmt.Fprintf(last, "%d of %d passed. --challenge with one of the names tells more.\n",
		passed, len(chosen))
	return exitCode(verdict), err
}

// estimate says how long it takes to run the tests of some challenges.
func (x examiner) estimate(chosen []challenge) string {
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

// latest returns what the store has of the latest test of a challenge that was valid, if any.
func (x examiner) latest(c challenge) *Result {
	files, _ := filepath.Glob(filepath.Join(x.opts.Store, c.options.Workload, "*", resultsFile)) // by time
	for _, file := range slices.Backward(files) {
		var r struct {
			Challenge string
			Official  checker.Verdict
			Figures   figures.Figures
		}
		text, err := os.ReadFile(file)
		if err == nil && json.Unmarshal(text, &r) == nil && r.Challenge == c.name && r.Official == checker.Valid {
			return &Result{Result: report.Result{Figures: r.Figures}}
		}
	}
	return nil
}

// try runs the tests of a challenge until one is not valid.
func (x examiner) try(ctx context.Context, c challenge, stdout io.Writer) score {
	s := score{challenge: c}
	if c.rival != "" {
		rival, _ := findChallenges(c.rival) // it is there
		s.before = x.latest(rival[0])
	}
	for _, o := range c.tests(x.opts, x.given) {
		var r Result
		if r, s.err = x.run(ctx, o, stdout); s.err != nil {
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

// accepted says whether answers are right as far as Maelstrom can tell. Its analysis gives up on
// some that are.
func accepted(r Result) bool {
	return r.Official == checker.Valid || r.Official == checker.Unknown && r.Strict == checker.Valid
}

// score is what came of a challenge.
type score struct {
	challenge
	results []Result // of its tests
	before  *Result  // that of the rival, or nil if it is not known
	err     error    // why there is one without a result
}

// row is what came of one thing that is asked for.
type row struct {
	what, found string
	missed      bool
	toBeat      bool // it is neither met nor missed, but to be compared with one's other programs
}

// rows go by what the course asks for, which is judged as Maelstrom does.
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
			verdict.found = "valid, but Maelstrom's own analysis would give up on these answers"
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

// compare adds to a figure the one that it is to beat, if that is known.
func (s score) compare(t target, r Result) row {
	now := t.row(r)
	if s.before == nil || !now.toBeat {
		return now
	}
	figure, _ := t.figure(r)
	before, _ := t.figure(*s.before)
	now.found += fmt.Sprintf(" (%s in %s)", t.text(before), s.rival)
	now.missed = t.fewer && figure >= before
	return now
}

func (t target) row(r Result) row {
	figure, known := t.figure(r)
	if !known {
		return row{what: t.name, found: "not known", missed: true}
	}
	found := t.text(figure)
	switch {
	case t.total:
		return row{what: t.name, found: found + " (all must)", missed: figure < 1}
	case t.below > 0:
		found += fmt.Sprintf(" (less than %g%s)", t.below, t.unit)
		return row{what: t.name, found: found, missed: figure >= t.below}
	default:
		return row{what: t.name, found: found, toBeat: true}
	}
}

// text writes a figure with its unit, to four digits.
func (t target) text(figure float64) string {
	if figure >= 1000 {
		return fmt.Sprintf("%.0f%s", figure, t.unit)
	}
	return fmt.Sprintf("%.4g%s", figure, t.unit)
}

// maxSteps is how much of a story a line has room for.
const maxSteps = 3

// why says why a test is not valid, and tells the first thing that was wrong. Others may follow
// from it, and its report has them.
func why(r Result) string {
	text := ""
	if len(r.Reasons) > 0 {
		text = r.Reasons[0]
	}
	if all := report.Counted(r.Checked, r.Quirks).Anomalies; len(all) > 0 && len(all[0].Story) > 0 {
		text += ". " + strings.Join(all[0].Story[:min(len(all[0].Story), maxSteps)], "; ")
	}
	return text
}

// whyOfficially says why Maelstrom would not call a test valid.
func whyOfficially(r Result) string {
	strictly := len(report.Counted(r.Checked, r.Quirks).Kinds()) // these reasons come first
	if r.Checked.Official.Verdict == checker.Valid && strictly < len(r.Reasons) {
		return r.Reasons[strictly]
	}
	return why(r)
}

// passed says whether the course would be content.
func (s score) passed() bool {
	for _, r := range s.rows() {
		if r.missed {
			return false
		}
	}
	return s.err == nil
}

// strictly returns the first test in which a strict judge finds what Maelstrom does not.
func (s score) strictly() (Result, bool) {
	for _, r := range s.results {
		if r.Official == checker.Valid && r.Strict != checker.Valid {
			return r, true
		}
	}
	return Result{}, false
}

// verdict is that of the tests, and invalid if a target was missed.
func (s score) verdict() checker.Verdict {
	if !s.passed() {
		return checker.Invalid
	}
	verdict := checker.Valid
	for _, r := range s.results {
		verdict = checker.Worse(verdict, r.Verdict)
	}
	return verdict
}

// headline says whether the challenge is passed.
func (s score) headline() string {
	state := "passed"
	switch {
	case s.passed():
	case slices.ContainsFunc(s.results, func(r Result) bool { return !accepted(r) }):
		state = "NOT PASSED"
	default:
		state = "NOT PASSED: the answers are right, but not all targets are met"
	}
	return fmt.Sprintf("Challenge %s, %s: %s\n", s.name, s.about, state)
}

// card has besides a line for each thing that is asked for, and one for what the strict reading
// adds.
func (s score) card() string {
	b := &strings.Builder{}
	b.WriteString("\n" + s.headline())
	for _, r := range s.rows() {
		state := "ok"
		if r.missed {
			state = "MISSED"
		}
		plain.Fprintf(b, "  %-6s  %s: %s\n", state, r.what, r.found)
	}
	if stood := s.results[0].Figures.StoodStillMS; stood > 0 && len(s.targets) > 0 {
		plain.Fprintf(b, "  note    the machine was too busy: the bench stood still for %.0f ms, "+
			"which makes latencies longer\n", stood)
	}
	if r, found := s.strictly(); found {
		plain.Fprintf(b, "  but     judged strictly: %s: %s\n", r.Strict, why(r))
	}
	for _, r := range s.results {
		plain.Fprintf(b, "  report  %s\n", filepath.Join(r.Store, report.PageFile))
	}
	return b.String()
}

// summary says in a line what came of the challenge.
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

// page is the report to read when the challenge is not passed: that of the test with wrong answers,
// or else that of the first, which has the figures.
func (s score) page() string {
	r := s.results[0]
	if last := s.results[len(s.results)-1]; !accepted(last) {
		r = last
	}
	return filepath.Join(r.Store, report.PageFile)
}

// firstAndLast leaves two lines of an error, in one: what happened, and a program's last words.
func firstAndLast(text string) string {
	lines := strings.Split(strings.TrimSpace(text), "\n")
	if len(lines) == 1 {
		return text
	}
	return lines[0] + " " + strings.TrimSpace(lines[len(lines)-1])
}
