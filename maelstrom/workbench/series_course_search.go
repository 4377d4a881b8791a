package workbench

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"maelraft/maelstrom/workbench/checker"
	"maelraft/maelstrom/workbench/internal/course"
	"maelraft/maelstrom/workbench/internal/raftmsg"
	"maelraft/maelstrom/workbench/internal/search"
	"maelraft/maelstrom/workbench/internal/virtual"
	"maelraft/maelstrom/workbench/report"
)

// What the course says about a search that does not count.
const (
	noteNoVirtualTime = "the optional search did not run: the nodes do not support virtual time"
	noteQuirks        = "the optional search did not run: it has only the strict rules"
	noteNoVerdict     = "warning: the optional search in virtual time has no verdict: "
	noteOff           = "the optional search did not run, as in the stage before"
	noteNoCalm        = "warning: the optional search could not check progress: "
	// noteUnchecked takes a stage's Searched.
	noteUnchecked = "Not checked without the search in virtual time: %s."
	// searchedInCourse stands for the Searched of several stages.
	searchedInCourse = "that a majority always recovers from faults. " +
		"'maelraft help STAGE' names the points"
)

// courseSearch is the course's extra check in virtual time. Only a broken rule or a stall fails a
// stage: the course does not require virtual time, so any other problem with it is a note.
type courseSearch struct {
	// off is set once it is known that no stage can be searched.
	off bool
	// missed has the stages in which no search has checked progress.
	missed []course.Stage
}

// searchFinding is the finding of a stage's search.
type searchFinding struct {
	result Result
	// answer is the finding for the last screen. It is zero if the finding is only a warning.
	answer report.Finding
}

// fails reports whether the finding fails its stage.
func (f searchFinding) fails() bool { return f.answer.Text != "" }

// searchConfig returns the search of a stage, whose first test has the options o.
func searchConfig(s course.Stage, o Options) search.Config {
	config := search.Config{
		Program: virtual.Config{
			Bin: localPath(o.Bin), Args: o.NodeArgs, DataFlag: o.DataFlag,
			Names: raftmsg.ValidNames(o.RaftNames),
		},
		Seed: course.SearchSeed(s), Clusters: s.Clusters,
		Ignored: s.Unsearched(), NoRequests: !s.Clients,
	}
	if s.StallsOnly {
		config.Ignored = slices.Concat(
			config.Ignored, ruleNames(), []string{search.Linearizability, virtual.RuleCrash})
	}
	return config
}

// check adds the search to the grade of a stage, unless that has a finding already. It returns the
// search's finding, or nil.
func (c *courseSearch) check(
	ctx context.Context, s course.Stage, o Options, grade *stageGrade,
) *searchFinding {
	if !grade.Checks.NeedsSearch() {
		return nil
	}
	found, isChecked := c.run(ctx, s, o, grade)
	if !isChecked {
		c.missed = append(c.missed, s)
		grade.Note += "\n" + fmt.Sprintf(noteUnchecked, s.Searched)
	}
	return found
}

// run adds the search's verdict to the grade, or a note that says why there is none. isChecked
// reports that the search has failed the stage, or has seen the nodes make progress.
func (c *courseSearch) run(
	ctx context.Context, s course.Stage, o Options, grade *stageGrade,
) (found *searchFinding, isChecked bool) {
	if c.off {
		grade.Note = noteOff
		return nil, false
	}
	config := searchConfig(s, o)
	if note := whyNoSearch(ctx, config.Program, o); note != "" {
		c.off, grade.Note = true, note
		return nil, false
	}
	outcome, err := search.Run(ctx, config)
	var r *virtualRun
	if err == nil && outcome.Finding != nil {
		r, err = playFinding(ctx, config, outcome.Finding)
	}
	switch {
	case err != nil:
		c.off, grade.Note = true, noteNoVerdict+err.Error()
	case r != nil:
		found = gradeFinding(s, r, findingOrigin(config, outcome.Finding), o.Store, grade)
		return found, found.fails()
	case !outcome.Valid():
		grade.Note = noteNoVerdict + outcome.Inconclusive[0]
	default:
		return nil, gradeCoverage(s, outcome.Clusters, outcome.Coverage(config), grade)
	}
	return nil, false
}

// gradeCoverage adds a search without a finding to a grade, and reports whether it checked progress.
func gradeCoverage(s course.Stage, clusters int, c search.Coverage, grade *stageGrade) bool {
	searched := course.Searched{Clusters: clusters, Calm: c.CalmPassed, Coverage: c.Line()}
	grade.Checks = append(grade.Checks, s.SearchChecks(searched)...)
	if c.CalmPassed > 0 {
		return true
	}
	why := "no cluster reached its calm phase"
	isProgress := func(g search.Gap) bool { return slices.Contains(g.Rules, search.GapProgress) }
	if i := slices.IndexFunc(c.Gaps, isProgress); i >= 0 {
		why = c.Gaps[i].Why
	}
	grade.Note = noteNoCalm + why
	return false
}

// caveats returns what a pass does not cover because a search is missing, for the last screen.
func (c *courseSearch) caveats() []string {
	switch len(c.missed) {
	case 0:
		return nil
	case 1:
		return []string{fmt.Sprintf(noteUnchecked, c.missed[0].Searched)}
	}
	return []string{fmt.Sprintf(noteUnchecked, searchedInCourse)}
}

// whyNoSearch returns a note if the program cannot be searched, and otherwise "".
func whyNoSearch(ctx context.Context, program virtual.Config, o Options) string {
	driver, err := virtual.New(ctx, program)
	if err != nil {
		return noteNoVerdict + err.Error()
	}
	defer driver.Close()
	if _, err := driver.Start(0, 2); err != nil { // a node may also crash on the unknown fields
		return noteNoVirtualTime
	}
	if o.MaelstromQuirks {
		return noteQuirks
	}
	return ""
}

// gradeFinding stores the run of a finding, and fails the stage with its story. A crash is only
// a warning, because its cause may be an input that exists only in virtual time.
func gradeFinding(
	s course.Stage, r *virtualRun, origin, root string, grade *stageGrade,
) *searchFinding {
	result := r.result(course.SearchSeed(s), s.Postponed(), nil)
	result.Challenge = s.Name
	if err := r.store(root, &result, origin); err != nil {
		grade.Note = "warning: the run could not be stored: " + err.Error()
	} else {
		grade.Note = "to play the search's finding again: " + result.command
	}
	if r.schedule.Rule == virtual.RuleCrash {
		grade.Note = noteNoVerdict + r.finding().Text + "\n" + grade.Note
		return &searchFinding{result: result}
	}
	what, lines, advice := "a rule is broken", r.lines(), r.advice(result)
	if r.stall() != nil {
		what = "the nodes stall"
	}
	story := what + " in " + origin + ":\n" + strings.Join(lines, "\n")
	grade.Checks = append(grade.Checks, course.SearchFinding(story, advice))
	grade.Passed, grade.verdict = false, checker.Invalid // however busy the machine was
	return &searchFinding{result, storyAnswer(lines, len(r.ending(r.finding())), advice)}
}

// storyAnswer returns the answer for the lines of a story, of which the last few are its ending.
// A small screen may cut the steps, but not the ending or the advice.
func storyAnswer(lines []string, ending int, advice string) report.Finding {
	end := len(lines) - ending
	return report.Finding{
		Name: string(course.Search), Text: lines[0], Evidence: lines[1:end],
		Advice: strings.Join(append(lines[end:], advice), "\n"),
	}
}

// addSearch adds the stored run of a search to a stage. Its finding becomes the answer.
func (x challengeRunner) addSearch(g *stageGrade, f searchFinding) {
	if f.result.Store != "" {
		test := gradeTest(f.result)
		test.name = string(course.Search)
		g.Tests = append(g.Tests, test)
	}
	if f.fails() {
		g.answer = x.stageAnswer(*g, []Result{f.result})
		g.answer.Finding, g.answer.DetailsAbove = f.answer, true
	}
}
