package bounded

import (
	"math/bits"
	"slices"
)

// fairQueue has one FIFO per size class. Each class holds items up to twice as large as the
// previous one, and all classes get an equal share of bytes. So neither a few large items nor many
// small ones delay the others for long.
type fairQueue[T any] struct {
	Smallest int // items below this size share the first class
	classes  [8]sizeClass[T]
	least    int // the served count of the class that was taken from last, before that Take
}

// sizeClass is a FIFO of items of similar size.
type sizeClass[T any] struct {
	waiting []item[T]
	served  int // bytes taken; an idle class is raised to fairQueue.least, so it saves no credit
}

type item[T any] struct {
	value T
	size  int
}

// Add appends an item to its size class. It returns false if the class already has limit items.
func (q *fairQueue[T]) Add(value T, size, limit int) bool {
	l := &q.classes[min(bits.Len(uint(size/q.Smallest)), len(q.classes)-1)]
	if len(l.waiting) >= limit {
		return false
	}
	if len(l.waiting) == 0 {
		l.served = max(l.served, q.least)
	}
	l.waiting = append(l.waiting, item[T]{value, size})
	return true
}

// Take removes the first item of the class that has been served the fewest bytes. It returns false
// if the queue is empty or fits rejects that item's size.
func (q *fairQueue[T]) Take(fits func(size int) bool) (value T, ok bool) {
	var next *sizeClass[T]
	for i := range q.classes {
		if l := &q.classes[i]; len(l.waiting) > 0 && (next == nil || l.served < next.served) {
			next = l
		}
	}
	if next == nil || !fits(next.waiting[0].size) {
		return value, false
	}
	q.least = next.served
	next.served += next.waiting[0].size
	return next.pop(), true
}

// TakeLate removes an expired item from the front of any class. The item does not count toward the
// class's share.
func (q *fairQueue[T]) TakeLate(isLate func(T) bool) (value T, ok bool) {
	for i := range q.classes {
		if l := &q.classes[i]; len(l.waiting) > 0 && isLate(l.waiting[0].value) {
			return l.pop(), true
		}
	}
	return value, false
}

func (l *sizeClass[T]) pop() T {
	first := l.waiting[0].value
	l.waiting = slices.Delete(l.waiting, 0, 1)
	return first
}
