package judge

import (
	"strings"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/result/subject"
	"maelraft/internal/bench/virtual"
)

// Played is a schedule that has been played in virtual time.
type Played struct {
	History *history.History
	Result  virtual.Result
	// Postponed lists the rules of Raft that do not count.
	Postponed []string
	// Inconclusive lists reasons that make the verdict unknown.
	Inconclusive []string
}

// Evidence returns the schedule as evidence for Decide.
func (p Played) Evidence() *Evidence {
	raft := p.Result.Raft
	raft.Counts = true
	e := &Evidence{History: p.History, raft: &raft, played: &p}
	e.Test.Caller.Postponed = p.Postponed
	return e
}

// virtualFindings reports a crash, and the findings that only virtual time has.
func virtualFindings(e *Evidence) (all []cause) {
	for _, f := range e.played.Result.Findings {
		if f.Rule == virtual.RuleCrash {
			text := strings.Join(append([]string{f.Text}, f.Proof...), "\n")
			c := forBoth(subject.Of(subject.Failure, ""), checker.Invalid, text)
			c.Crash, c.Quoted = true, f.Quoted
			all = append(all, c)
		} else if about, ok := VirtualSubject(f); ok {
			all = append(all, forBoth(about, checker.Invalid, f.Text))
		}
	}
	return all
}

// inconclusivePlay reports why a schedule could not be checked.
func inconclusivePlay(e *Evidence) (all []cause) {
	for _, why := range e.played.Inconclusive {
		all = append(all, forBoth(testRule("inconclusive"), checker.Unknown, why))
	}
	return all
}

// VirtualSubject returns the subject of a finding that only virtual time has, and that brings its
// own advice.
func VirtualSubject(f virtual.Finding) (subject.Subject, bool) {
	if virtual.IsStall(f.Rule) {
		return subject.Of(subject.Stall, f.Rule), true
	}
	return subject.Of(subject.Raft, f.Rule), f.Rule == virtual.RuleReactions
}
