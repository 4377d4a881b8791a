package judge

import (
	"strings"

	"maelraft/maelstrom/workbench/checker"
	"maelraft/maelstrom/workbench/internal/diagnosis"
	"maelraft/maelstrom/workbench/internal/subject"
	"maelraft/maelstrom/workbench/internal/virtual"
	"maelraft/maelstrom/workbench/report"
)

// Played adds the verdicts, their causes and the findings of a run in virtual time to r. A
// postponed rule does not count, and each reason in inconclusive makes the verdict unknown.
func Played(
	r *report.Result, run diagnosis.Run, checked virtual.Result, postponed, inconclusive []string,
) {
	j := judgment{checked: checked.Checked}
	raft := checked.Raft
	raft.Counts = true
	if len(raft.Findings) > 0 {
		j.addRaft(raft, postponed)
	}
	if j.checked.Strict.Verdict == checker.Invalid {
		j.addChecked(run.History)
	}
	for _, f := range checked.Findings {
		j.addVirtual(f)
	}
	for _, why := range inconclusive {
		j.add(testRule("inconclusive"), checker.Unknown, why)
	}
	r.Checked, r.Raft = j.checked, &raft.Raft
	r.Conclude(j.causes)
	diagnosis.Explain(r, run)
	for _, own := range checked.Findings {
		about, ok := virtualSubject(own)
		for i := range r.Findings {
			if f := &r.Findings[i]; ok && f.Subject.Is(about) {
				f.Name, f.Evidence, f.Advice = own.Rule, own.Proof, own.Advice
			}
		}
	}
}

// addVirtual records a crash, or a finding that only virtual time has.
func (j *judgment) addVirtual(f virtual.Finding) {
	if f.Rule == virtual.RuleCrash {
		j.record(report.Cause{
			Text:     strings.Join(append([]string{f.Text}, f.Proof...), "\n"),
			Official: checker.Invalid, Strict: checker.Invalid, Crash: true,
			Subject: subject.Of(subject.Failure, ""),
		})
	} else if about, ok := virtualSubject(f); ok {
		j.add(about, checker.Invalid, f.Text)
	}
}

// virtualSubject returns the subject of a finding that only virtual time has, and that brings its
// own advice.
func virtualSubject(f virtual.Finding) (subject.Subject, bool) {
	if virtual.IsStall(f.Rule) {
		return subject.Of(subject.Stall, f.Rule), true
	}
	return subject.Of(subject.Raft, f.Rule), f.Rule == virtual.RuleReactions
}
