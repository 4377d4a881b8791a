package series

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"maelraft/internal/base/printable"
	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/judge"
	"maelraft/internal/bench/raft/course"
	"maelraft/internal/bench/result"
	"maelraft/internal/bench/store"
	"maelraft/internal/bench/summary"
)

func gradedVerdict(r store.Result) checker.Verdict {
	return judge.GradedVerdict(r.Official, r.Causes)
}

// accepted reports whether a test passes by Maelstrom's rules. It includes correct histories on
// which Maelstrom's analysis gives up.
func accepted(r store.Result) bool {
	official := gradedVerdict(r)
	if official == checker.Unknown {
		return r.Strict == checker.Valid
	}
	return official == checker.Valid
}

// score has the tests of a challenge, from which its grade follows.
type score struct {
	challenge
	results []store.Result // of its tests
	names   []string       // of their verdicts
	before  *store.Result  // the result of the baseline challenge, or nil
	err     error          // why a test has no result
	aborted store.Result   // what that test has stored
	advice  string         // on the missed targets, or ""
}

// grade returns the grade of the challenge.
func (s score) grade() Stage {
	results := s.results
	if s.err != nil {
		results = append(slices.Clone(results), s.aborted)
	}
	g := newStageGrade(s.name, s.verdict(), s.checks(), results, s.err)
	g.Answer = s.answer()
	g.Passed = s.passed() // by Maelstrom's rules, while the exit code also follows the strict ones
	return g
}

// checks returns the result for each requirement of the course, which uses Maelstrom's verdict.
func (s score) checks() course.Checks { return s.listChecks(false) }

// listChecks implements checks. A brief list omits the reason for a verdict that is not accepted.
func (s score) listChecks(brief bool) (checks course.Checks) {
	for i, r := range s.results {
		verdict := course.Check{Name: s.names[i], Passed: accepted(r), Found: string(r.Official)}
		if r.Verdict != r.Official {
			verdict.Found += " by Maelstrom's rules"
		}
		switch {
		case !verdict.Passed && brief:
		case !verdict.Passed:
			verdict.Found += ": " + whyOfficially(r)
		case gradedVerdict(r) != r.Official:
			verdict.Found = "valid in this run. " + judge.LeniencyNote(r.Causes)
		case r.Official == checker.Unknown:
			verdict.Found = "valid, but Maelstrom's own analysis would give up on this history"
		}
		checks = append(checks, verdict)
		if i == 0 {
			for _, t := range s.targets {
				checks = append(checks, s.compare(t))
			}
		}
	}
	return checks
}

// compare checks the first test against a target. A target without a limit has the baseline's value
// beside it, if that is known.
func (s score) compare(t target) course.Check {
	figure, known := t.figure(s.results[0])
	passed, found := true, t.text(figure)
	switch {
	case !known:
		passed, found = false, "unknown"
	case t.total:
		passed, found = figure >= 1, t.beside(figure, 1)+"; the target is 1"
	case t.below > 0:
		passed = figure < t.below
		found = t.beside(figure, t.below) + "; the target is below " + t.text(t.below)
	case s.before != nil && t.fewer:
		before, _ := t.figure(*s.before)
		passed = figure < before
		found = fmt.Sprintf("%s; the target is below the %s of %s",
			t.beside(figure, before), t.beside(before, figure), s.baseline)
	case s.before != nil:
		before, _ := t.figure(*s.before)
		found += fmt.Sprintf(" (%s in %s)", t.text(before), s.baseline)
	}
	return course.Check{Name: t.name, Passed: passed, Found: found}
}

// text formats a value with its unit, to four significant digits.
func (t target) text(figure float64) string {
	if figure >= 1000 {
		return fmt.Sprintf("%.0f%s", figure, t.unit)
	}
	return fmt.Sprintf("%.4g%s", figure, t.unit)
}

// beside is like text, but uses more digits if rounding would make a value look equal to another.
func (t target) beside(figure, other float64) string {
	if figure != other && t.text(figure) == t.text(other) {
		return fmt.Sprintf("%.8g%s", figure, t.unit)
	}
	return t.text(figure)
}

// maxSteps is how many lines of a finding's evidence fit on one line.
const maxSteps = 3

// why returns the first finding of a test in one line, with the start of its evidence. Later
// findings may be consequences of the first; the report lists them.
func why(r store.Result) string {
	f := summary.FirstFinding(r.Result)
	text := f.Summary()
	if len(f.Evidence) > 0 {
		steps := strings.Join(f.Evidence[:min(len(f.Evidence), maxSteps)].Strings(), "; ")
		text = strings.TrimSuffix(text, ".") + ". " + strings.Join(strings.Fields(steps), " ")
	}
	return text
}

// whyOfficially returns the reason why Maelstrom would not accept a test.
func whyOfficially(r store.Result) string {
	switch {
	case r.Checked.Official.Verdict == checker.Valid && len(r.OfficialReasons) > 0 &&
		r.Checked.Strict.Verdict != checker.Valid:
		return r.OfficialReasons[0] // the first finding may be one that only the strict rules have
	case r.Verdict == checker.Valid && len(r.Reasons) > 0:
		return r.Reasons[0] // a valid test has no first finding
	}
	return why(r)
}

// passed reports whether all requirements of the course are met.
func (s score) passed() bool { return s.err == nil && s.checks().Passed() }

// isWorseStrictly reports whether the strict rules give a test a worse verdict than Maelstrom's.
func isWorseStrictly(r store.Result) bool {
	return checker.Worse(gradedVerdict(r), r.Strict) != gradedVerdict(r)
}

// strictly returns the first test for which isWorseStrictly holds.
func (s score) strictly() (store.Result, bool) {
	for _, r := range s.results {
		if isWorseStrictly(r) {
			return r, true
		}
	}
	return store.Result{}, false
}

// verdict returns the worst verdict of the tests, or invalid if a target was missed.
func (s score) verdict() checker.Verdict {
	if !s.passed() {
		return s.failedVerdict()
	}
	verdict := checker.Valid
	for _, r := range s.results {
		verdict = checker.Worse(verdict, r.Verdict)
	}
	return verdict
}

// state says whether the challenge is passed. It agrees with the exit code.
func (s score) state() string {
	if s.verdict() == checker.Valid {
		return "passed"
	}
	return "NOT PASSED"
}

// headline reports whether the challenge is passed, and what kind of requirement it has missed.
func (s score) headline() string {
	state := s.state()
	switch {
	case s.verdict() == checker.Valid:
	case s.passed():
		state += " by the strict rules"
	case !slices.ContainsFunc(s.results, func(r store.Result) bool { return !accepted(r) }):
		state += ": not all targets are met"
	}
	return fmt.Sprintf("Challenge %s, %s: %s\n", s.name, s.about, state)
}

// card returns the headline, a line for each requirement, and any failure under the strict rules.
// A brief card leaves the reason for a verdict, and the report, to the answer.
func (s score) card(brief bool) string {
	b := &strings.Builder{}
	b.WriteString("\n" + s.headline())
	for _, c := range s.listChecks(brief) {
		inMargin(b, checkLabel(c), printable.Line(c.String()))
	}
	for i, r := range s.results {
		if !isWorseStrictly(r) {
			continue
		}
		label, text := "MISSED", "verdict by the strict rules: "+string(r.Strict)
		if s.names[i] == forDirtyWrites {
			text += " in the test for dirty writes"
		}
		if r.Quirks {
			label = "note"
		}
		isSaid := !accepted(r) && whyStrictly(r) == whyOfficially(r)
		if !isSaid && (!brief || r.Quirks) {
			text += ": " + whyStrictly(r)
		}
		inMargin(b, label, printable.Line(text))
	}
	if stood := s.results[0].Figures.StoodStillMS; stood > 0 && len(s.targets) > 0 {
		inMargin(b, "note", fmt.Sprintf("the machine was too busy: the bench was paused for %.0f "+
			"ms, which can increase latencies", stood))
	}
	for _, r := range s.results {
		if page := filepath.Join(r.Store, result.PageFile); !brief || page != s.answer().Report {
			inMargin(b, "report", printable.Line(page))
		}
	}
	return b.String()
}

// whyStrictly returns the reason why the strict rules do not accept a test.
func whyStrictly(r store.Result) string {
	if r.Verdict == checker.Valid && len(r.Reasons) > 0 { // with --maelstrom-quirks
		return r.Reasons[0]
	}
	return why(r)
}

// summary returns the result of the challenge in one line.
func (s score) summary() string {
	if s.err != nil {
		return "NOT PASSED: " + result.Finding{Text: s.err.Error()}.Summary()
	}
	passed, missed := "passed", []string(nil)
	for _, c := range s.checks() {
		if !c.Passed {
			missed = append(missed, strings.TrimSuffix(c.String(), "."))
		}
	}
	for _, t := range s.targets {
		if !t.total && t.below == 0 { // users compare the value with their earlier programs
			passed += "; " + s.compare(t).String()
		}
	}
	r, found := s.strictly()
	switch {
	case len(missed) > 0:
		return fmt.Sprintf("NOT PASSED: %s (%s)", strings.Join(missed, ". Also "), s.answer().Report)
	case s.verdict() != checker.Valid:
		return fmt.Sprintf("NOT PASSED by the strict rules: %s (%s)", why(r), s.answer().Report)
	case found:
		return fmt.Sprintf("%s; the strict rules, which do not count, find: %s", passed, whyStrictly(r))
	}
	return passed
}

// failedVerdict returns the verdict of a challenge that is not passed. It is unknown only if a busy
// machine can explain each miss, in the test that has that miss.
func (s score) failedVerdict() checker.Verdict {
	isProof := func(r store.Result) bool {
		return r.Verdict == checker.Invalid || (!accepted(r) && !isExcusable(r))
	}
	if s.err != nil || slices.ContainsFunc(s.results, isProof) {
		return checker.Invalid
	}
	if len(s.missedTargets()) > 0 && !isExcusable(s.results[0]) {
		return checker.Invalid
	}
	return checker.Unknown
}

// isExcusable reports whether a test ran on a busy machine, and has not proved the nodes wrong.
func isExcusable(r store.Result) bool { return r.Busy != "" && r.Verdict != checker.Invalid }
