package logs

import (
	"fmt"
	"maps"
	"slices"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/history"
)

// official checks as Maelstrom does. It discards the result of a poll whose commit was not
// acknowledged, compares the ranks of values rather than their offsets, and ignores committed
// offsets.
func official(steps []Step) (checker.Reading, []checker.Figure) {
	steps = slices.Clone(steps)
	for i, s := range steps[min(1, len(steps)):] {
		_, committed := s.Did.(Commit)
		if committed && s.Outcome != history.OK && steps[i].Op == s.Op {
			steps[i].Did = Poll{}
		}
	}
	r := newReading(steps)
	figures := []checker.Figure{{Name: WorstLag, Value: r.worstLag(steps).Seconds(), Unit: "s"}}
	if len(steps) == 0 {
		return unjudged("no client sent or polled; raise --rate or --time-limit"), figures
	}
	for _, l := range r.sorted() {
		l.dropNegativeOffsets()
		if why := r.defeatsMaelstrom(l); why != "" {
			return unjudged(why), figures
		}
		r.checkOffsets(l)
		r.checkSources(l, true)
		r.checkUnpolled(l)
	}
	r.compareClients(steps)
	return r.Reading, figures
}

// checkUnpolled reports each acknowledged message that was never polled as unseen, with or without
// final polls, and also as lost if a later one was polled.
func (r *reading) checkUnpolled(l *log) {
	unpolled, highest := l.unpolled()
	for _, v := range unpolled {
		if v.offsets[0] <= highest {
			r.reportLost(l, v)
		}
		r.reportUnseen(l, v, nil)
	}
}

// dropNegativeOffsets removes the offsets that Maelstrom's order of a log omits. A value that has
// no other offset keeps one for reports.
func (l *log) dropNegativeOffsets() {
	first, _ := slices.BinarySearch(l.offsets, 0)
	l.offsets = l.offsets[first:]
	for _, v := range l.order {
		for len(v.offsets) > 1 && v.offsets[0] < 0 {
			v.offsets = v.offsets[1:]
		}
	}
}

// defeatsMaelstrom returns why Maelstrom's analysis gives up on the log, or "". It does so if a
// poll returned a value that no client sent, or if the key was polled and no polled value has a
// place in its order.
func (all logs) defeatsMaelstrom(l *log) string {
	for _, v := range l.order {
		if v.sent == nil {
			return fmt.Sprintf("%s returned %s of key %s, which no client sent; return each "+
				"message unchanged, under its own key", who(v.polled), short(v.text), l.key)
		}
	}
	if l.isPolledEmpty() {
		return all.explainEmptyPolls(l)
	}
	placed := func(v *value) bool { return v.polled != nil && v.offsets[0] >= 0 }
	if l.isPolled() && !slices.ContainsFunc(l.order, placed) {
		return fmt.Sprintf("polls of key %s returned only negative offsets; start at 0", l.key)
	}
	return ""
}

func (l *log) isPolled() bool {
	return slices.ContainsFunc(l.observations, func(s observation) bool { return !s.sent })
}

// isPolledEmpty reports whether polls have returned the key, and always with an empty list.
func (l *log) isPolledEmpty() bool {
	wasPolled := func(v *value) bool { return v.polled != nil }
	return l.isPolled() && !slices.ContainsFunc(l.order, wasPolled)
}

// explainEmptyPolls says what is wrong with a log that was always polled as empty. If any such log
// has an acknowledged message, it names that, because omitting the key would not mend the loss.
func (all logs) explainEmptyPolls(empty *log) string {
	for _, l := range all.sorted() {
		if i := slices.IndexFunc(l.order, (*value).acknowledged); i >= 0 && l.isPolledEmpty() {
			v := l.order[i]
			return fmt.Sprintf("%s acknowledged %s at offset %d of key %s, but every successful "+
				"poll of that key returned an empty list",
				who(v.sent), short(v.text), v.offsets[0], l.key)
		}
	}
	return fmt.Sprintf("every poll of key %s returned an empty list; omit a key that has "+
		"no messages from poll_ok", empty.key)
}

// unjudged returns the result for a history on which Maelstrom's checker crashes.
func unjudged(why string) checker.Reading {
	r := checker.Reading{Verdict: checker.Valid}
	r.GiveUp("Maelstrom's checker cannot judge this history: %s", why)
	return r
}

// hidden is the rank of a value that is not the first one observed at any offset.
const hidden = -1

// view holds, by key, the rank of the last message that a client sent or polled.
type view struct{ sent, polled map[string]int }

// compareClients requires that every client observes values in order of rank.
func (r *reading) compareClients(steps []Step) {
	for _, l := range r.logs {
		l.setRanks()
	}
	views := map[int]*view{} // by process
	for _, s := range steps {
		v := views[s.Process]
		if v == nil {
			v = &view{map[string]int{}, map[string]int{}}
			views[s.Process] = v
		}
		switch did := s.Did.(type) {
		case Assign:
			forget := func(key string, _ int) bool {
				return did.Rewind || !slices.Contains(did.Keys, key)
			}
			maps.DeleteFunc(v.sent, forget)
			maps.DeleteFunc(v.polled, forget)
		case Send:
			if s.Outcome != history.Fail {
				r.compare(s.Op, did.Key, v.sent, did.Value, "", NonmonotonicSend)
			}
		case Poll:
			for _, part := range did.Parts {
				r.comparePart(s.Op, part, v.polled)
			}
		}
	}
}

// setRanks numbers the occupied offsets consecutively and gives each value the number of its
// offset.
func (l *log) setRanks() {
	for _, v := range l.order {
		v.rank = hidden
	}
	for i, offset := range l.offsets {
		l.at[offset][0].rank = i
	}
}

func (r *reading) comparePart(op *history.Op, part Part, polled map[string]int) {
	skip, back := PollSkip, NonmonotonicPoll
	for _, m := range part.Messages {
		r.compare(op, part.Key, polled, m.Value, skip, back)
		skip, back = IntPollSkip, IntNonmonotonicPoll
	}
	if len(part.Messages) == 0 {
		delete(polled, part.Key)
	}
}

// compare requires that a value has the rank after the client's previous one. It reports a gap as
// the anomaly skip, unless that is "", and a step backwards as the anomaly back.
func (r *reading) compare(
	op *history.Op, key string, last map[string]int, text, skip, back string,
) {
	l := r.of(key)
	from, known := last[key]
	to := l.value(text).rank
	last[key] = to
	if !known || from == hidden || to == hidden {
		return
	}
	if to <= from {
		r.report(back, l, l.offsets[to], against(op),
			"%s has %s at position %d of key %s, after position %d", who(op), text, to, key, from)
	}
	if to > from+1 && skip != "" {
		r.report(skip, l, l.offsets[to], against(op),
			"%s has %s at position %d of key %s, right after position %d", who(op), text, to, key, from)
	}
}
