package series

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/evidence"
	"maelraft/internal/bench/options"
	"maelraft/internal/bench/options/shell"
	"maelraft/internal/bench/raft/course"
	"maelraft/internal/bench/raft/raftcheck"
	"maelraft/internal/bench/raft/raftmsg"
	"maelraft/internal/bench/result"
	"maelraft/internal/bench/store"
	"maelraft/internal/bench/virtual"
	"maelraft/internal/bench/virtual/replay"
	"maelraft/internal/bench/virtual/search"
)

// What the course says about what it has not searched.
const (
	noteNoVirtualTime = "the optional search did not run: the nodes do not support virtual time"
	noteOff           = "the optional search did not run, as in the stage before"
	noteQuirks        = "the search did not judge the replies: it has only the strict rules"
	// noteUnchecked takes a stage's Searched.
	noteUnchecked = "Not checked without the search in virtual time: %s."
	// searchedInCourse stands for the Searched of several stages.
	searchedInCourse = "that a majority always recovers from faults. " +
		"'maelraft help STAGE' says what the search adds to a stage"
)

// courseSearch is the course's check in virtual time. A stage with tests does not require virtual
// time, but nodes that opt in must pass the search. Otherwise a mistake that prevents the search
// would hide those that it finds.
type courseSearch struct {
	// isSeeded reports that the user has given --seed.
	isSeeded bool
	optedIn  bool
	// declined says why the nodes have not opted in, once that is known.
	declined string
	// hasAnswered reports that they answered init then. Otherwise they may not start at all.
	hasAnswered bool
	// missed has the stages that were not searched for that reason.
	missed []course.Stage
}

// searchFinding is the finding of a stage's search.
type searchFinding struct {
	result store.Result
	// answer is the finding for the last screen.
	answer result.Finding
}

// searchConfig returns the search of a stage, which has the options o.
func searchConfig(s course.Stage, o options.Request) search.Config {
	config := search.Config{
		Program: virtual.Config{
			Bin: shell.LocalPath(o.Bin), Args: o.NodeArgs, DataFlag: o.DataFlag,
			Names: raftmsg.ValidNames(o.RaftNames),
		},
		Seed: course.SearchSeed(s), Clusters: s.Clusters,
		Ignored: s.Unsearched(), NoRequests: !s.Clients, Snapshots: s.Snapshots, Tables: s.Tables,
		Retries: s.Snapshots,
	}
	if s.StallsOnly {
		config.Ignored = slices.Concat(config.Ignored, raftcheck.RuleNames(),
			[]string{search.Linearizability, virtual.RuleCrash})
	}
	if o.MaelstromQuirks { // the search judges replies only by the strict rules
		config.Ignored = append(config.Ignored, search.Linearizability)
	}
	return config
}

// check adds the search to the grade of a stage, unless that has a finding already. It returns the
// search's finding, or nil.
func (c *courseSearch) check(
	ctx context.Context, s course.Stage, o options.Request, grade *Stage,
) *searchFinding {
	if !grade.Checks.NeedsSearch() {
		grade.Search = searchGrade{searchSkipped, "the stage failed or did not run"}
		return nil
	}
	config := searchConfig(s, o)
	if c.isSeeded && s.Snapshots { // in the other stages, the seed is that of the tests
		config.Seed = o.Seed
	}
	if err := c.askOnce(ctx, config.Program); err != nil {
		grade.failUnsearched(err)
		return nil
	}
	if !c.optedIn {
		c.decline(s, grade)
		return nil
	}
	found, err := searchStage(ctx, s, config, o.Store, grade)
	switch {
	case err != nil:
		grade.failUnsearched(err)
	case found == nil && o.MaelstromQuirks && s.Clients:
		grade.Note = noteQuirks
		grade.Unchecked = append(grade.Unchecked,
			result.Unchecked{Name: "search", Text: "Not checked: " + noteQuirks + "."})
	}
	return found
}

// askOnce finds out whether the nodes opt in. It returns an error if the bench could not ask them.
func (c *courseSearch) askOnce(ctx context.Context, program virtual.Config) error {
	if c.optedIn || c.declined != "" {
		return nil
	}
	err := virtual.CheckOptIn(ctx, program)
	if errors.As(err, new(*virtual.NodeError)) { // a node may also crash on the unknown fields
		c.declined, c.hasAnswered = err.Error(), virtual.Is(err, virtual.NotOptedIn)
		return nil
	}
	c.optedIn = err == nil
	return err
}

// decline records that the nodes have not opted in. A stage that has tests is graded by those.
func (c *courseSearch) decline(s course.Stage, grade *Stage) {
	grade.Search = searchGrade{searchNotOptedIn, c.declined}
	if s.Snapshots {
		grade.add(course.SearchDeclined(c.declined, c.hasAnswered))
		return
	}
	note := noteNoVirtualTime
	if len(c.missed) > 0 {
		note = noteOff
	}
	c.missed = append(c.missed, s)
	unchecked := result.Unchecked{Name: "search", Text: fmt.Sprintf(noteUnchecked, s.Searched)}
	grade.Note = note + "\n" + unchecked.Text
	grade.Unchecked = append(grade.Unchecked, unchecked)
}

// add adds checks of a search. A missed one makes the stage invalid, even on a busy machine.
func (g *Stage) add(checks ...course.Check) {
	g.Checks = append(g.Checks, checks...)
	if !course.Checks(checks).Passed() {
		g.Passed, g.verdict = false, checker.Invalid
	}
}

// failUnsearched fails a stage whose search has no verdict.
func (g *Stage) failUnsearched(why error) {
	isLeaderless := errors.As(why, new(leaderlessError))
	g.Checks = append(g.Checks, course.SearchWithoutVerdict(why.Error(), isLeaderless))
	g.Passed, g.Search = false, searchGrade{searchNoVerdict, why.Error()}
	// The limit of a turn is the only part of a search that depends on the machine.
	if mayBeBusy := g.verdict == checker.Unknown && virtual.Is(why, virtual.Hung); !mayBeBusy {
		g.verdict = checker.Invalid
	}
}

// searchStage adds the search's verdict to the grade, or returns why there is none.
func searchStage(
	ctx context.Context, s course.Stage, config search.Config, root string, grade *Stage,
) (*searchFinding, error) {
	outcome, err := search.Run(ctx, config)
	if err != nil {
		return nil, err
	}
	if outcome.Finding == nil {
		return nil, gradeCoverage(s, outcome, outcome.Coverage(config), grade)
	}
	r, err := replay.PlayFinding(ctx, config, outcome.Finding)
	if err != nil {
		return nil, err
	}
	origin := replay.Origin(config, outcome.Finding)
	return gradeFinding(s, r, config.Seed, origin, root, grade), nil
}

// gradeCoverage grades a search without a finding, or returns what it could not check.
func gradeCoverage(s course.Stage, o search.Outcome, c search.Coverage, grade *Stage) error {
	if !o.Valid() && o.Elections == 0 && s.Number() > 1 {
		return leaderlessError(o.Inconclusive[0])
	}
	if !o.Valid() {
		return errors.New(o.Inconclusive[0])
	}
	if c.CalmPassed == 0 {
		return uncheckedError(search.GapProgress, c.Gaps)
	}
	for _, rule := range s.SearchedRules() {
		if !slices.Contains(o.Checked, rule) {
			return uncheckedError(rule, c.Gaps)
		}
	}
	searched := course.Searched{
		Clusters: o.Clusters, Calm: c.CalmPassed, Unreached: o.Unreached, Coverage: c.Line(),
		Installed: o.Snapshots, Restored: o.Restores, Sent: o.SentSnapshots,
		Retries: o.RetryClusters,
	}
	grade.add(s.SearchChecks(searched)...)
	grade.Unchecked = append(grade.Unchecked, searched.Unchecked()...)
	grade.Search = searchGrade{Status: searchPassed}
	return nil
}

// leaderlessError says why a search has no verdict on nodes that cannot pass the first stage either.
type leaderlessError string

func (e leaderlessError) Error() string { return string(e) }

// uncheckedError says why no cluster allowed to check a rule, or progress.
func uncheckedError(rule string, gaps []search.Gap) error {
	why := "no cluster got that far"
	hasRule := func(g search.Gap) bool { return slices.Contains(g.Rules, rule) }
	if i := slices.IndexFunc(gaps, hasRule); i >= 0 {
		why = gaps[i].Why
	}
	return fmt.Errorf("%s could not be checked: %s", rule, why)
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

// gradeFinding stores the run of a finding, and fails the stage with its story.
func gradeFinding(
	s course.Stage, r *replay.Run, seed uint64, origin, root string, grade *Stage,
) *searchFinding {
	result := r.Judge(seed, s.Postponed(), nil)
	result.Challenge = s.Name
	if err := r.Store(root, &result, origin); err != nil {
		grade.Note = "warning: the run could not be stored: " + err.Error()
	} else {
		grade.Note = "to play the search's finding again: " + result.Command
	}
	what, rule, advice := "a rule is broken", r.Summary().Finding.Rule, r.Advice(result)
	switch {
	case virtual.IsStall(rule):
		what = "the nodes stall"
	case rule == virtual.RuleCrash:
		what = "a node crashes"
	}
	var remarks []string
	if s.Snapshots {
		remarks = r.UnseenSnapshot()
	}
	lines := slices.Concat(r.Steps(), r.Outcome(false), remarks)
	story := what + " in " + origin + ":\n" + strings.Join(lines, "\n")
	grade.add(course.SearchFinding(story, advice))
	grade.Search = searchGrade{searchFailed, rule}
	answer := storyAnswer(r.Steps(), append(r.Outcome(true), remarks...), advice)
	return &searchFinding{result, answer}
}

// storyAnswer returns the answer for a story. A small screen may cut its steps, but not its outcome
// or the advice.
func storyAnswer(steps, outcome []string, advice string) result.Finding {
	return result.Finding{
		Name: string(course.Search), Text: steps[0], Evidence: evidence.OfKind(evidence.Step, steps[1:]...),
		Advice: strings.Join(append(outcome, advice), "\n"),
	}
}

// addSearch adds the stored run of a search to a stage. Its finding becomes the answer.
func (x challengeRunner) addSearch(g *Stage, f searchFinding) {
	if f.result.Store != "" {
		test := gradeTest(f.result)
		test.name = string(course.Search)
		g.Tests = append(g.Tests, test)
	}
	g.Answer = x.stageAnswer(*g, []store.Result{f.result})
	g.Answer.Finding, g.Answer.DetailsAbove = f.answer, true
}
