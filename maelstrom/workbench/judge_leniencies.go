package workbench

import (
	"slices"

	"maelraft/maelstrom/workbench/checker"
	"maelraft/maelstrom/workbench/history"
	"maelraft/maelstrom/workbench/internal/leniency"
	"maelraft/maelstrom/workbench/report"
)

// judgeLeniencies withholds the official verdict "valid" from a strict test that has spared the
// nodes something for which Maelstrom may fail them.
func (e *evidence) judgeLeniencies(j *judgment, h *history.History) {
	if e.opts.MaelstromQuirks {
		return
	}
	if e.allMessages.HeldUntilInit > 0 {
		j.addOfficial(checker.Unknown, leniency.HeldMessage)
	}
	timedOut := func(o *history.Op) bool { return o.Code == history.Timeout }
	closesClient := !e.profile.reusable && slices.ContainsFunc(h.Ops, timedOut)
	if closesClient && e.allMessages.LateReplies > 0 {
		j.addOfficial(checker.Unknown, leniency.LateReply)
	}
	if e.profile.ends && hasServedRetry(inPhase(h.Ops, history.Final)) {
		j.addOfficial(checker.Unknown, leniency.RetriedFinal)
	}
	if e.allMessages.Services["lww-kv"].Requests > 0 {
		j.addOfficial(checker.Unknown, leniency.MergedReplicas)
	}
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

// gradedVerdict returns the official verdict apart from leniencies. They depend on timing and
// happen to correct nodes, so no grade may depend on them.
func gradedVerdict(official checker.Verdict, causes report.Causes) checker.Verdict {
	isLeniency := func(c report.Cause) bool { return leniency.Is(c.Text) }
	if !slices.ContainsFunc(causes, isLeniency) {
		return official
	}
	return slices.DeleteFunc(slices.Clone(causes), isLeniency).Verdict(true)
}

func (r Result) gradedVerdict() checker.Verdict { return gradedVerdict(r.Official, r.Causes) }
