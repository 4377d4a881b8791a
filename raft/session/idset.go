package session

import (
	"cmp"
	"encoding/binary"
	"slices"
)

// maxSpans bounds the memory of an idSet.
const maxSpans = 32

// idSet is a set of IDs in bounded memory. It is exact for consecutive IDs, and for a few IDs of
// any kind. Beyond that it forgets the gaps between its lowest IDs.
type idSet struct {
	spans   []span // ascending, and not adjacent
	hasGaps bool   // the first span also covers IDs that were never added
}

// span is a range of IDs that includes both ends.
type span struct{ low, high uint64 }

// search returns the position of the span that covers an ID, or where that span belongs.
func (s *idSet) search(id uint64) (at int, isCovered bool) {
	byHigh := func(x span, id uint64) int { return cmp.Compare(x.high, id) }
	at, _ = slices.BinarySearchFunc(s.spans, id, byHigh)
	return at, at < len(s.spans) && s.spans[at].low <= id
}

// contains is never true of an ID that was not added.
func (s *idSet) contains(id uint64) bool {
	at, isCovered := s.search(id)
	isExact := at > 0 || !s.hasGaps
	return isCovered && isExact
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
	s.spans = slices.Insert(s.spans, at, span{id, id})
	if at == 0 && s.hasGaps {
		s.joinWithNext(0) // only the first span may have gaps
		return
	}
	if at+1 < len(s.spans) && s.spans[at+1].low == id+1 {
		s.joinWithNext(at)
	}
	if at > 0 && s.spans[at-1].high == id-1 {
		s.joinWithNext(at - 1)
	}
	if len(s.spans) >= maxSpans {
		s.joinWithNext(0)
		s.hasGaps = true
	}
}

func (s *idSet) joinWithNext(at int) {
	s.spans[at].high = s.spans[at+1].high
	s.spans = slices.Delete(s.spans, at+1, at+2)
}

// appendTo writes hasGaps, the number of spans, and each bound relative to the previous one.
func (s *idSet) appendTo(out []byte) []byte {
	var hasGaps, last uint64
	if s.hasGaps {
		hasGaps = 1
	}
	out = appendNumbers(out, hasGaps, uint64(len(s.spans)))
	for _, x := range s.spans {
		out = appendNumbers(out, x.low-last, x.high-x.low)
		last = x.high
	}
	return out
}

func readIDSet(r *reader) idSet {
	s := idSet{hasGaps: r.number() != 0}
	var last uint64
	for range r.items {
		low := last + r.number()
		last = low + r.number()
		s.spans = append(s.spans, span{low, last})
	}
	if s.hasGaps && len(s.spans) == 0 {
		r.fail(errMalformed)
	}
	return s
}

func appendNumbers(out []byte, numbers ...uint64) []byte {
	for _, n := range numbers {
		out = binary.AppendUvarint(out, n)
	}
	return out
}
