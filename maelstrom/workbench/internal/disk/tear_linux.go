package disk

import (
	"math/rand/v2"
	"slices"
)

// This file tears a file. Its truncations reach the disk, and so do its changes up to the boundary
// between two sectors.

// sector is the unit that a disk writes completely or not at all.
const sector = 512

// noteTruncation records that the node is about to set the size of a file.
func (f *file) noteTruncation(size int64) {
	if earlier, found := f.truncations[f.copies]; !found || size < earlier {
		f.truncations[f.copies] = size
	}
}

// change is how a file differs from its durable contents.
type change struct {
	// first and end bound the offsets that the node has written.
	first, end int64
	// intact is the length of the durable contents that no truncation has removed.
	intact      int64
	isTruncated bool
	size        int64
}

// changeTo compares a file's durable contents with later ones.
func (f *file) changeTo(later *image) change {
	intact := min(f.durable.size, later.size)
	for _, size := range f.truncations {
		intact = min(intact, size)
	}
	differing := difference(later, &f.durable)
	c := change{
		first: differing.first, end: min(differing.end, later.size),
		intact: intact, isTruncated: intact < f.durable.size, size: later.size,
	}
	if c.isTruncated { // all that follows the truncation is new, even if it is the same
		c.first = min(c.first, intact)
		c.end = max(min(c.end, intact), later.dataEnd())
	}
	return c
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
	s := state{presentUntil: at, durableUntil: c.intact, size: max(at, c.intact)}
	if isPreallocated := c.size-c.end >= sector; isPreallocated {
		s.size = c.size
	}
	return s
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
	syncing := slices.DeleteFunc(slices.Clone(written), func(r reset) bool { return !r.isSyncing() })
	if len(syncing) > 0 && draws.IntN(3) > 0 {
		written = syncing
	}
	r := written[draws.IntN(len(written))]
	r.state = r.change.tear(draws)
	r.Bytes = r.change.end - max(r.change.first, r.presentUntil)
	r.IsTorn = r.change.canTear()
	return []reset{r}
}
