package simfs

import (
	"bytes"
	"maps"
	"slices"
)

// file holds a file's durable contents and its unsynced edits.
type file struct {
	now, durable []byte
	preallocated int // the number of preallocated zero bytes after the contents
	pending      []edit
	dropped      bool // a sync has failed, so now may hold bytes that will never be durable
}

// dropWrites forgets that the pending writes are not durable, as Linux does when a sync fails.
func (f *file) dropWrites() {
	f.pending = slices.DeleteFunc(f.pending, func(e edit) bool { return e.bytes != nil })
	f.dropped = true
}

// persist makes the pending edits durable.
func (f *file) persist() {
	if f.dropped {
		f.durable = slices.Clip(f.durable)
		for _, e := range f.pending {
			f.durable = e.apply(f.durable)
		}
	} else {
		f.durable = slices.Clip(f.now) // the same result without a copy
	}
	f.pending = nil
}

// edit is a write at an offset, or a truncation if there are no bytes.
type edit struct {
	at    int
	bytes []byte
}

// apply returns the contents after an edit, and never overwrites existing bytes. Appending in place
// is safe, because every other slice of the same array has its capacity clipped.
func (e edit) apply(to []byte) []byte {
	switch {
	case e.bytes == nil:
		return slices.Clip(to[:min(e.at, len(to))])
	case e.at == len(to):
		return append(to, e.bytes...)
	}
	out := make([]byte, max(len(to), e.at+len(e.bytes))) // a gap reads as zeros
	copy(out, to)
	copy(out[e.at:], e.bytes)
	return out
}

// Left returns the directory images that a power failure may leave: each possible set of names,
// combined with each variant of the file contents.
func (d *FS) Left() []map[string][]byte {
	var all []map[string][]byte
	for _, names := range d.namesLeft() {
		for variant := range variants {
			image := map[string][]byte{}
			for name, f := range names {
				image[name] = f.left(variant)
			}
			if !slices.ContainsFunc(all, func(m map[string][]byte) bool { return maps.EqualFunc(m, image, same) }) {
				all = append(all, image)
			}
		}
	}
	return all
}

// same is bytes.Equal with a fast path for identical slices.
func same(a, b []byte) bool {
	return len(a) == len(b) && (len(a) == 0 || &a[0] == &b[0] || bytes.Equal(a, b))
}

// maxReorderedNames is the number of most recent unsynced name changes of which all subsets are
// tried. Earlier changes are treated as durable.
const maxReorderedNames = 8

// namesLeft returns the possible sets of names after a power failure. Any subset of the unsynced
// name changes may be durable, applied in their original order.
func (d *FS) namesLeft() []map[string]*file {
	var all []map[string]*file
	settled := maps.Clone(d.durable)
	before := max(len(d.pending)-maxReorderedNames, 0)
	for _, change := range d.pending[:before] {
		change(settled)
	}
	open := d.pending[before:]
	for subset := range 1 << len(open) {
		m := maps.Clone(settled)
		for i, change := range open {
			if subset>>i&1 == 1 {
				change(m)
			}
		}
		all = append(all, m)
	}
	return all
}

// The variants of a file after a power failure. From oneByte to allButTheFirst, only the given part
// of the last write survives, with all earlier writes.
const (
	nothing = iota // no unsynced edit survives
	oneByte
	header // torn within the header of a record
	half
	allButOne
	secondHalf
	allButTheFirst
	lastAlone // the last write without those before it
	withoutFirst
	withoutLast
	everything
	variants
)

// left returns the file's contents in one variant.
func (f *file) left(variant int) []byte {
	last := len(f.pending) - 1
	if variant == nothing || last < 0 {
		return f.withPreallocation(f.durable)
	}
	edits := slices.Clone(f.pending)
	e := &edits[last]
	cut := func(n int) { e.bytes = e.bytes[:n] }
	hole := func(n int) { e.at, e.bytes = e.at+n, e.bytes[n:] }
	if n := len(e.bytes); n > 1 {
		switch variant {
		case oneByte:
			cut(1)
		case header:
			cut(min(20, n-1))
		case half:
			cut(n / 2)
		case allButOne:
			cut(n - 1)
		case secondHalf:
			hole(n / 2)
		case allButTheFirst:
			hole(1)
		}
	}
	switch variant {
	case lastAlone:
		edits = edits[last:]
	case withoutFirst:
		edits = edits[1:]
	case withoutLast:
		edits = edits[:last]
	}
	text := slices.Clip(f.durable)
	for _, e := range edits {
		text = e.apply(text)
	}
	return f.withPreallocation(text)
}

func (f *file) withPreallocation(text []byte) []byte {
	return append(slices.Clip(text), make([]byte, f.preallocated)...)
}
