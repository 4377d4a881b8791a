package main

import (
	"fmt"
	"maps"
	"slices"
	"sync"
)

// origin is a process to which writes are sent.
type origin struct {
	label     string
	foreign   bool       // the clients know that it is not of the real cluster
	exception *exception // why its acknowledged writes may be lost, or nil
}

// ledger records all writes of a seed. A write adds a new number to the replicated set.
type ledger struct {
	mu           sync.Mutex
	origins      []*origin // by number
	acknowledged []int     // in the order of the replies
}

// next returns the number of a new write.
func (l *ledger) next(o *origin) int {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.origins = append(l.origins, o)
	return len(l.origins) - 1
}

func (l *ledger) acknowledge(number int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.acknowledged = append(l.acknowledged, number)
}

func (l *ledger) acknowledgedCount() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return len(l.acknowledged)
}

// check compares a state of the real cluster with the first count acknowledged writes. It returns
// the exceptions that it had to use.
func (l *ledger) check(state map[int]bool, count int) (used []*exception, f *failure) {
	l.mu.Lock()
	defer l.mu.Unlock()
	foreign, lost := map[string]int{}, map[string]int{}
	for number := range state {
		if number < 0 || number >= len(l.origins) {
			foreign["no node"]++
		} else if o := l.origins[number]; o.foreign {
			foreign[o.label]++
		}
	}
	for _, number := range l.acknowledged[:count] {
		switch o := l.origins[number]; {
		case o.foreign || state[number]:
		case o.exception != nil:
			used = append(used, o.exception)
		default:
			lost[o.label]++
		}
	}
	if len(foreign) > 0 {
		return used, &failure{verdictForeign, "it has writes that were sent to" + describe(foreign)}
	}
	if len(lost) > 0 {
		return used, &failure{verdictLost, "it lacks writes acknowledged by" + describe(lost)}
	}
	return used, nil
}

func describe(writes map[string]int) (text string) {
	for _, label := range slices.Sorted(maps.Keys(writes)) {
		text += fmt.Sprintf(" %s (%d)", label, writes[label])
	}
	return text
}
