package disk

import (
	"math/rand/v2"
	"slices"
)

// This file tears a file. Its truncations reach the disk, and so do its changes up to the boundary
// between two sectors.

// sector is the unit that a disk writes completely or not at all.
const sector = 512

// noteSize records that the node is about to set the size of a file.
func (f *file) noteSize(size int64) {
	f.reserved = size
	if earlier, found := f.truncations[f.copies]; !found || size < earlier {
		f.truncations[f.copies] = size
	}
}

// change is how a file differs from its durable contents.
type change struct {
	// before is the durable contents after the truncations, and after is the contents now.
	before, after *image
	// first and end bound the offsets that the node has written.
	first, end int64
	// intact is the length of the durable contents that no truncation has removed.
	intact      int64
	isTruncated bool
	// reserved is the size that the file has without those writes, if it was preallocated.
	reserved int64
}

// changeTo compares a file's durable contents with later ones.
func (f *file) changeTo(later *image) change {
	intact := min(f.durable.size, later.size)
	for _, size := range f.truncations {
		intact = min(intact, size)
	}
	truncated := f.durable.prefix(intact)
	written := difference(later, &truncated, 0)
	return change{
		before: &truncated, after: later,
		first: written.first, end: written.end, intact: intact,
		isTruncated: intact < f.durable.size, reserved: min(f.reserved, later.size),
	}
}

// tears returns the first and the number of the boundaries at which the change leaves a state that
// is neither the old nor the new one.
func (c change) tears() (first, count int64) {
	if c.first >= c.end {
		return 0, 0
	}
	first = c.first / sector
	if !c.isTruncated {
		first++
	}
	return first * sector, (c.end-1)/sector - first + 1
}

func (c change) canTear() bool {
	_, count := c.tears()
	return count > 0
}

// tear returns the state of a torn file. A change within one sector is lost as a whole.
func (c change) tear(draws *rand.Rand) state {
	at, count := c.tears()
	if count > 0 {
		at += draws.Int64N(count) * sector
	} else {
		at = c.first / sector * sector
	}
	return state{presentUntil: at, durableUntil: c.intact, size: max(at, c.intact, c.reserved)}
}

// prospectOf returns the best prospect among the files of a sync.
func (l *ledger) prospectOf(copies []copied) (best prospect) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, c := range copies {
		if c.of.doubt != "" {
			continue
		}
		change := c.of.changeTo(&c.image)
		if change.canTear() {
			return tearsNow
		}
		if end := c.of.durable.dataEnd(); 0 < end && end <= change.first {
			best = tearsLater
		}
	}
	return best
}

// tearOne returns the file that a cut tears, or none if no file has a write to lose. It prefers a
// file whose sync was held, but not always: a store may also depend on a file that it syncs later.
func tearOne(all []reset, draws *rand.Rand) []reset {
	written := slices.DeleteFunc(all, func(r reset) bool { return r.change.first >= r.change.end })
	if len(written) == 0 {
		return nil
	}
	isIdle := func(r reset) bool { return !r.isSyncing() }
	syncing := slices.DeleteFunc(slices.Clone(written), isIdle)
	if len(syncing) > 0 && draws.IntN(3) > 0 {
		written = syncing
	}
	r := written[draws.IntN(len(written))]
	r.state = r.change.tear(draws)
	r.Bytes = difference(r.change.after, r.change.before, r.presentUntil).count
	r.IsTorn = r.change.canTear()
	return []reset{r}
}
