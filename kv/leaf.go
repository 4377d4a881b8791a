package kv

import (
	"slices"
	"sort"
	"strings"
	"unsafe"
)

const (
	// leafBytes is the size at which a leaf is split. A change moves up to that many bytes, and the
	// first change after a capture copies them.
	leafBytes = 4 << 10
	// maxPacked is the size of the largest value that is packed into a leaf. A larger one keeps its
	// own memory, so that reads can share it.
	maxPacked = 512
)

// leaf holds a run of pairs, sorted by key. It packs them into one byte slice, so the garbage
// collector follows a few pointers for each leaf, and none for each pair.
//
// The strings that a leaf returns are borrowed: they refer to its bytes, and are valid only until
// it changes.
type leaf struct {
	data  []byte // for each pair: the key, the value's spelling, its canonical form if that differs
	slots []slot
	large []Value // nil, or for each pair its value if that is not packed
}

// slot locates a pair in the data of a leaf.
type slot struct {
	at, key    uint32 // the offset and the length of the key
	raw, canon uint16 // the lengths of what follows it
}

func (s slot) end() int { return int(s.at+s.key) + int(s.raw+s.canon) }

func isPacked(v Value) bool { return max(len(v.raw), len(v.canon)) <= maxPacked }

// own returns a borrowed value in memory that never changes.
func own(v Value) Value {
	switch {
	case !isPacked(v):
		return v
	case v.raw == v.canon:
		text := strings.Clone(v.raw)
		return Value{raw: text, canon: text}
	}
	return Value{raw: strings.Clone(v.raw), canon: strings.Clone(v.canon)}
}

func (l *leaf) borrow(at, length uint32) string {
	return unsafe.String(unsafe.SliceData(l.data[at:at+length]), length)
}

func (l *leaf) key(i int) string { return l.borrow(l.slots[i].at, l.slots[i].key) }

func (l *leaf) value(i int) Value {
	s := l.slots[i]
	if s.raw == 0 {
		return l.large[i]
	}
	raw := l.borrow(s.at+s.key, uint32(s.raw))
	if s.canon == 0 {
		return Value{raw: raw, canon: raw}
	}
	return Value{raw: raw, canon: l.borrow(s.at+s.key+uint32(s.raw), uint32(s.canon))}
}

// find returns the position of a key, or where it belongs.
func (l *leaf) find(key string) (i int, found bool) {
	return sort.Find(len(l.slots), func(i int) int { return strings.Compare(key, l.key(i)) })
}

// offset returns where the pair at a position begins, or would begin.
func (l *leaf) offset(i int) int {
	if i == 0 {
		return 0
	}
	return l.slots[i-1].end()
}

// pack returns the texts of a value that go into the data of a leaf, or else the value.
func pack(v Value) (raw, canon string, large Value) {
	switch {
	case !isPacked(v):
		return "", "", v
	case v.raw == v.canon:
		return v.raw, "", Value{}
	}
	return v.raw, v.canon, Value{}
}

// put replaces the pairs from position i up to j with one pair.
func (l *leaf) put(i, j int, key string, v Value) {
	raw, canon, large := pack(v)
	s := slot{uint32(l.offset(i)), uint32(len(key)), uint16(len(raw)), uint16(len(canon))}
	l.resize(i, j, 1, s.end()-int(s.at))
	l.slots[i] = s
	_ = append(append(append(l.data[:s.at], key...), raw...), canon...) // fills the gap
	l.setLarge(i, large)
}

// push adds a pair at the end. Unlike put it grows the leaf as append does, and never shrinks it.
func (l *leaf) push(key string, v Value) {
	raw, canon, large := pack(v)
	s := slot{uint32(len(l.data)), uint32(len(key)), uint16(len(raw)), uint16(len(canon))}
	l.slots = append(l.slots, s)
	l.data = append(append(append(l.data, key...), raw...), canon...)
	if l.large != nil {
		l.large = append(l.large, Value{})
	}
	l.setLarge(len(l.slots)-1, large)
}

func (l *leaf) setLarge(i int, v Value) {
	if l.large == nil && !v.IsZero() {
		l.large = make([]Value, len(l.slots))
	}
	if l.large != nil {
		l.large[i] = v
	}
}

// resize replaces the pairs from position i up to j with a gap of so many pairs and bytes.
func (l *leaf) resize(i, j, pairs, bytes int) {
	from, to := l.offset(i), l.offset(j)
	l.data, l.slots = splice(l.data, from, to, bytes), splice(l.slots, i, j, pairs)
	if l.large != nil {
		l.large = splice(l.large, i, j, pairs)
	}
	for later := i + pairs; later < len(l.slots); later++ {
		l.slots[later].at += uint32(bytes - (to - from)) // wraps around if the leaf has shrunk
	}
}

// part returns a copy of the pairs from position i up to j.
func (l *leaf) part(i, j int) leaf {
	from := l.offset(i)
	p := leaf{data: slices.Clone(l.data[from:l.offset(j)]), slots: slices.Clone(l.slots[i:j])}
	if l.large != nil {
		p.large = slices.Clone(l.large[i:j])
	}
	for k := range p.slots {
		p.slots[k].at -= uint32(from)
	}
	return p
}

// splice replaces s[i:j] with n elements, which the caller must set. Unlike slices.Replace, it
// keeps the capacity close to the length, both when s grows and when it shrinks.
func splice[E any](s []E, i, j, n int) []E {
	size := len(s) - (j - i) + n
	if size == len(s) {
		return s
	}
	to := s
	if size > cap(s) || size < cap(s)/2 {
		to = append(slices.Grow([]E(nil), size+size/16), s[:i]...)
	}
	to = to[:size]
	copy(to[i+n:], s[j:])
	clear(to[size:min(max(size, len(s)), cap(to))]) // drops the references beyond the end
	return to
}
