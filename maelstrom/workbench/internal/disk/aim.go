package disk

import "time"

// This file aims a power cut at a sync. Most crash bugs show only if the power fails between a
// write and the end of its sync, which is a tiny part of the time. So the disk holds a sync until
// the cut, as a real disk may.

const (
	// Linger is the least time for which a sync is held. A reply that does not wait for its sync
	// gets out meanwhile.
	Linger = 30 * time.Millisecond
	// syncLead is how long before a cut the disk looks for a sync to hold. tearLead is the same for
	// a cut that tears a file, because few short writes span two sectors.
	syncLead = 150 * time.Millisecond
	tearLead = 500 * time.Millisecond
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
	// Hit, if not nil, is called when the disk begins to hold. It must not block.
	Hit func()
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

// holds reports whether a sync must not end now.
func (d *Disk) holds(inspect func() prospect) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	a := &d.aiming
	if a.Aim == nil || a.isHolding {
		return a.isHolding
	}
	a.isHolding = a.selects(inspect)
	if a.isHolding && a.Hit != nil {
		a.Hit()
	}
	return a.isHolding
}

// selects reports whether a sync is the first to hold. It demands less as the cut gets closer.
func (a *aiming) selects(inspect func() prospect) bool {
	left := time.Until(a.Due)
	switch {
	case left <= Linger:
		return true
	case a.passed < a.Passes:
		a.passed++
		return false
	case a.Tears && left > syncLead:
		return a.selectsToTear(inspect())
	}
	return true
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
