package history

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"
)

// The checkers take real-time order from the positions of events. This file makes the positions
// agree with the times, which they do not if the logs of several clients were joined, or if
// threads took the time before they appended an event, as in early versions of Jepsen.

// orderByTime sorts the events of a file without a header, if their times contradict their order.
func (r *Reader) orderByTime() *FileError {
	early, previous := firstEarlyEvent(r.ahead)
	if early == nil {
		return nil
	}
	disorder := fmt.Sprintf("has an earlier time than line %d", previous.line)
	if err := r.dropIndexes(); err != nil {
		return err
	}
	if err := sortByTime(r.ahead); err != nil {
		err.Err = fmt.Errorf("%w, so the events cannot be sorted by time, although line %d %s "+
			"(correct the times, or remove them to use the order of the lines)",
			err.Err, early.line, disorder)
		return err
	}
	r.remarks = append(r.remarks, fmt.Sprintf("line %d %s: the events are checked in the order "+
		"of their times, which must come from one clock", early.line, disorder))
	return nil
}

// firstEarlyEvent returns the first event of a client whose time is before that of the previous
// one, or nil.
func firstEarlyEvent(all []*lineEvent) (early, previous *lineEvent) {
	for _, e := range all {
		if e.Process == Nemesis || !e.hasTime {
			continue
		}
		if previous != nil && e.Time < previous.Time {
			return e, previous
		}
		previous = e
	}
	return nil, nil
}

// dropIndexes checks the indexes while the events are in the order of the file, and removes them.
func (r *Reader) dropIndexes() *FileError {
	previous := -1
	for _, e := range r.ahead {
		if !e.hasIndex {
			e.Index = previous + 1
		}
		if err := checkIndex(e.Index, previous, r.Foreign); err != nil {
			return &FileError{Line: e.line, Err: err}
		}
		previous, e.hasIndex = e.Index, false
	}
	return nil
}

// Events of one time are sorted by rank. All other events have rank 0.
const (
	rankLeading = -2 // an invocation that is later than the previous event of its process
	rankChained = -1 // a completion and the next invocation of its process, at one time
)

// sortByTime sorts events and keeps the order of each process. Operations that meet at one time
// are concurrent, so an invocation precedes the completions of other processes at its time.
func sortByTime(all []*lineEvent) *FileError {
	last := map[Process]*lineEvent{}
	ranks := map[*lineEvent]int{}
	var now time.Duration
	for _, e := range all {
		before := last[e.Process]
		switch {
		case e.Process == Nemesis && !e.hasTime:
			e.Time = now
		case e.Process == Nemesis:
		case !e.hasTime:
			return &FileError{Line: e.line, Err: errors.New("the event has no time")}
		case before != nil && e.Time < before.Time:
			return &FileError{Line: e.line, Err: fmt.Errorf(
				"the time of process %d is earlier than on line %d", e.Process, before.line)}
		case e.Type == Invocation && (before == nil || before.Time < e.Time):
			ranks[e] = rankLeading
		case e.Type == Invocation:
			ranks[before], ranks[e] = rankChained, rankChained
		}
		last[e.Process], now = e, e.Time
	}
	slices.SortStableFunc(all, func(a, b *lineEvent) int {
		if a.Time != b.Time {
			return cmp.Compare(a.Time, b.Time)
		}
		return cmp.Compare(ranks[a], ranks[b])
	})
	return checkTies(all)
}

// checkTies rejects sorted events whose positions order two operations that their times do not.
func checkTies(all []*lineEvent) *FileError {
	var completion *lineEvent // the first one at its time
	var other *lineEvent      // one of another process at the same time
	for _, e := range all {
		if completion != nil && completion.Time != e.Time {
			completion, other = nil, nil
		}
		tied := other
		if completion != nil && completion.Process != e.Process {
			tied = completion
		}
		switch {
		case e.Process == Nemesis:
		case e.Type == Invocation && tied != nil:
			return &FileError{Line: e.line, Err: fmt.Errorf(
				"the invocation has the same time as the completion on line %d", tied.line)}
		case e.Type == Invocation:
		case completion == nil:
			completion = e
		case completion.Process != e.Process:
			other = e
		}
	}
	return nil
}
