package logs

import (
	"fmt"
	"maps"
	"slices"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/history"
)

// checkOffsets requires one value per offset and one offset per value.
func (r *reading) checkOffsets(l *log) {
	for _, offset := range l.offsets {
		if at := l.at[offset]; len(at) > 1 {
			p := proof{
				ops:    append(at[0].ops(), at[1].ops()...),
				blamed: pair(l.witness(at[0], offset), l.witness(at[1], offset)),
			}
			r.report(InconsistentOffsets, l, offset, p,
				"key %s has both %s and %s at offset %d", l.key, at[0].text, at[1].text, offset)
		}
	}
	for _, v := range l.order {
		if len(v.offsets) > 1 {
			blamed := pair(l.witness(v, v.offsets[0]), l.witness(v, v.offsets[1]))
			r.report(Duplicate, l, v.offsets[0], proof{ops: v.ops(), blamed: blamed},
				"key %s has %s at both offsets %d and %d", l.key, v.text, v.offsets[0], v.offsets[1])
		}
	}
}

// checkSources requires that each polled value was sent earlier, by a send that did not fail. The
// official check compares the send only with the poll that was invoked first.
func (r *reading) checkSources(l *log, official bool) {
	for _, v := range l.order {
		first := v.soonest
		if official {
			first = v.polled
		}
		switch {
		case v.polled == nil:
		case v.sent == nil:
			r.report(Phantom, l, v.offsets[0], against(v.polled),
				"%s returned %s of key %s, which no client sent", who(v.polled), v.text, l.key)
		case v.sent.Outcome == history.Fail:
			r.report(AbortedRead, l, v.offsets[0], proof{ops: v.ops(), blamed: v.ops()},
				"%s rejected the send of %s to key %s, but %s returned it",
				who(v.sent), v.text, l.key, who(v.polled))
		case first.Returned.Index < v.sent.Invoked.Index:
			p := proof{ops: []*history.Op{v.sent, first}, blamed: []*history.Op{first}}
			r.report(EarlyRead, l, v.offsets[0], p,
				"%s returned %s of key %s before it was sent", who(first), v.text, l.key)
		}
	}
}

// checkLoss requires that each acknowledged message is polled at least once. A missing message is
// lost if a later one was polled; otherwise it may only be delayed until the final polls. checkLoss
// reports whether the history has enough of those to decide.
func (r *reading) checkLoss(l *log, e ending) (isDecided bool) {
	end := e.lastPoll
	if len(l.ends) > 0 {
		end = l.ends[0]
	}
	hasEnded := end != nil
	isDecided = hasEnded || !e.readsToEnd || len(l.offsets) == 0
	unpolled, highest := l.unpolled()
	for _, v := range unpolled {
		mayBeHidden := e.hasHiddenPolls && !hasEnded && v.offsets[0] >= 0
		switch {
		case v.offsets[0] <= highest && !mayBeHidden:
			r.reportLost(l, v)
		case hasEnded:
			r.reportUnseen(l, v, end)
		default:
			isDecided = false
		}
	}
	return isDecided
}

// unpolled returns the acknowledged values that no poll returned, each of which has one offset, and
// the highest offset that a poll returned.
func (l *log) unpolled() (values []*value, highest int64) {
	highest = -1
	for _, v := range l.order {
		if v.polled != nil {
			highest = max(highest, v.offsets[0])
		} else if v.acknowledged() {
			values = append(values, v)
		}
	}
	return values, highest
}

func (r *reading) reportLost(l *log, v *value) {
	r.lost[v.sent] = true
	p := against(v.sent)
	if r.Counts[LostWrite] < checker.MaxExamples { // the search is slow
		p = l.proveLoss(v)
	}
	r.report(LostWrite, l, v.offsets[0], p,
		"%s acknowledged %s at offset %d of key %s; it was never polled, but later ones were",
		who(v.sent), v.text, v.offsets[0], l.key)
}

// proveLoss finds the first poll that reached or passed the offset of an unpolled value.
func (l *log) proveLoss(v *value) proof {
	for _, s := range l.observations {
		i := slices.IndexFunc(s.messages, func(m Message) bool { return m.Offset >= v.offsets[0] })
		if !s.sent && i >= 0 {
			instead := l.values[s.messages[i].Value].sent
			return proof{v.ops(), blameMissing(v, v.sent, s.Op), []*history.Op{instead}}
		}
	}
	return against(v.sent) // its offset is negative
}

// reportUnseen reports an unpolled value. end is a final poll that lacks it, or nil.
func (r *reading) reportUnseen(l *log, v *value, end *history.Op) {
	r.lost[v.sent] = true
	p := against(v.sent)
	if end != nil && end.Outcome == history.OK {
		p.blamed = blameMissing(v, v.sent, end)
	}
	p.cited = []*history.Op{end}
	r.report(Unseen, l, v.offsets[0], p,
		"%s acknowledged %s at offset %d of key %s, but no poll returned it",
		who(v.sent), v.text, v.offsets[0], l.key)
}

// checkEnd requires that every node returns all polled messages after all faults have healed.
// checkLoss covers the acknowledged messages that were never polled.
func (r *reading) checkEnd(l *log) {
	returned := map[*history.Op]map[string]bool{}
	for _, end := range l.ends {
		returned[end] = map[string]bool{}
	}
	for _, s := range l.observations {
		for _, m := range s.messages {
			if has := returned[s.Op]; has != nil {
				has[m.Value] = true
			}
		}
	}
	for _, end := range l.ends {
		for _, v := range l.order {
			if v.polled != nil && !returned[end][v.text] {
				r.checkMissing(l, v, end)
			}
		}
	}
}

// checkMissing judges a polled value that a node's final polls lack.
func (r *reading) checkMissing(l *log, v *value, end *history.Op) {
	ops := []*history.Op{v.sent, end}
	poll := v.polled
	if !checker.MustAgree(end, poll) {
		poll = v.soonest
	}
	switch {
	case v.acknowledged():
		r.lost[v.sent] = true
		r.report(Unseen, l, v.offsets[0], proof{ops: ops, blamed: blameMissing(v, v.sent, end)},
			"%s acknowledged %s at offset %d of key %s, but the final polls of %s lack it",
			who(v.sent), v.text, v.offsets[0], l.key, who(end))
	case v.sent == nil || v.sent.Outcome == history.Fail: // checkSources has reported it
	case checker.MustAgree(end, poll):
		before := len(r.Anomalies)
		r.report(Unseen, l, v.offsets[0], proof{ops: ops, blamed: pair(poll, end)},
			"%s returned %s at offset %d of key %s, but the final polls of %s lack it",
			who(poll), v.text, v.offsets[0], l.key, who(end))
		if len(r.Anomalies) > before {
			r.Anomalies[before].Meaning = "A message that a poll returned is missing at the end."
		}
	}
}

// leadWithLoss moves lost messages to the front, and says in their meaning how many there are.
func (r *reading) leadWithLoss() {
	if r.Counts[Phantom] > 0 {
		return // a message that is returned in another form only seems lost
	}
	r.Lead(LostWrite, Unseen)
	acknowledged := 0
	for _, l := range r.logs {
		for _, v := range l.order {
			if v.acknowledged() {
				acknowledged++
			}
		}
	}
	lost := slices.Collect(maps.Keys(r.lost))
	loss := checker.Loss{Lost: lost, Of: acknowledged, Noun: "message", From: "a node's polls"}
	r.SizeLoss(loss, LostWrite, Unseen)
}

// checkSilence requires that the last attempt of each final operation succeeded.
func (r *reading) checkSilence(steps []Step) {
	type request struct{ node, about string }
	var order []request
	last := map[request]*history.Op{}
	for _, s := range steps {
		q := request{node: s.Node}
		switch did := s.Did.(type) {
		case Assign:
			q.about = fmt.Sprintf("polls of the keys %v", did.Keys)
		case List:
			q.about = fmt.Sprintf("list_committed_offsets for the keys %v", did.Keys)
		}
		if s.Phase != history.Final || q.about == "" {
			continue
		}
		if last[q] == nil {
			order = append(order, q)
		}
		last[q] = s.Op
	}
	for _, q := range order {
		if op := last[q]; op.Outcome != history.OK {
			r.Report(Silent, []*history.Op{op}, "%s did not answer %.200s: %v",
				q.node, q.about, op.Code)
		}
	}
}
