package systemtest

import (
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"maelraft/internal/bench/check"
	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/cluster/protocol"
	"maelraft/internal/bench/evidence"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/judge"
	"maelraft/internal/bench/options"
	"maelraft/internal/bench/raft/course"
	"maelraft/internal/bench/result"
	"maelraft/internal/bench/result/resultfile"
	"maelraft/internal/bench/result/subject"
	benchrun "maelraft/internal/bench/run"
	"maelraft/internal/bench/series"
	"maelraft/internal/bench/summary"
	"maelraft/internal/bench/virtual"
	"maelraft/internal/testkit/short"
)

// This file replaces the sentences of real tests with nonsense, and repeats all that follows them:
// the conclusion, the diagnosis, the grades, a campaign, and the check of the stored run.

// A rewording returns the replacement for a sentence.
type rewording func(string) string

func keepWords(text string) string { return text }

// rewordings returns nonsense that never repeats, so that no two sentences are equal, and the
// released sentences that used to mean something, so that all are equal and misleading.
func rewordings() []rewording {
	n := 0
	always := func(text string) rewording { return func(string) string { return text } }
	return []rewording{
		func(string) string { n++; return fmt.Sprint("xyzzy ", n) },
		always("lost-element (1)"),
		always("node n0 broke the protocol: key 77 has offset 77"),
		always("it needs at least, whereas; 'maelraft maelstrom test' has no such leniency"),
	}
}

// replace rewords each of the texts that is not empty.
func (reword rewording) replace(texts ...*string) {
	for _, text := range texts {
		if *text != "" {
			*text = reword(*text)
		}
	}
}

func (reword rewording) lines(all []string) []string {
	all = slices.Clone(all)
	for i := range all {
		reword.replace(&all[i])
	}
	return all
}

func (reword rewording) reading(r checker.Reading) checker.Reading {
	r.Doubts, r.Anomalies = reword.lines(r.Doubts), slices.Clone(r.Anomalies)
	for i := range r.Anomalies {
		a := &r.Anomalies[i]
		a.Story = evidence.Remarks(reword.lines(a.Story.Strings())...)
		a.Captions = reword.lines(a.Captions)
		reword.replace(&a.Meaning)
	}
	return r
}

func (reword rewording) raft(r result.Raft) *result.Raft {
	r.Rules, r.Findings = slices.Clone(r.Rules), slices.Clone(r.Findings)
	reword.replace(&r.Note, &r.Unreadable)
	for i := range r.Rules {
		reword.replace(&r.Rules[i].Statement, &r.Rules[i].Why)
	}
	for i := range r.Findings {
		reword.replace(&r.Findings[i].Text)
		r.Findings[i].Proof = reword.lines(r.Findings[i].Proof)
	}
	return &r
}

// rewordedError has another text than the error that it wraps.
type rewordedError struct {
	error
	text string
}

func (e rewordedError) Error() string { return e.text }
func (e rewordedError) Unwrap() error { return e.error }

// result returns a copy of a test's result that has been concluded and explained anew.
func (reword rewording) result(r Result, e *judge.Evidence) Result {
	r.Checked.Official = reword.reading(r.Checked.Official)
	r.Checked.Strict = reword.reading(r.Checked.Strict)
	reword.replace(&r.Busy, &r.Checked.Summary)
	if r.Raft != nil {
		r.Raft = reword.raft(*r.Raft)
	}
	if r.Failure != nil {
		r.Failure = rewordedError{r.Failure, reword(r.Failure.Error())}
	}
	r.Scenarios = slices.Clone(r.Scenarios)
	for i := range r.Scenarios {
		reword.replace(&r.Scenarios[i].Why, &r.Scenarios[i].Unreadable)
	}
	copies := map[*protocol.Violation]*protocol.Violation{}
	r.Violations = slices.Clone(r.Violations)
	for i, v := range r.Violations {
		reworded := *v
		reword.replace(&reworded.Why)
		r.Violations[i], copies[v] = &reworded, &reworded
	}
	var causes result.Causes
	for _, c := range r.Causes {
		if v := c.Subject.Violation; v != nil {
			c.Subject = subject.OfViolation(copies[v])
		}
		reword.replace(&c.Text)
		causes = append(causes, c)
	}
	r.Conclude(judge.Merge(causes...))
	benchrun.Explain(&r, e)
	return r
}

// store rewords the causes, the reasons and the findings in a copy of a stored run.
func (reword rewording) store(t *testing.T, dir string) string {
	t.Helper()
	var file map[string]any
	decoder := json.NewDecoder(strings.NewReader(readFile(t, dir, resultfile.Name)))
	decoder.UseNumber()
	if err := decoder.Decode(&file); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"causes", "findings", "reasons"} {
		list, _ := file[name].([]any)
		for i, item := range list {
			if members, ok := item.(map[string]any); ok {
				members["text"] = reword(fmt.Sprint(members["text"]))
			} else {
				list[i] = reword(fmt.Sprint(item))
			}
		}
	}
	text, err := json.Marshal(file)
	copied := t.TempDir()
	if err == nil {
		err = os.CopyFS(copied, os.DirFS(dir))
	}
	if err != nil {
		t.Fatal(err)
	}
	writeFile(t, copied, resultfile.Name, string(text))
	return copied
}

// decisions lists what must not depend on any sentence.
type decisions []string

func (d *decisions) add(label string, values ...any) {
	*d = append(*d, fmt.Sprintln(append([]any{label}, values...)...))
}

func (d *decisions) addCauses(label string, all result.Causes) {
	for _, c := range all {
		d.add(label, c.Subject.Kind, c.Subject.Name, c.Subject.Count, c.Official, c.Strict)
	}
}

func (d *decisions) addFinding(label string, f result.Finding) {
	_, messages := f.Evidence.Split()
	d.add(label, f.Subject.Kind, f.Subject.Name, f.Verdict, f.Advice, f.Wrong, messages,
		len(f.Evidence), f.Anomaly != nil, f.Violation != nil, f.Raft != nil)
}

func (d *decisions) addAnswer(label string, a summary.Answer) {
	d.add(label, a.Verdict, a.Scope)
	d.addFinding(label, a.Finding)
}

func (d *decisions) addTest(t *testing.T, r Result) {
	graded := judge.GradedVerdict(r.Official, r.Causes)
	d.add("verdicts", r.Verdict, r.Official, r.Strict, graded, judge.LeniencyNote(r.Causes))
	d.addCauses("cause", r.Causes)
	for _, f := range r.Findings {
		d.addFinding("finding", f)
	}
	d.addAnswer("answer", r.Answer())
	d.add("notes", len(r.Answer().Notes))
	for _, f := range gradeOf(t, r).Findings {
		d.add("--json", f.Kind, f.Name, f.At)
	}
}

func (d *decisions) addGrades(t *testing.T, r Result) {
	o := toyOptions(t, 1)
	o.Bin, _ = exec.LookPath("true") // it does not opt in to the search
	r.Store = t.TempDir()            // a series stores there what was missed
	for _, name := range []string{"1", "raft-safety"} {
		x := take(t, name, o, replaying(r))
		headline, _, _ := strings.Cut(strings.TrimSpace(x.text), "\n")
		d.add(name, x.grades.Verdict(), x.grades[0].Passed, headline, x.err)
		d.addAnswer(name, x.grades[0].Answer)
	}
	stage := course.Find("raft-safety")[0]
	for _, test := range stage.Tests() {
		checks := stage.Check(test, r.Result, r.Failure)
		d.add("stage", checks.Blocks(), checks.NeedsSearch(), stage.Hints(checks, r.Result))
		for _, c := range checks {
			d.add("stage's check", c.Name, c.Passed)
		}
	}
}

// addCampaign adds the answer of a campaign whose seeds have the given results.
func (d *decisions) addCampaign(t *testing.T, all ...Result) {
	t.Helper()
	job := series.Job{
		Request: toyOptions(t, 1), Seeds: fmt.Sprint("1..", len(all)), Parallel: 1,
		Runner: replaying(all...),
	}
	grades, err := job.Run(t.Context(), io.Discard)
	if err != nil {
		t.Fatal(err)
	}
	d.add("campaign", grades.Verdict(), len(grades[0].Answer.Notes))
	for _, note := range grades[0].Answer.Notes {
		d.add("campaign's leniency", strings.Contains(note, saysLenient))
	}
	d.addAnswer("campaign", grades[0].Answer)
}

func (d *decisions) addCheck(t *testing.T, dir string, raft bool) {
	t.Helper()
	source, err := check.Find(dir)
	if err != nil {
		t.Fatal(err)
	}
	r, err := source.Check(t.Context(), check.Options{Raft: raft})
	notes := summary.Besides(r.Causes, r.Explained, r.Quirks)
	d.add("check", err, r.Causes.Verdict(true), r.Causes.Verdict(false), len(notes))
	d.addCauses("check", r.Causes)
	d.addFinding("check", r.Explained)
}

func wantSameDecisions(t *testing.T, decide func(rewording) decisions) {
	t.Helper()
	want := append(decide(keepWords), "the end")
	for _, reword := range rewordings() {
		for i, got := range append(decide(reword), "the end") {
			if got != want[i] {
				t.Fatalf("with %q:\n got %s\nwant %s", reword(""), got, want[i])
			}
		}
	}
}

func TestSentencesDecideNothing(t *testing.T) {
	short.Skip(t, "each row is judged, graded and checked five times")
	t.Parallel()
	raft := func(bug, scenario string, nodes int) (Request, func(*machine)) {
		o := scenarioOptions(t, scenario, 1)
		o.NodeCount = nodes
		return o, using(launchPlainRaft(bug, plainTimeout, 1))
	}
	twoVotes, twoVoters := raft("two-votes-per-term", "split-vote", 5)
	small, correct := raft("", "election,old-acknowledgement", 3)
	sketched := func(node func(*sketch)) func(*machine) { return using(launchSketch(node)) }
	toy := func(defect string) func(*machine) { return using(launchToy(defect)) }
	of := func(workload string) Request {
		return toyOptions(t, 2).With(Flags{Workload: workload, Rate: 50, Latency: 10})
	}
	exclusivePolls := logging(func(l *logNode) { l.from = func(o int) int { return o + 1 } })
	oneLog := of("kafka").With(Flags{NodeCount: 1, KeyCount: 2, Rate: 200})
	long := of(options.LinKV).With(Flags{TimeLimit: 8})
	lossy := repeatingSet("messages")
	refusesTopology := func(n *sketch) { n.on["topology"] = func(m letter) { n.fail(m, 10) } }
	for name, c := range map[string]struct {
		kind    subject.Kind // of one of its causes or findings
		options Request
		nodes   func(*machine)
		starved []int
	}{
		"lost elements":  {subject.History, of("broadcast"), sketched(lossy), nil},
		"skipped offset": {subject.History, oneLog, sketched(exclusivePolls), nil},
		"log line":       {subject.Protocol, of(options.LinKV), toy("garbage"), nil},
		"two replies":    {subject.Protocol, of(options.LinKV), toy("double-reply"), nil},
		"malformed poll": {subject.Protocol, of("kafka"), sketched(forgetfulLog(7)), nil},
		"mute node":      {subject.Protocol, long, toy("mute"), nil},
		"busy machine":   {subject.Busy, of(options.LinKV), toy("mute"), []int{loadPhase}},
		"leniency":       {subject.Leniency, of("echo"), sketched(readLWW), nil},
		"crash":          {subject.Failure, of("broadcast"), sketched(crashingSet), nil},
		"failed setup":   {subject.Failure, of("broadcast"), sketched(refusesTopology), nil},
		"no success":     {subject.Test, of(options.LinKV), sketched(refusesCAS), nil},
		"broken rule":    {subject.Raft, twoVotes, twoVoters, nil},
		"too few nodes":  {subject.Scenario, small, correct, nil},
		"no scenario":    {subject.Scenario, small.With(Flags{TimeLimit: 5}), toy("none"), nil},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var e *judge.Evidence
			c.options.Store = t.TempDir()
			r, _, _ := run(t, name, c.options, c.nodes, starveIn(c.starved...),
				keeping(&e)) // r describes any error
			wantKind(t, r, c.kind)
			wantSameDecisions(t, func(reword rewording) (d decisions) {
				reversed := r // so that the order of its causes has to be found again
				reversed.Causes = slices.Clone(r.Causes)
				slices.Reverse(reversed.Causes)
				d.addTest(t, reword.result(reversed, e))
				reworded := reword.result(r, e)
				d.addTest(t, reworded)
				d.addGrades(t, reworded)
				d.addCampaign(t, reworded, r)
				d.addCheck(t, reword.store(t, r.Store), c.options.Raft)
				return d
			})
		})
	}
}

func refusesCAS(n *sketch) {
	n.on["read"] = func(m letter) { n.fail(m, 20) }
	n.on["write"] = func(m letter) { n.fail(m, 10) }
	n.on["cas"] = n.on["write"]
}

// wantKind requires that every cause has a subject, and that a cause or a finding has the kind.
func wantKind(t *testing.T, r Result, kind subject.Kind) {
	t.Helper()
	var kinds []subject.Kind
	for _, c := range r.Causes {
		kinds = append(kinds, c.Subject.Kind)
	}
	for _, f := range r.Findings {
		kinds = append(kinds, f.Subject.Kind)
	}
	if !slices.Contains(kinds, kind) || slices.Contains(kinds, "") {
		t.Errorf("want the kind %s, got %q for %q", kind, kinds, r.Reasons)
	}
}

func TestSentencesOfAStallDecideNothing(t *testing.T) {
	t.Parallel()
	wantSameDecisions(t, func(reword rewording) (d decisions) {
		stalled := virtual.Result{Findings: []virtual.Finding{
			{Rule: virtual.RuleNoLeader, Text: reword("No node leads.")},
		}}
		r := Result{Workload: options.LinKV}
		played := judge.Played{
			History: &history.History{}, Result: stalled,
			Inconclusive: []string{reword("a message is unreadable")},
		}
		judge.Decide(&r.Result, played.Evidence(), stalled.Checked)
		wantKind(t, r, subject.Stall)
		d.addTest(t, r)
		return d
	})
}

// A scenario that lacks more than nodes must not pass its stage for the size of the cluster.
func TestSkippedScenarioSaysWhetherItLacksOnlyNodes(t *testing.T) {
	t.Parallel()
	for rate, want := range map[float64]int{10: 5, 0: 0} {
		o := scenarioOptions(t, "old-acknowledgement", 1)
		o.NodeCount, o.Rate = 3, rate
		s := runScenarios(t, o, launchPlainRaft("", plainTimeout, 1)).Scenarios[0]
		if !s.Skipped || s.MinNodes != want {
			t.Errorf("--rate %v: %+v", rate, s)
		}
	}
}
