package diagnosis

import (
	"slices"
	"strconv"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/checker/logs"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/result"
	"maelraft/internal/bench/result/subject"
	"maelraft/internal/bench/workload/kafka"
)

// This file explains kafka nodes that have the right data, and put it wrongly into a reply.

// entry is a message at an offset of a log. Both are JSON, so that they can change places.
type entry struct{ key, offset, message string }

func (e entry) reversed() entry { return entry{e.key, e.message, e.offset} }

// polledBy returns the entries that an operation has polled.
func polledBy(op *history.Op) (all []entry) {
	add := func(msgs map[string][]logs.Message) {
		for key, pairs := range msgs {
			for _, pair := range pairs {
				all = append(all, entry{key, strconv.FormatInt(pair.Offset, 10), pair.Value})
			}
		}
	}
	switch o := op.Operation.(type) {
	case *kafka.Poll:
		add(o.Messages)
	case *kafka.ReadToEnd:
		for _, msgs := range o.Polls {
			add(msgs)
		}
	}
	return all
}

// wrongPolls can follow if polls return wrong pairs.
var wrongPolls = []string{
	logs.Phantom, logs.InconsistentOffsets, logs.Duplicate, logs.EarlyRead, logs.LostWrite,
	logs.Unseen, logs.PollSkip, logs.IntPollSkip, logs.NonmonotonicPoll, logs.IntNonmonotonicPoll,
}

// pairsSwapped finds polls that return [message, offset]. Maelstrom's checker gives up on a message
// that no client has sent, so the finding need not be an anomaly.
func pairsSwapped(r *run, f result.Finding) explanation {
	isAboutPolls := f.Anomaly != nil && slices.Contains(wrongPolls, f.Anomaly.Name)
	mayResultFromSwap := isAboutPolls || r.isDoubt(f)
	if r.Workload != "kafka" || !mayResultFromSwap || !r.pollsAreReversed() {
		return explanation{}
	}
	return explanation{
		advice: "The polled pairs are swapped: reversed, they match the acknowledged sends. " +
			"Return each pair as [offset, message].",
		atAnySpeed: true,
	}
}

// isDoubt reports whether a finding says why Maelstrom's checker has given up.
func (r *run) isDoubt(f result.Finding) bool {
	hasGivenUp := len(r.result.Checked.Official.Doubts) > 0
	return hasGivenUp && f.Subject.Is(subject.Of(subject.History, ""))
}

// pollsAreReversed reports whether each polled pair of the run is a send in reverse, and some are
// acknowledged only in reverse. Single pairs match by chance, because offsets and messages are both
// small numbers.
func (r *run) pollsAreReversed() (reversed bool) {
	acknowledged, undecided := map[entry]bool{}, map[entry]bool{}
	for at, op := range r.acknowledged() {
		message := op.Operation.(*kafka.Send).Message
		acknowledged[entry{at.key, strconv.Itoa(at.offset), string(message)}] = true
	}
	for _, op := range r.Ops {
		if s, ok := op.Operation.(*kafka.Send); ok && op.Outcome == history.Info {
			undecided[entry{key: s.Key, message: string(s.Message)}] = true
		}
	}
	for _, op := range r.Ops {
		for _, polled := range polledBy(op) {
			switch sent := polled.reversed(); {
			case acknowledged[sent]:
				reversed = reversed || !acknowledged[polled]
			case !undecided[entry{key: sent.key, message: sent.message}]:
				return false
			}
		}
	}
	return reversed
}

// zeroForNoCommit finds that the only wrong offsets in the listings are zeros for keys that no
// client has committed.
func zeroForNoCommit(r *run, _ checker.Anomaly) explanation {
	// A client commits the last offset of each key that it has polled.
	committed := map[string][]int64{}
	for _, op := range r.Ops {
		if poll, ok := op.Operation.(*kafka.Poll); ok && op.Outcome != history.Fail {
			for key, pairs := range poll.Messages {
				if len(pairs) > 0 {
					committed[key] = append(committed[key], last(pairs).Offset)
				}
			}
		}
	}
	for _, op := range where(r.Ops, succeeded) {
		list, ok := op.Operation.(*kafka.ListCommitted)
		if !ok {
			continue
		}
		for key, offset := range list.Offsets {
			isDefault := offset == 0 && len(committed[key]) == 0
			if !isDefault && !slices.Contains(committed[key], offset) {
				return explanation{}
			}
		}
	}
	return explanation{
		advice: "The node lists offset 0 for a key without a commit, which says that message 0 " +
			"was processed. Omit such keys from list_committed_offsets_ok.",
		atAnySpeed: true,
	}
}
