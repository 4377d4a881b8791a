package session

import (
	"errors"
	"strings"
	"testing"
)

// A reader that went on after an error would allocate whatever a damaged count or length asks for.
func TestReaderStopsAtTheFirstError(t *testing.T) {
	const rest = "the rest of the snapshot"
	from := strings.NewReader(numbers(100) + strings.Repeat("\x80", 10) + rest)
	r, items := &reader{from: from}, 0
	for range r.items {
		r.number()
		items++
	}
	if items != 1 || !errors.Is(r.err, errMalformed) {
		t.Errorf("%d items, although the first is too long for a number: %v", items, r.err)
	}
	if r.byte() != 0 || r.number() != 0 || r.bytes(3) != nil || r.digest() != 0 {
		t.Error("a read after the error returns a value")
	}
	if from.Len() != len(rest) {
		t.Errorf("%d bytes are left, want %d", from.Len(), len(rest))
	}
}

func TestReaderAllocatesLittleForADamagedLength(t *testing.T) {
	r := &reader{from: strings.NewReader("short")}
	if got := r.bytes(8 << 20); got != nil || cap(r.read) > 1<<20 {
		t.Errorf("returned %d bytes, and allocated %d", len(got), cap(r.read))
	}
}
