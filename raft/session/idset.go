package session

import (
	"cmp"
	"encoding/binary"
	"slices"
)

// maxSpans bounds the memory of an idSet.
const maxSpans = 32

// idSet is a set of IDs in bounded memory. It is exact for consecutive IDs, and for a few IDs of
// any kind. Beyond that it forgets its smallest gaps, so it keeps those between several counters.
type idSet struct {
	spans []span // ascending
}

// span is a range of IDs that includes both ends.
type span struct {
	low, high uint64
	hasGaps   bool // it may cover IDs that were never added
}

// search returns the position of the span that covers an ID, or where that span belongs.
func (s *idSet) search(id uint64) (at int, isCovered bool) {
	byHigh := func(x span, id uint64) int { return cmp.Compare(x.high, id) }
	at, _ = slices.BinarySearchFunc(s.spans, id, byHigh)
	return at, at < len(s.spans) && s.spans[at].low <= id
}

// contains is never true of an ID that was not added.
func (s *idSet) contains(id uint64) bool {
	at, isCovered := s.search(id)
	return isCovered && !s.spans[at].hasGaps
}

// mayContain is true of each ID that was added.
func (s *idSet) mayContain(id uint64) bool {
	_, isCovered := s.search(id)
	return isCovered
}

func (s *idSet) add(id uint64) {
	at, isCovered := s.search(id)
	if isCovered {
		return
	}
	s.spans = slices.Insert(s.spans, at, span{low: id, high: id})
	if at+1 < len(s.spans) && s.joinsExactly(at) {
		s.joinWithNext(at)
	}
	if at > 0 && s.joinsExactly(at-1) {
		s.joinWithNext(at - 1)
	}
	if len(s.spans) >= maxSpans {
		s.joinWithNext(s.smallestGap())
	}
}

// gapAfter returns the number of IDs between a span and the next.
func (s *idSet) gapAfter(at int) uint64 { return s.spans[at+1].low - s.spans[at].high - 1 }

// joinsExactly reports whether a span and the next are one range of added IDs.
func (s *idSet) joinsExactly(at int) bool {
	return s.gapAfter(at) == 0 && !s.spans[at].hasGaps && !s.spans[at+1].hasGaps
}

// smallestGap returns the first of the spans that are closest to their next.
func (s *idSet) smallestGap() (at int) {
	for i := range len(s.spans) - 1 {
		if s.gapAfter(i) < s.gapAfter(at) {
			at = i
		}
	}
	return at
}

func (s *idSet) joinWithNext(at int) {
	s.spans[at].hasGaps = !s.joinsExactly(at)
	s.spans[at].high = s.spans[at+1].high
	s.spans = slices.Delete(s.spans, at+1, at+2)
}

// appendTo writes the number of spans, and for each its bounds and hasGaps. Each bound is relative
// to the previous one.
func (s *idSet) appendTo(out []byte) []byte {
	out = appendNumbers(out, uint64(len(s.spans)))
	var last uint64
	for _, x := range s.spans {
		var hasGaps uint64
		if x.hasGaps {
			hasGaps = 1
		}
		out = appendNumbers(out, x.low-last, x.high-x.low, hasGaps)
		last = x.high
	}
	return out
}

func readIDSet(r *reader) (s idSet) {
	var last uint64
	for range r.items {
		low := last + r.number()
		last = low + r.number()
		s.spans = append(s.spans, span{low, last, r.number() != 0})
	}
	return s
}

func appendNumbers(out []byte, numbers ...uint64) []byte {
	for _, n := range numbers {
		out = binary.AppendUvarint(out, n)
	}
	return out
}
