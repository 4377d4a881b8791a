package judge

import (
	"slices"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/result"
	"maelraft/internal/bench/result/subject"
)

// leniencies withholds the official verdict "valid" from a strict test that has spared the nodes
// something for which Maelstrom may fail them.
func leniencies(e *Evidence) (all []cause) {
	if e.Test.Rules.Quirks {
		return nil
	}
	if e.AllMessages.HeldUntilInit > 0 {
		all = append(all, leniency("held-message",
			"a peer's message was held until init_ok", "Maelstrom delivers it at once"))
	}
	timedOut := func(o *history.Op) bool { return o.Code == history.Timeout }
	closesClient := !e.Test.Load.Reusable && slices.ContainsFunc(e.History.Ops, timedOut)
	if closesClient && e.AllMessages.LateReplies > 0 {
		all = append(all, leniency("late-reply", "a reply after the timeout was tolerated",
			"Maelstrom silences a node that replies to a closed client"))
	}
	if e.Test.Load.Ends && hasServedRetry(InPhase(e.History.Ops, history.Final)) {
		all = append(all, leniency("retried-final",
			"a final operation was retried", "Maelstrom tries it once"))
	}
	if e.AllMessages.Services["lww-kv"].Requests > 0 {
		all = append(all, leniency("merged-replicas",
			"the replicas of lww-kv were merged", "Maelstrom's never are"))
	}
	return all
}

// leniency says what the bench has spared the nodes, and what Maelstrom does instead. spared must
// be short enough for a note in one row.
func leniency(name, spared, instead string) cause {
	about := subject.Subject{Kind: subject.Leniency, Name: name, Gist: spared}
	c := forOfficial(about, checker.Unknown,
		spared+", whereas "+instead+"; 'maelraft maelstrom test' does not relax this rule")
	c.rank = rankLeniency
	return c
}

func isLeniency(c result.Cause) bool { return subjectOf(c).Kind == subject.Leniency }

// LeniencyNote describes the first leniency among some causes, or returns "".
func LeniencyNote(causes result.Causes) string {
	if i := slices.IndexFunc(causes, isLeniency); i >= 0 {
		return subjectOf(causes[i]).LeniencyNote()
	}
	return ""
}

// hasServedRetry reports whether a node served a final operation after it had failed to.
func hasServedRetry(finals []*history.Op) bool {
	failed := map[string]bool{}
	for _, o := range finals {
		if o.Served() && failed[o.Node] {
			return true
		}
		failed[o.Node] = !o.Served()
	}
	return false
}

// GradedVerdict returns the official verdict apart from leniencies. They depend on timing and
// happen to correct nodes, so no grade may depend on them.
func GradedVerdict(official checker.Verdict, causes result.Causes) checker.Verdict {
	if !slices.ContainsFunc(causes, isLeniency) {
		return official
	}
	return slices.DeleteFunc(slices.Clone(causes), isLeniency).Verdict(true)
}
