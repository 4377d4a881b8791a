package logs

import (
	"maps"
	"slices"

	"maelraft/internal/bench/history"
)

// ending describes the final polls of a history. The bench reads each log to its end in one
// operation (see log.ends). Maelstrom's final clients perform ordinary polls, which its histories
// do not mark.
type ending struct {
	isCut          bool // the final operations may continue beyond the history
	readsToEnd     bool // the history is from a test that ends in the bench's way
	hasHiddenPolls bool // see mayHideMessages
	// lastPoll is that of one of Maelstrom's final clients that has got all that it can, or nil.
	lastPoll *history.Op
}

func (all logs) findEnding(steps []Step) (e ending) {
	lastSend, hasPhases, hasFinalAssign := -1, false, false
	for i, s := range steps {
		if s.Phase == history.Final && s.Code == history.Stopped {
			e.isCut = true
		}
		hasPhases = hasPhases || s.Phase == history.Load
		switch did := s.Did.(type) {
		case Send:
			lastSend = i
		case Assign:
			if s.Phase == history.Final && !did.Rewind {
				hasFinalAssign = true
			}
		case Poll:
			e.hasHiddenPolls = e.hasHiddenPolls || did.mayHideMessages(s.Op)
		}
	}
	e.readsToEnd = hasPhases && !hasFinalAssign
	if !e.isCut {
		e.lastPoll = all.finalClientGivesUp(steps, lastSend)
	}
	return e
}

// mayHideMessages reports whether a poll may have returned messages, and failed only in its commit.
// The bench, which names the phases, records those messages. Maelstrom does not.
func (p Poll) mayHideMessages(op *history.Op) bool {
	return p.Parts == nil && op.Outcome == history.Fail && op.Phase == ""
}

// finalClientGivesUp looks for Maelstrom's final clients: new processes that are assigned all
// written keys after the last send. It returns the last poll of one that has ended, or nil.
func (all logs) finalClientGivesUp(steps []Step, lastSend int) *history.Op {
	isKnown := map[int]bool{}
	finals := map[int][]Step{} // the polls of each final client
	for i, s := range steps {
		switch did := s.Did.(type) {
		case Assign:
			mayBeFinal := i > lastSend && !isKnown[s.Process] && s.Phase != history.Load
			if mayBeFinal && !did.Rewind && all.areWithin(did.Keys) {
				finals[s.Process] = nil
			}
		case Poll:
			if polls, isFinal := finals[s.Process]; isFinal {
				finals[s.Process] = append(polls, s)
			}
		}
		isKnown[s.Process] = true
	}
	for _, process := range slices.Sorted(maps.Keys(finals)) {
		if polls := finals[process]; len(polls) > 0 && haveEnded(polls) {
			return polls[len(polls)-1].Op
		}
	}
	return nil
}

// areWithin reports whether keys has the key of every acknowledged message.
func (all logs) areWithin(keys []string) bool {
	keys = slices.Sorted(slices.Values(keys))
	for key, l := range all {
		_, found := slices.BinarySearch(keys, key)
		if !found && slices.ContainsFunc(l.order, (*value).acknowledged) {
			return false
		}
	}
	return true
}

// haveEnded reports whether the last of a client's polls was not served, or shows that the client
// has seen all that its node has.
func haveEnded(polls []Step) bool {
	last := polls[len(polls)-1]
	hasMessages := func(p Part) bool { return len(p.Messages) > 0 }
	if slices.ContainsFunc(last.Did.(Poll).Parts, hasMessages) {
		return false
	}
	mayHide := func(s Step) bool { return s.Did.(Poll).mayHideMessages(s.Op) }
	return last.Outcome != history.OK || !slices.ContainsFunc(polls, mayHide)
}
