package result

import (
	"slices"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/evidence"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/result/subject"
)

// Cause is one reason why a verdict is not valid.
type Cause struct {
	Text string `json:"text"`
	// Subject says what the cause is about, in the fields Kind and Name. It is zero in the runs
	// that releases 1 to 6 have stored, whose texts the package recognizes.
	Subject subject.Subject `json:"subject,omitzero"`
	// Official and Strict are the verdicts that this cause alone leads to.
	Official checker.Verdict `json:"official"`
	Strict   checker.Verdict `json:"strict"`
	// Checker reports that the workload's checker found the cause.
	Checker bool `json:"checker,omitempty"`
	// Anomaly is the name of the checker's anomalies that Text counts, or "".
	Anomaly string `json:"anomaly,omitempty"`
	// Crash reports that a node exited.
	Crash bool `json:"crash,omitempty"`
	// Blocking marks a violation that Maelstrom does not tolerate either, and that can explain what
	// the checker has found.
	Blocking bool `json:"blocking,omitempty"`
	// Op is the operation to look at, if the cause is a malformed reply or that operations were not
	// served.
	Op *history.Op `json:"-"`
	// Quoted has the lines of Text that quote a node.
	Quoted evidence.Lines `json:"-"`
}

// About returns the subject, also for a cause that an early release has stored without one.
func (c Cause) About() subject.Subject { return c.Subject.OrReleased(c.Anomaly, c.Text) }

// IsLeniency reports whether the cause is a relaxed rule of the bench.
func (c Cause) IsLeniency() bool { return c.About().Kind == subject.Leniency }

// Verdict returns the official verdict with quirks, otherwise the strict one.
func (c Cause) Verdict(quirks bool) checker.Verdict {
	if quirks {
		return c.Official
	}
	return c.Strict
}

// Causes is the one value from which the verdicts, the reasons and the closing line are derived. A
// verdict that is not valid therefore has a reason, and each reason has a verdict.
type Causes []Cause

// Verdict returns the worst official verdict with quirks, otherwise the worst strict one.
func (all Causes) Verdict(quirks bool) checker.Verdict {
	verdict := checker.Valid
	for _, c := range all {
		verdict = checker.Worse(verdict, c.Verdict(quirks))
	}
	return verdict
}

// AboutNodes returns the causes that are not leniencies of the bench.
func (all Causes) AboutNodes() Causes {
	return slices.DeleteFunc(slices.Clone(all), Cause.IsLeniency)
}

// Listed returns the causes to show: a crash, and then those that decide the verdict, the worst
// first. If the rules that count find anomalies, it omits the other rules' names for them.
func (all Causes) Listed(quirks bool) Causes {
	named := slices.ContainsFunc(all, func(c Cause) bool {
		return c.Anomaly != "" && c.Verdict(quirks) != checker.Valid
	})
	return slices.DeleteFunc(all.worstFirst(quirks), func(c Cause) bool {
		return named && c.Anomaly != "" && c.Verdict(quirks) == checker.Valid
	})
}

// Reasons returns the texts of the causes. The first is a crash or decides the verdict, unless
// that is valid.
func (all Causes) Reasons(quirks bool) (reasons []string) {
	for _, c := range all.Listed(quirks) {
		reasons = append(reasons, c.Text)
	}
	return reasons
}

// Conclude derives the verdicts, the reasons and the findings from their causes. Quirks must have
// been set, and so must the parts of the result that the causes are about.
func (r *Result) Conclude(all Causes) {
	r.Causes, r.Reasons, r.OfficialReasons = all.worstFirst(r.Quirks), all.Reasons(r.Quirks), nil
	r.Verdict, r.Official, r.Strict = all.Verdict(r.Quirks), all.Verdict(true), all.Verdict(false)
	for _, c := range all.Listed(true) {
		if c.Official != checker.Valid && c.Anomaly == "" {
			r.OfficialReasons = append(r.OfficialReasons, c.Text)
		}
	}
	r.Findings = r.listFindings()
}

// CausesOf converts reasons whose own verdicts are not known, such as those that an earlier release
// has stored. Each gets the verdicts of the whole test.
func CausesOf(reasons []string, official, strict checker.Verdict) (all Causes) {
	for _, text := range reasons {
		all = append(all, Cause{Text: text, Official: official, Strict: strict})
	}
	return all
}

// AllCauses returns Causes, or the equivalent of Reasons for a Result that was built without
// Conclude.
func (r Result) AllCauses() Causes {
	if r.Causes == nil {
		return CausesOf(r.Reasons, r.Official, r.Strict)
	}
	return r.Causes
}
