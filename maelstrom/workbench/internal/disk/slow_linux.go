package disk

import "time"

// This file delays the syncs of a slow disk.

// slowSync has the contents that files had when a sync began. They become durable only when it
// ends, and what the node writes meanwhile does not.
type slowSync map[fileID]earlyCopy

// earlyCopy is an image that is not durable yet.
type earlyCopy struct {
	image
	of     *file
	number int // among the copies of that file
}

// copyEarly adds the present contents of a file to a slow sync. It reports false if the limit
// leaves no room for them.
func (l *ledger) copyEarly(id fileID, s slowSync) bool {
	f := l.files[id]
	early := earlyCopy{of: f}
	if !f.needsImage() || early.update(f.File, MaxBytes-l.earlyBytes) != nil {
		return false
	}
	f.copies++
	early.number = f.copies
	l.earlyBytes += early.bytes
	s[id] = early
	return true
}

// end makes the copies of a slow sync durable if it is complete, and otherwise drops them. A later
// sync may have ended first.
func (l *ledger) end(s slowSync, isComplete bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for id, early := range s {
		l.earlyBytes -= early.bytes
		if f := early.of; isComplete && l.files[id] == f && f.durableCopy < early.number {
			l.bytes += early.bytes - f.durable.bytes
			f.durable, f.durableCopy = early.image, early.number
		}
	}
}

// sync enters a sync in the ledger, and delays it on a slow disk. It returns false if the node has
// been killed meanwhile.
func (w *watcher) sync(call systemCall, r *report) bool {
	if delay, _ := w.disk.presentDelay(); delay == 0 {
		w.record(call, r)
		return true
	}
	r.slow = slowSync{}
	w.record(call, r)
	w.disk.note(func(seen *Watched) { seen.Delayed++ })
	isComplete := w.waitForDisk()
	if w.disk.ledger != nil {
		w.disk.ledger.end(r.slow, isComplete)
	}
	return isComplete
}

// waitForDisk waits for the delay of a sync. It returns false if the watcher stops first.
func (w *watcher) waitForDisk() bool {
	began := time.Now()
	delay, changed := w.disk.presentDelay()
	for time.Since(began) < delay {
		select {
		case <-time.After(delay - time.Since(began)):
		case <-changed:
			delay, changed = w.disk.presentDelay()
		case <-w.stopped:
			return false
		}
	}
	return true
}

// presentDelay returns the delay of a sync, and a channel that is closed when that changes.
func (d *Disk) presentDelay() (time.Duration, <-chan struct{}) {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.delay, d.changed
}
