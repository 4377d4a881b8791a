package disk

import (
	"errors"
	"maps"
	"math"
	"os"
	"time"

	"golang.org/x/sys/unix"
)

// This file follows a sync. It covers the contents that its files have when it begins. Those become
// durable when it ends, which a slow disk delays, and a power cut prevents.

// extent is the part of a file that a sync covers.
type extent struct {
	id       fileID
	from, to int64
}

func allOf(id fileID) extent { return extent{id, 0, math.MaxInt64} }

// copied has the contents of a file at the beginning of a sync.
type copied struct {
	image
	of     *file
	number int // among the copies of that file
}

// sync enters a sync in the ledger, and waits for the disk. It returns false if the node has been
// killed meanwhile.
func (w *watcher) sync(call systemCall, r *report) bool {
	w.record(call, r)
	if r.syncsNothing {
		return true
	}
	if delay, _ := w.disk.presentDelay(); delay > 0 {
		w.disk.note(func(seen *Watched) { seen.Delayed++ })
	}
	if !w.waitForDisk(r.copies) {
		return false
	}
	if w.disk.ledger != nil {
		w.disk.ledger.endSync(r.copies)
	}
	return true
}

// waitForDisk waits while a sync is delayed or held. It returns false if the watcher stops first.
func (w *watcher) waitForDisk(copies []copied) bool {
	began := time.Now()
	s := w.disk.newSync(func() prospect { return w.disk.ledger.prospectOf(copies) })
	for {
		delay, changed := w.disk.presentDelay()
		left := delay - time.Since(began)
		var expired <-chan time.Time // nil for a sync that is held
		if left > 0 || !w.disk.holds(s) {
			left = max(left, time.Until(s.slowUntil))
			if left <= 0 {
				return true
			}
			expired = time.After(left)
		}
		select {
		case <-expired:
		case <-changed:
		case <-w.stopped:
			return false
		}
	}
}

// presentDelay returns the delay of a sync, and a channel that is closed when that or the aim
// changes.
func (d *Disk) presentDelay() (time.Duration, <-chan struct{}) {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.delay, d.changed
}

// beginSync copies the files that a thread is about to sync.
func (l *ledger) beginSync(t thread, covered func() []extent) (copies []copied) {
	l.update(t, func() error {
		for _, part := range covered() {
			f := l.files[part.id]
			if f == nil {
				continue
			}
			// The real disk can write while the bench copies.
			_ = unix.SyncFileRange(int(f.Fd()), 0, 0, unix.SYNC_FILE_RANGE_WRITE)
			c, err := l.copy(f, part)
			if err != nil {
				return err
			}
			copies = append(copies, c)
		}
		return nil
	})
	return copies
}

// endSync makes the copies of a sync durable, and all names.
func (l *ledger) endSync(copies []copied) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, c := range copies {
		l.commit(c)
	}
	l.dropNames()
}

func (l *ledger) allFiles() (all []extent) {
	for id := range l.files {
		all = append(all, allOf(id))
	}
	return all
}

// extentsOf identifies the files of some mappings. A layered file system may show other numbers for
// a mapping than for its file, so the path decides if the ledger lacks those numbers.
func (l *ledger) extentsOf(ranges []mappedRange) (all []extent) {
	for _, r := range ranges {
		if l.files[r.id] == nil {
			if info, err := os.Stat(r.path); err == nil {
				r.id = idOf(info)
			}
		}
		all = append(all, r.extent)
	}
	return all
}

// copy returns what a file durably contains after a sync of a part. The rest is as in its previous
// copy, so the syncs of several parts may end in any order.
func (l *ledger) copy(f *file, part extent) (copied, error) {
	earlier := f.lastCopy
	if size, isTruncated := f.truncations[f.copies]; isTruncated {
		earlier = earlier.prefix(size)
	}
	c, err := l.copyAll(f)
	if err == nil && part != allOf(f.id) {
		size := min(c.size, max(earlier.size, f.reserved, part.to))
		c.image = earlier.prefix(size).patched(c.image, part.from, part.to)
		c.size = size
	}
	f.lastCopy = c.image
	return c, err
}

// copyAll returns the present contents of a file.
func (l *ledger) copyAll(f *file) (copied, error) {
	f.copies++
	c := copied{image: f.durable, of: f, number: f.copies}
	if f.doubt != "" {
		return c, nil
	}
	try := func() (err error) {
		c.image, err = f.durable.updated(f.File, MaxBytes-l.bytes+f.durable.bytes)
		return err
	}
	if err := try(); !errors.Is(err, errTooLarge) {
		return c, err
	}
	l.forgetDeleted()
	if l.files[f.id] != f { // it was among the deleted files
		return c, nil
	}
	err := try()
	return c, err
}

// commit makes a copy durable, unless a later sync has ended first.
func (l *ledger) commit(c copied) {
	f := c.of
	if l.files[f.id] != f || f.durableCopy >= c.number {
		return
	}
	l.bytes += c.bytes - f.durable.bytes
	f.durable, f.durableCopy = c.image, c.number
	maps.DeleteFunc(f.truncations, func(copies int, _ int64) bool { return copies < c.number })
}
