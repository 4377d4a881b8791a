package raft

import "time"

// A snapshot that does not reach the disk is tried again after a delay, even if the log does not
// grow. Otherwise the log could take the last of the space that the snapshot needs to replace it.

// The delay starts at minSnapshotRetry, and doubles with each failure up to maxSnapshotRetry.
const (
	minSnapshotRetry = time.Second
	maxSnapshotRetry = 8 * time.Second
)

// snapshotRetry schedules the next attempt. Every attempt counts as failed until its snapshot is
// durable, because the caller may still drop the snapshot from its batch. It needs no timer: every
// node ticks at least once per election timeout.
type snapshotRetry struct {
	startedAt time.Duration // of the last attempt
	delay     time.Duration
	at        time.Duration
}

// schedule follows an attempt. The pause is at least as long as the attempt, so that a large state
// does not keep the disk busy and full all the time.
func (s *snapshotRetry) schedule(now time.Duration) {
	s.delay = min(max(2*s.delay, minSnapshotRetry), maxSnapshotRetry)
	s.at = now + max(s.delay, now-s.startedAt)
}
