package series

import (
	"cmp"
	"context"
	"io"
	"path/filepath"
	"slices"
	"strings"

	"maelraft/internal/base/printable"
	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/judge"
	"maelraft/internal/bench/options"
	"maelraft/internal/bench/raft/course"
	"maelraft/internal/bench/result"
	"maelraft/internal/bench/store"
	"maelraft/internal/bench/summary"
	"maelraft/internal/bench/terminal"
)

// This file has the answers that end a challenge, the course, and a series of either.

// answer returns the answer for a challenge. Its verdict is that of the exit code, which may be
// worse than that of any of its tests.
func (s score) answer() summary.Answer {
	if s.err != nil {
		a := s.aborted.AnswerWithoutVerdict()
		if s.aborted.Store == "" {
			a = summary.Answer{Finding: result.Finding{Text: s.err.Error()}}
		}
		return a
	}
	r := s.decisive()
	if r.Verdict == checker.Valid { // a failure counts the requests of the test that it reports
		sum := remarksOf(s.results)
		r.Faults, r.LastCut = sum.Faults, sum.LastCut
		r.Unserved, r.NullLists = sum.Unserved, sum.NullLists
		r.Figures.NewLeaders = sum.Figures.NewLeaders
		r.Figures.GapWithMajority = sum.Figures.GapWithMajority
		r.Figures.LongestOutage = sum.Figures.LongestOutage
	}
	a, missed := r.Answer(), s.missedTargets()
	switch {
	case r.Verdict != checker.Valid:
	case !accepted(r):
		a.Scope, a.Notes = "by Maelstrom's rules, which a challenge must meet too", nil
		a.Finding = result.Finding{Text: whyOfficially(r)}
	case len(missed) > 0:
		a.Finding, a.Notes, missed = result.Finding{Text: missed[0]}, nil, missed[1:]
		if s.advice != "" { // it follows all missed targets, because it may not be about the first
			missed = append(missed, s.advice)
		}
		missed = append(missed, "The results of the operations are correct.")
		if r.Busy != "" {
			missed = append(missed, "Note: "+r.Busy)
		}
	}
	a.Verdict, a.Notes = s.verdict(), append(missed, a.Notes...)
	return a
}

// decisive returns the test whose report to read: the one that Maelstrom's rules reject, else the
// first with the worst verdict. If all are valid, that is the one with the measurements.
func (s score) decisive() store.Result {
	if last := s.results[len(s.results)-1]; !accepted(last) {
		return last
	}
	found := s.results[0]
	for _, r := range s.results[1:] {
		if checker.Worse(found.Verdict, r.Verdict) != found.Verdict {
			found = r
		}
	}
	return found
}

// missedTargets describes each missed target, unless wrong results make the measurements pointless.
func (s score) missedTargets() (missed []string) {
	if !accepted(s.results[0]) {
		return nil
	}
	for _, t := range s.targets {
		if c := s.compare(t); !c.Passed {
			missed = append(missed, "Missed: "+c.String())
		}
	}
	return missed
}

// maxStageHints is how many of a stage's hints its answer has. Its card has the others.
const maxStageHints = 2

// firstMissed returns the first missed check of a failed stage, with its first hints as advice.
func firstMissed(checks course.Checks, hints []string) result.Finding {
	c := checks[slices.IndexFunc(checks, func(c course.Check) bool { return !c.Passed })]
	return result.Finding{
		Name: c.Name, Text: c.Found,
		Advice: strings.Join(hints[:min(len(hints), maxStageHints)], "\n"),
	}
}

// stageAnswer returns the answer for a stage of the course: its first failed check, and its hints.
func (x challengeRunner) stageAnswer(g Stage, results []store.Result) summary.Answer {
	a := summary.Answer{Verdict: g.verdict}
	var ofTest result.Finding
	for _, r := range results {
		if r.Store != "" {
			a.Report = filepath.Join(r.Store, result.PageFile)
			a.Repeat = x.opts.Added.Program.Pasteable(r.Command)
			ofTest, a.Notes = summary.FirstFinding(r.Result), nil
			if r.Verdict != checker.Valid {
				a.Notes = summary.TimeoutNotes(r.Unserved)
			}
		}
	}
	i := slices.IndexFunc(g.Checks, func(c course.Check) bool { return !c.Passed })
	if i < 0 {
		a.Notes = summary.Remarks(remarksOf(results))
		return a
	}
	a.Finding = firstMissed(g.Checks, g.Hints)
	for _, r := range results { // a check quotes the findings of its tests
		for _, f := range r.AllFindings() {
			a.Finding.Quoted = slices.Concat(a.Finding.Quoted, f.Quoted, f.Evidence)
		}
	}
	a.DetailsAbove = a.Report == "" || g.Search.Status == searchNoVerdict // no report has them
	if more := len(g.Hints) - maxStageHints; more > 0 {
		a.Finding.Advice += "\n(" + printable.Count(more, "more hint", "more hints") + " above)"
	}
	isOneLine := !strings.Contains(a.Finding.Text, "\n") // further lines are its own evidence
	if isOneLine && g.Checks[i].Subject.Is(ofTest.Subject) {
		a.Finding.Evidence = ofTest.Evidence
	}
	return a
}

// decisive returns the first stage with the worst verdict and finding.
func (stages Grades) decisive() Stage {
	verdict := stages.Verdict()
	differs := func(g Stage) bool { return g.verdict != verdict }
	return judge.Worst(slices.DeleteFunc(slices.Clone(stages), differs),
		func(g Stage) result.Finding { return g.Answer.Finding })
}

// conclude ends the output of the series with the given name. The answer is that of the decisive
// stage. With --quiet, it prints only the count of the stages that are passed. The caveats qualify
// a pass.
func (x challengeRunner) conclude(
	stdout io.Writer, name string, stages Grades, count string, caveats ...string,
) error {
	verdict := stages.Verdict()
	a := summary.Answer{
		Notes:  append(notesOf(stages), caveats...),
		Report: stages[len(stages)-1].Answer.Report, Repeat: x.command(name),
	}
	if verdict != checker.Valid {
		g := stages.decisive()
		a = g.Answer
		a.Scope = strings.TrimSpace("in --challenge " + g.Name + " " + a.Scope)
	}
	a.Verdict, a.Notes = verdict, slices.Concat(a.Notes, strings.Split(count, "\n"))
	store.LinkFailure(x.opts.Store, a)
	if x.opts.Quiet {
		return printable.Print(stdout, strings.ReplaceAll(count, "\n", " ")+"\n")
	}
	out := terminal.NewPrinter(stdout, false)
	if a.DetailsAbove {
		for _, line := range omittedLines(a, printable.ScreenOf(stdout)) {
			out.Say("    %s", line)
		}
	}
	out.Answer(a)
	return nil
}

// omittedLines returns the lines of a finding for which an answer has no room on a screen.
func omittedLines(a summary.Answer, screen printable.Screen) []string {
	shown := &struct {
		strings.Builder
		printable.Screen
	}{Screen: screen}
	terminal.NewPrinter(shown, false).Answer(a)
	unwrap := func(text string) string {
		return " " + strings.Join(strings.Fields(text), " ") + " "
	}
	lines := slices.Concat(strings.Split(a.Finding.Text, "\n")[1:], a.Finding.Evidence.Strings())
	return slices.DeleteFunc(lines, func(line string) bool {
		return strings.Contains(unwrap(shown.String()), unwrap(printable.Line(line)))
	})
}

// notesOf returns the notes of the stages. Each names its stage, if there are several.
func notesOf(stages []Stage) (notes []string) {
	for _, g := range stages {
		for _, note := range g.Answer.Notes {
			if len(stages) > 1 {
				note = g.Name + ": " + note
			}
			notes = append(notes, note)
		}
	}
	return notes
}

// stop ends the output of a series that the user has interrupted, and returns the cause. page is
// the report of the test that was running.
func (x challengeRunner) stop(ctx context.Context, out *terminal.Printer, name, page string) error {
	x.opts.Added.Fail(context.Cause(ctx))
	out.Answer(summary.Answer{
		Finding: result.Finding{Text: context.Cause(ctx).Error()},
		Report:  page, Repeat: x.command(name),
	})
	return context.Cause(ctx)
}

// command returns the command that repeats the series with the given name.
func (x challengeRunner) command(name string) string {
	o := x.opts
	o.Added = o.OfChallenge(name, x.given, options.Default())
	return o.Added.Program.Pasteable(o.Command())
}

// addRemarks adds to sum what the remarks on a valid test count, for a series of tests.
func addRemarks(sum *result.Result, r store.Result) {
	sum.Faults.Add(r.Faults)
	sum.Unserved.Add(r.Unserved)
	sum.NullLists += r.NullLists
	sum.LastCut = cmp.Or(r.LastCut, sum.LastCut)
	sum.MaxOutage = r.MaxOutage
	sum.Figures.GapWithMajority = max(sum.Figures.GapWithMajority, r.Figures.GapWithMajority)
	sum.Figures.NewLeaders += r.Figures.NewLeaders
	if longest := r.Figures.LongestOutage; longest.Length > sum.Figures.LongestOutage.Length {
		sum.Figures.LongestOutage = longest
	}
}

// remarksOf returns a result that has only the sums of addRemarks.
func remarksOf(results []store.Result) (sum result.Result) {
	for _, r := range results {
		addRemarks(&sum, r)
	}
	return sum
}
