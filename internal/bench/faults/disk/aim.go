package disk

import "time"

// This file aims a power cut at a sync. Most crash bugs show only if the power fails between a
// write and the end of its sync, which is a tiny part of the time. So the disk holds a sync until
// the cut, as a real disk may.

const (
	// Linger is how long before a cut the disk holds any sync. A reply that does not wait for its
	// sync gets out meanwhile.
	Linger = 30 * time.Millisecond
	// syncLead is how long before a cut the disk looks for a sync to hold. tearLead is the same for
	// a cut that tears a file, because few short writes span two sectors.
	syncLead = 150 * time.Millisecond
	tearLead = 500 * time.Millisecond
	// slowPass is how much longer the sync before the held one takes. Requests arrive meanwhile,
	// which a faulty group commit acknowledges although that sync does not cover them.
	slowPass = 50 * time.Millisecond
)

// Aim selects the first sync that a disk holds before a power cut. The disk then holds all later
// ones too. The zero value selects the next sync.
type Aim struct {
	// Due is the latest time of the cut.
	Due time.Time
	// Passes is how many syncs may end first, so that the cut can hit any step of a commit.
	Passes int
	// Tears prefers a sync whose write can be torn.
	Tears bool
	// Sync, if not 0, selects the sync with that number instead, or else the first later one. The
	// syncs count from 1 at each start of the node.
	Sync int
	// Hit, if not nil, gets the number of the first sync that is held. It must not block.
	Hit func(sync int)
}

// Lead returns how long before the cut an aim should be set.
func (a Aim) Lead() time.Duration {
	if a.Tears {
		return tearLead
	}
	return syncLead
}

// prospect says whether the write of a sync can be torn.
type prospect int

const (
	tearsNever prospect = iota
	tearsLater          // the file grows by short appends, of which one will span two sectors
	tearsNow
)

// maxHopeless is after how many consecutive syncs with tearsNever an aim takes any sync.
const maxHopeless = 3

// aiming is the progress of an aim.
type aiming struct {
	*Aim
	passed    int
	hopeless  int
	isHolding bool
}

// SetAim replaces the disk's aim, unless it is the same. With nil, the held syncs end.
func (d *Disk) SetAim(a *Aim) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.aiming.Aim != a {
		d.aiming = aiming{Aim: a}
		d.wakeSyncs()
	}
}

// waitingSync is a sync that has begun.
type waitingSync struct {
	number  int
	inspect func() prospect
	// passedBy is the aim that lets it end, but not before slowUntil.
	passedBy  *Aim
	slowUntil time.Time
}

// newSync numbers a sync.
func (d *Disk) newSync(inspect func() prospect) *waitingSync {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.syncs++
	return &waitingSync{number: d.syncs, inspect: inspect}
}

// holds reports whether a sync must not end before the aim changes.
func (d *Disk) holds(s *waitingSync) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	a := &d.aiming
	switch {
	case a.Aim == nil, a.Aim == s.passedBy:
		return false
	case a.isHolding:
		return true
	case !a.selects(s):
		s.passedBy = a.Aim
		if a.isLastPass(s) {
			s.slowUntil = time.Now().Add(slowPass)
		}
		return false
	}
	a.isHolding = true
	if a.Hit != nil {
		a.Hit(s.number)
	}
	return true
}

// selects reports whether a sync is the first to hold. It demands less as the cut gets closer.
func (a *aiming) selects(s *waitingSync) bool {
	left := time.Until(a.Due)
	switch {
	case a.Sync > 0:
		return s.number >= a.Sync
	case left <= Linger:
		return true
	case a.passed < a.Passes:
		a.passed++
		return false
	case a.Tears && left > syncLead:
		return a.selectsToTear(s.inspect())
	}
	return true
}

// isLastPass reports whether the aim will select the sync after one that it has passed.
func (a *aiming) isLastPass(s *waitingSync) bool {
	switch {
	case a.Tears || a.Passes == 0:
		return false
	case a.Sync > 0:
		return s.number == a.Sync-1
	}
	return a.passed == a.Passes
}

func (a *aiming) selectsToTear(p prospect) bool {
	switch p {
	case tearsLater:
		a.hopeless = 0
	case tearsNever:
		a.hopeless++
	}
	return p == tearsNow || a.hopeless >= maxHopeless
}
