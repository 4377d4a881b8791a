package raft

import "time"

// The window of a transfer is how many bytes are sent, and buffered by the follower, beyond the
// contiguous prefix that it has received. One window arrives per round trip, so a distant follower
// needs a large one. On a thin link, however, a large window would delay all other messages.

const (
	// minChunks is the smallest window.
	minChunks = 32
	// maxChunks is the largest window, as far as that is within maxWindowBytes.
	maxChunks      = 256
	maxWindowBytes = 9 << 20
	// maxBuffered limits the chunks in a window, which may overlap. It allows for a leader with
	// smaller chunks.
	maxBuffered = 4 * maxChunks
)

// maxWindow returns the largest window for chunks of a size.
func maxWindow(chunkBytes int) int {
	return max(minChunks*chunkBytes, min(maxChunks*chunkBytes, maxWindowBytes))
}

// window is the leader's window: what the follower has acknowledged in the last one to two round
// trips. So it grows only while the distance is what limits the transfer.
type window struct {
	// roundTrip is the time until the first acknowledgement. Later ones include the queues that
	// the transfer itself has filled.
	roundTrip         time.Duration
	since             time.Duration // the start of the current round trip
	previous, current int           // the bytes received when the last two round trips started
	// hasLost keeps the window at its smallest for the rest of the transfer: the follower, or a
	// queue on the way, may have no room for more.
	hasLost bool
}

// recordProgress records that the follower has received a longer prefix.
func (w *window) recordProgress(now time.Duration, received int) {
	if w.current == 0 {
		w.roundTrip = now - w.since
	}
	if now-w.since >= w.roundTrip {
		w.since = now
		w.previous, w.current = w.current, received
	}
}

// size returns the window in bytes, given how many the follower has received.
func (w *window) size(received, chunkBytes int) int {
	if w.hasLost {
		return minChunks * chunkBytes
	}
	recent := max(0, received-w.previous) // a follower that restarts has nothing again
	return min(max(recent, minChunks*chunkBytes), maxWindow(chunkBytes))
}
