package course

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/cluster/process"
	"maelraft/internal/bench/result"
	"maelraft/internal/bench/result/subject"
	"maelraft/internal/bench/summary"
)

// Check is the result for one requirement, as --json prints it. The challenges and the plain tests
// use it too; only the checks of a stage have the private fields.
type Check struct {
	Name   string `json:"name"`
	Passed bool   `json:"passed"`
	Found  string `json:"found"`
	// Subject is that of the test's finding that Found quotes, or zero.
	Subject subject.Subject `json:"-"`
	hint    string
	// separate marks a failure that is not about the algorithm. It always gets its hint.
	separate bool
	// basic marks a failure that all later stages would repeat, each after a long wait.
	basic bool
	// unexplained marks a failure that shows only that something did not happen in time.
	unexplained bool
	// sparse marks a lack of evidence that a slow run can cause, and that no search can explain.
	sparse bool
}

// String returns the requirement and what was found.
func (c Check) String() string { return c.Name + ": " + c.Found }

// Checks lists requirements. Likely causes come before their consequences.
type Checks []Check

// Passed reports whether all requirements are met.
func (checks Checks) Passed() bool {
	return !slices.ContainsFunc(checks, func(c Check) bool { return !c.Passed })
}

// MayBeSlow reports whether a busy machine can have caused every failure. A crash, for example, is
// no matter of speed.
func (checks Checks) MayBeSlow() bool {
	isProof := func(c Check) bool { return !c.Passed && !c.unexplained && !c.sparse }
	return !slices.ContainsFunc(checks, isProof)
}

// Blocks reports that the nodes lack what all later stages need: they send no message of Raft that
// the bench can read, or they serve no request at all.
func (checks Checks) Blocks() bool {
	return slices.ContainsFunc(checks, func(c Check) bool { return c.basic })
}

// Blocked returns the checks of a stage that is not run, because an earlier one Blocks.
func Blocked(by string) Checks {
	return Checks{{Name: "stage", Found: "not run", hint: "Pass " + by + " first."}}
}

// Check grades one test of a stage. failure is the error that ended it early, such as a crash.
//
// Check lists every fault that the bench saw, whichever came first. It demands evidence for the
// requirements only if the test ran its course: after a crash, a rejected line or an unreadable
// message, a scenario that was not reached says nothing about the algorithm.
func (s Stage) Check(t Test, r result.Result, failure error) Checks {
	if r.Raft == nil {
		r.Raft = &result.Raft{}
	}
	obstacles := slices.Concat(
		protocolChecks(r, false), failureChecks(failure, r), s.messageChecks(t, r))
	if len(r.Causes) > 0 && r.Causes[0].Crash {
		obstacles = slices.Concat(
			failureChecks(failure, r), protocolChecks(r, false), s.messageChecks(t, r))
	}
	var checks Checks = slices.Concat(obstacles, s.brokenRules(t, r), historyChecks(t, r))
	if len(obstacles) == 0 {
		checks = append(checks, s.evidenceChecks(t, r)...)
	}
	if !r.Quirks {
		checks = append(checks, protocolChecks(r, true)...)
	}
	if checks.Passed() {
		checks = append(checks, verdictChecks(t, r)...)
	}
	return checks
}

func hasRule(findings []result.RaftFinding, rule string) bool {
	return slices.ContainsFunc(findings, func(f result.RaftFinding) bool { return f.Rule == rule })
}

// protocolChecks returns a failed check for each rule of the protocol that was violated: those
// that Maelstrom tolerates (mild), or the others.
func protocolChecks(r result.Result, mild bool) (checks []Check) {
	listed := map[string]bool{}
	for _, v := range r.Violations {
		if v.Mild != mild || listed[v.Asks] {
			continue
		}
		listed[v.Asks] = true
		f := findingFor(r, func(f result.Finding) bool { return f.Violation == v })
		checks = append(checks, Check{
			Name: "protocol", Found: v.Error(), Subject: subject.OfViolation(v), hint: f.Advice,
			separate: true, basic: !mild && r.Raft.Messages == 0,
			unexplained: v.Asks == subject.AskAnswer, // a leader is mute while it cannot commit
		})
	}
	return checks
}

// failureChecks returns a failed check for the error that ended a test early, if there is one.
func failureChecks(failure error, r result.Result) []Check {
	if failure == nil {
		return nil
	}
	c := Check{Name: "nodes", Found: failure.Error(), separate: true}
	c.Subject.Kind = subject.Failure
	c.hint = findingFor(r, func(f result.Finding) bool { return f.Subject.Is(c.Subject) }).Advice
	if r.Busy != "" && process.MayBeSlow(failure) {
		c.hint, c.unexplained = "Run the stage again: "+r.Busy+".", true
	}
	return []Check{c}
}

// messageChecks returns a failed check if the bench could not read messages that the stage needs.
// Scenarios that were not reached then get no hint, but a broken rule still does.
func (s Stage) messageChecks(t Test, r result.Result) []Check {
	if t != Scenarios {
		return nil
	}
	found := ""
	for _, scenario := range r.Scenarios {
		found = cmp.Or(found, scenario.Unreadable)
	}
	needed := slices.Concat(s.inherited(), s.Rules)
	for _, rule := range r.Raft.Rules {
		if !rule.Checked && slices.Contains(needed, rule.Name) && found == "" {
			found = r.Raft.Unreadable
		}
	}
	if found == "" {
		return nil
	}
	return []Check{{
		Name: "messages", Found: found, hint: hintUnreadable, separate: true, basic: true,
	}}
}

// brokenRules returns a failed check for each rule that was broken and is not postponed.
// Causes come before consequences.
func (s Stage) brokenRules(t Test, r result.Result) (checks []Check) {
	skip := s.Postponed()
	for _, f := range causesFirst(r) {
		if slices.Contains(skip, f.Rule) {
			continue
		}
		skip = append(skip, f.Rule)
		state := "broken"
		if t != Scenarios { // the rule may be listed above as one that held in the scenarios
			state += " under " + string(t)
		}
		found := fmt.Sprintf("%s (%s): %s", state, f.Section, f.Text)
		checks = append(checks, Check{
			Name: "rule " + f.Rule, Found: found, Subject: subject.Of(subject.Raft, f.Rule),
			hint: ruleHint(r, f.Rule),
		})
	}
	return checks
}

// causesFirst returns the violations of Raft's rules, beginning with the one that the test's
// findings begin with.
func causesFirst(r result.Result) []result.RaftFinding {
	all := r.Raft.CausesFirst()
	first := findingFor(r, func(f result.Finding) bool { return f.Raft != nil })
	if first.Raft != nil {
		return slices.Insert(all, 0, *first.Raft)
	}
	return all
}

// readingOf returns the check of the history that counts for the verdict.
func readingOf(r result.Result) checker.Reading {
	if r.Quirks {
		return r.Checked.Official
	}
	return r.Checked.Strict
}

// historyChecks returns a failed check if the replies to the clients are not linearizable.
func historyChecks(t Test, r result.Result) []Check {
	reading := readingOf(r)
	if reading.Verdict != checker.Invalid {
		return nil
	}
	found := "the replies are not linearizable"
	f := findingFor(r, func(f result.Finding) bool { return f.Anomaly != nil })
	if f.Anomaly != nil {
		found += " (" + f.Name + ")"
		if f.Faults != "" {
			found += ". " + f.Faults
		}
		found = withEvidence(found, f)
	}
	return []Check{{Name: t.clientCheck(), Found: found, hint: f.Advice}}
}

// verdictChecks returns a failed check if a test that has passed all other checks is not valid or
// was not checked in full. Under faults, an unknown verdict passes: the faults may keep the nodes
// from doing anything that the bench could check. It does not if it would be invalid but for a busy
// machine.
func verdictChecks(t Test, r result.Result) []Check {
	switch {
	case t == Faults && r.Verdict != checker.Invalid && !r.Excused:
	case t != Faults && r.Raft.Note != "":
		return []Check{{Name: "messages", Found: r.Raft.Note, sparse: true}}
	case r.Verdict != checker.Valid:
		found := string(r.Verdict)
		// The first decides the verdict; --maelstrom-quirks may tolerate others.
		if len(r.Reasons) > 0 {
			found += ": " + r.Reasons[0]
		}
		first := summary.FirstFinding(r)
		return []Check{{
			Name: "verdict", Found: found, Subject: first.Subject, hint: first.Advice,
			unexplained: r.Verdict != checker.Invalid,
		}}
	}
	return nil
}

// evidenceChecks returns the checks for the requirements that no finding has decided. Each needs
// evidence: a scenario that was not reached, or a rule that could not be checked, fails the stage.
func (s Stage) evidenceChecks(t Test, r result.Result) (checks []Check) {
	if t == Scenarios && r.Raft.Messages == 0 {
		f := findingFor(r, func(f result.Finding) bool { return f.Scenario != nil })
		found := withEvidence("the bench saw no message of Raft", f)
		return []Check{{
			Name: "messages", Found: found, hint: generalAdvice(r), basic: true, sparse: true,
		}}
	}
	var service []Check
	if s.Clients && len(historyChecks(t, r)) == 0 {
		service = []Check{serviceCheck(t, r)}
	}
	if t != Scenarios {
		return service
	}
	for _, name := range s.Scenarios {
		checks = append(checks, scenarioCheck(name, r))
	}
	checks = append(checks, service...) // the scenarios send the requests, so they come first
	// Inherited rules are listed only if they lack evidence, to keep the card short.
	for _, name := range s.inherited() {
		if c := ruleCheck(name, *r.Raft); !c.Passed {
			checks = append(checks, c)
		}
	}
	for _, name := range s.Rules {
		if !hasRule(r.Raft.Findings, name) {
			checks = append(checks, ruleCheck(name, *r.Raft))
		}
	}
	return checks
}

// ruleCheck returns the check for a rule without findings.
func ruleCheck(name string, raft result.Raft) Check {
	c := Check{
		Name: "rule " + name, Found: "could not be checked", hint: hintUnchecked, unexplained: true,
	}
	for _, rule := range raft.Rules {
		switch {
		case rule.Name != name:
		case rule.Checked:
			c.Passed, c.Found = true, "holds"
		default:
			c.Found += ": " + rule.Why
		}
	}
	return c
}

func scenarioCheck(name string, r result.Result) Check {
	c := Check{Name: "scenario " + name, Found: "not reached", unexplained: true}
	for _, s := range r.Scenarios {
		switch {
		case s.Name != name:
		case s.Reached:
			c.Passed, c.Found = true, "reached"
		case s.MinNodes > 0: // its situation cannot occur in a cluster of the user's --node-count
			c.Passed, c.Found = true, "skipped: "+s.Why
		default:
			c.Found, c.hint = c.Found+": "+s.Why, generalAdvice(r)
			f := findingFor(r, func(f result.Finding) bool { return f.Scenario != nil })
			if f.Scenario != nil && f.Scenario.Name == name { // the later ones often repeat it
				c.Found = withEvidence(c.Found, f)
			}
		}
	}
	return c
}

// mustSucceed lists, by test, the types of request of which the nodes must serve at least one.
var mustSucceed = map[Test][]string{Scenarios: {"write", "read"}, Load: {"write", "read", "cas"}}

// serviceCheck returns the check for a history without anomalies.
func serviceCheck(t Test, r result.Result) Check {
	name, all := t.clientCheck(), r.Figures.Operations
	for _, kind := range mustSucceed[t] {
		counts := r.Figures.ByFunction[kind]
		readMissingKey := kind == "read" && counts.Served > 0
		if counts.OK == 0 && !readMissingKey {
			found := fmt.Sprintf("no %s succeeded%s; the nodes served %d of %d requests",
				kind, listErrors(counts.Errors), all.Served, all.Total)
			return Check{
				Name: name, Found: found, hint: generalAdvice(r),
				basic: all.Served == 0, unexplained: true,
			}
		}
	}
	found := fmt.Sprintf("%d requests served, linearizably", all.Served)
	if readingOf(r).Verdict == checker.Unknown {
		found = fmt.Sprintf("%d requests served; the check of the replies was undecided",
			all.Served)
	}
	return Check{Name: name, Passed: true, Found: found}
}

// listErrors lists what the clients got in place of a result, as in " (timeout: 3)".
func listErrors(counts map[string]int) string {
	var list []string
	for name, n := range counts {
		list = append(list, fmt.Sprintf("%s: %d", name, n))
	}
	if len(list) == 0 {
		return ""
	}
	slices.Sort(list)
	return " (" + strings.Join(list, ", ") + ")"
}
