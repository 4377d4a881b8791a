package session

import (
	"cmp"
	"slices"
)

// index finds the stored answers by their requests. Nearly every request has a higher ID than all
// earlier ones of its client. A list for each client shows at its end that such a request is new,
// and loses its answers at the front. One large map would miss the processor's cache each time.
// BenchmarkIndex and TestIndexActsLikeAMap compare the two.
type index[R any] struct {
	lists  map[string]*answerList[R] // by client
	others map[request]*answer[R]    // the answers that did not fit at the end of their list
	len    int
}

// answerList has one or more answers to a client, in the order of their IDs.
type answerList[R any] struct {
	answers []*answer[R]
	removed int // since they were last copied
}

func (l *answerList[R]) lastID() uint64 { return l.answers[len(l.answers)-1].id }

func newIndex[R any]() index[R] {
	return index[R]{lists: map[string]*answerList[R]{}, others: map[request]*answer[R]{}}
}

// find returns the answer to a request, or nil.
func (x *index[R]) find(r request) *answer[R] {
	if l := x.lists[r.client]; l != nil && r.id <= l.lastID() {
		byID := func(a *answer[R], id uint64) int { return cmp.Compare(a.id, id) }
		if i, found := slices.BinarySearchFunc(l.answers, r.id, byID); found {
			return l.answers[i]
		}
	}
	return x.others[r]
}

// add adds the answer to a request that has none.
func (x *index[R]) add(a *answer[R]) {
	x.len++
	switch l := x.lists[a.client]; {
	case l == nil:
		x.lists[a.client] = &answerList[R]{answers: []*answer[R]{a}}
	case a.id > l.lastID():
		l.answers = append(l.answers, a)
	default:
		x.others[a.request] = a
	}
}

// remove removes an answer, in time proportional to the number of its client's older answers.
func (x *index[R]) remove(a *answer[R]) {
	x.len--
	if x.others[a.request] != nil {
		delete(x.others, a.request)
		return
	}
	l := x.lists[a.client]
	if len(l.answers) == 1 {
		delete(x.lists, a.client)
		return
	}
	older := l.answers[:slices.Index(l.answers, a)]
	copy(l.answers[1:], older)
	l.answers[0] = nil // or the array would keep the result in memory
	l.answers = l.answers[1:]
	// Without a copy, a client would keep the array of its busiest time.
	if l.removed++; l.removed >= len(l.answers) {
		l.answers, l.removed = slices.Clone(l.answers), 0
	}
}
