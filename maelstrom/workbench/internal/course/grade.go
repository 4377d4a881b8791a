package course

import (
	"fmt"
	"slices"
	"strings"

	"maelraft/maelstrom/workbench/checker"
	"maelraft/maelstrom/workbench/report"
)

// Grade is the result of a stage.
type Grade struct {
	// Checks lists the requirements. Likely causes come before their consequences.
	Checks []Check
	// warnings are the postponed rules that the nodes have broken.
	warnings []string
}

// Check is the result for one requirement.
type Check struct {
	Name   string
	Passed bool
	Found  string
	hint   string
	// basic marks a failure that all later stages would repeat, each after a long wait.
	basic bool
}

// Passed reports whether all requirements are met.
func (g Grade) Passed() bool {
	return !slices.ContainsFunc(g.Checks, func(c Check) bool { return !c.Passed })
}

// Blocks reports that the nodes lack what all later stages need: they send no message of Raft, or
// they serve no request at all.
func (g Grade) Blocks() bool {
	return slices.ContainsFunc(g.Checks, func(c Check) bool { return c.basic })
}

// Blocked returns the grade of a stage that is not run, because the grade of an earlier one Blocks.
func Blocked(by string) Grade {
	return Grade{Checks: []Check{{Name: "stage", Found: "not run", hint: "Pass " + by + " first."}}}
}

// Hints says what to do about the first failed check, and about broken rules of later stages.
func (g Grade) Hints() (hints []string) {
	if i := slices.IndexFunc(g.Checks, func(c Check) bool { return !c.Passed }); i >= 0 {
		hints = append(hints, g.Checks[i].hint)
	}
	for _, rule := range g.warnings {
		hints = append(hints, fmt.Sprintf(hintPostponed, rule, stageOf(rule).Name))
	}
	return hints
}

// AddScenarios grades the test that runs the scenarios of a stage. err is why it has no verdict.
// Each requirement needs evidence: a scenario that was not reached, or a rule that could not be
// checked, fails the stage.
func (g *Grade) AddScenarios(s Stage, r report.Result, err error) { g.add(s, r, err, s.scenarioChecks) }

// AddLoad grades the second test of a stage that has Load set.
func (g *Grade) AddLoad(s Stage, r report.Result, err error) { g.add(s, r, err, s.loadChecks) }

func (g *Grade) add(s Stage, r report.Result, err error, checks func(report.Result) []Check) {
	if r.Raft == nil {
		r.Raft = &report.Raft{}
	}
	// After a crash or a rejected line, the other checks would only be noise.
	rejected := protocolChecks(r, false)
	g.Checks = append(g.Checks, rejected...)
	if err != nil {
		g.Checks = append(g.Checks, Check{Name: "nodes", Found: err.Error(), hint: s.abortHint(err)})
	} else if len(rejected) == 0 {
		g.Checks = slices.Concat(g.Checks, s.brokenRules(*r.Raft), checks(r))
	}
	if len(rejected) == 0 && !r.Quirks {
		g.Checks = append(g.Checks, protocolChecks(r, true)...)
	}
	if g.Passed() && r.Raft.Note != "" {
		g.Checks = append(g.Checks, Check{Name: "messages", Found: r.Raft.Note, hint: hintIncomplete})
	}
	if g.Passed() && r.Verdict != checker.Valid {
		found := fmt.Sprintf("%s: %s", r.Verdict, strings.Join(r.Reasons, "; "))
		g.Checks = append(g.Checks, Check{Name: "verdict", Found: found, hint: hintVerdict})
	}
	for _, f := range r.Raft.Findings {
		if slices.Contains(s.Postponed(), f.Rule) && !slices.Contains(g.warnings, f.Rule) {
			g.warnings = append(g.warnings, f.Rule)
		}
	}
}

func (s Stage) scenarioChecks(r report.Result) (checks []Check) {
	if r.Raft.Messages == 0 {
		const found = "the bench saw no message of Raft"
		return []Check{{Name: "messages", Found: found, hint: hintNoMessages, basic: true}}
	}
	if s.Clients {
		checks = append(checks, s.clientCheck("clients", r, "write", "read"))
	}
	for _, name := range s.Scenarios {
		checks = append(checks, scenarioCheck(name, r))
	}
	for _, name := range s.Rules {
		if !slices.ContainsFunc(r.Raft.Findings, func(f report.RaftFinding) bool { return f.Rule == name }) {
			checks = append(checks, ruleCheck(name, *r.Raft))
		}
	}
	return checks
}

// loadCheck is the name of the check of a stage's second test.
const loadCheck = "load"

// loadChecks also requires that every node serves the reads at the end of the test.
func (s Stage) loadChecks(r report.Result) []Check {
	c := s.clientCheck(loadCheck, r, "write", "read", "cas")
	if f := r.Finals; c.Passed && (f == nil || f.Served == 0 || f.Served < f.Asked) {
		c.Passed, c.Found, c.hint = false, "not every node served the reads at the end", hintFinalReads
	}
	return []Check{c}
}

// protocolChecks returns a failed check for the first violation of the protocol that Maelstrom
// tolerates (mild), or for the first that it does not, if there is one.
func protocolChecks(r report.Result, mild bool) []Check {
	for _, v := range r.Violations {
		if v.Mild == mild {
			basic := !mild && r.Raft.Messages == 0
			return []Check{{Name: "protocol", Found: v.Error(), hint: violationHint(v), basic: basic}}
		}
	}
	return nil
}

// brokenRules returns a failed check for each rule that was broken and is not postponed.
// Causes come before consequences.
func (s Stage) brokenRules(raft report.Raft) (checks []Check) {
	skip := s.Postponed()
	for _, f := range raft.CausesFirst() {
		if !slices.Contains(skip, f.Rule) {
			skip = append(skip, f.Rule)
			found := fmt.Sprintf("broken (%s): %s", f.Section, f.Text)
			checks = append(checks, Check{Name: "rule " + f.Rule, Found: found, hint: s.ruleHint(f.Rule)})
		}
	}
	return checks
}

// ruleCheck returns the check for a rule without findings.
func ruleCheck(name string, raft report.Raft) Check {
	c := Check{Name: "rule " + name, Found: "could not be checked", hint: hintUnchecked}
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

func scenarioCheck(name string, r report.Result) Check {
	c := Check{Name: "scenario " + name, Found: "not reached", hint: scenarioHint(name, "")}
	for _, s := range r.Scenarios {
		switch {
		case s.Name != name:
		case s.Reached:
			c.Passed, c.Found = true, "reached"
		default:
			c.Found, c.hint = c.Found+": "+s.Why, scenarioHint(name, s.Why)
		}
	}
	return c
}

// clientCheck requires linearizable replies, and a success for each of the types of request.
func (s Stage) clientCheck(name string, r report.Result, types ...string) Check {
	reading := r.Checked.Strict
	if r.Quirks {
		reading = r.Checked.Official
	}
	if reading.Verdict == checker.Invalid {
		return Check{Name: name, Found: notLinearizable(reading), hint: s.historyHint(name)}
	}
	for _, kind := range types {
		counts := r.Figures.ByFunction[kind]
		readMissingKey := kind == "read" && counts.Served > 0
		if counts.OK == 0 && !readMissingKey {
			found := fmt.Sprintf("no %s succeeded; the nodes served %d of %d requests",
				kind, r.Figures.Operations.Served, r.Figures.Operations.Total)
			return Check{Name: name, Found: found, hint: hintUnserved, basic: r.Figures.Operations.Served == 0}
		}
	}
	found := fmt.Sprintf("%d requests served, linearizably", r.Figures.Operations.Served)
	return Check{Name: name, Passed: true, Found: found}
}

// notLinearizable describes the first anomaly of an invalid history, with its key and operations.
func notLinearizable(reading checker.Reading) string {
	const text = "the replies are not linearizable"
	if len(reading.Anomalies) == 0 {
		return text
	}
	a := reading.Anomalies[0]
	return fmt.Sprintf("%s (%s)\n%s", text, a.Name, strings.Join(a.Story, "\n"))
}
