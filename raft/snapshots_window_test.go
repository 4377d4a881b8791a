package raft

import (
	"testing"
	"time"
)

// manyChunks is the size of the snapshot in these tests.
const manyChunks = 2000

// sendMany sends n3 a large snapshot. Before each message, link gets the number of chunks that
// are on their way, and may change the network. sendMany returns the time that it took.
func sendMany(t *testing.T, link func(c *cluster, m Message, inFlight int)) time.Duration {
	c := newCluster(t, 3, 3, Settings{SnapshotEntries: 10, TrailingBytes: 1, ChunkBytes: 1})
	c.state = manyChunks
	c.partition("n3")
	c.fill(25)
	c.watch = func(m Message) {
		inFlight := 0
		for _, d := range c.network {
			if _, isChunk := d.Body.(InstallSnapshot); isChunk {
				inFlight++
			}
		}
		link(c, m, inFlight)
	}
	c.partition()
	took := c.until("n3 has everything", func() bool { return len(c.machine["n3"]) == 25 })
	if sent := c.sent["raft.InstallSnapshot"]; sent < manyChunks {
		t.Fatalf("n3 has caught up with %d chunks", sent)
	}
	return took
}

// With the smallest window, this transfer would take 12.5 s.
func TestWindowGrowsWithTheDistance(t *testing.T) {
	most := 0
	took := sendMany(t, func(c *cluster, _ Message, inFlight int) {
		c.extra["n3"], most = 100*time.Millisecond-delay, max(most, inFlight)
	})
	if took > 3*time.Second || most > maxChunks {
		t.Errorf("the transfer took %v, with up to %d chunks in flight", took, most)
	}
}

// A larger window would not speed up a thin link, but delay the messages behind it.
func TestWindowStaysSmallOnAThinLink(t *testing.T) {
	const perChunk = 5 * time.Millisecond
	most := 0
	var busyUntil time.Duration
	sendMany(t, func(c *cluster, m Message, inFlight int) {
		most, busyUntil = max(most, inFlight), max(busyUntil, c.now)
		if _, isChunk := m.Body.(InstallSnapshot); isChunk {
			busyUntil += perChunk
		}
		if c.extra["n3"] = 0; m.To == "n3" {
			c.extra["n3"] = busyUntil - c.now
		}
	})
	if most > minChunks+10 {
		t.Errorf("%d chunks were in flight", most)
	}
}

// A queue that holds the smallest window, but not the largest, overflows only once.
func TestWindowStaysSmallAfterALoss(t *testing.T) {
	dropped := 0
	sendMany(t, func(c *cluster, m Message, inFlight int) {
		isFull := m.To == "n3" && inFlight >= 2*minChunks
		if c.cut[[2]NodeID{"n1", "n3"}] = isFull; isFull {
			dropped++
		}
	})
	if dropped == 0 || dropped > maxChunks {
		t.Errorf("%d messages were dropped", dropped)
	}
}

func TestWindowOfLargeChunksIsBoundedInBytes(t *testing.T) {
	for chunkBytes, want := range map[int]int{
		100: 25_600, 36 << 10: 9 << 20, 128 << 10: 9 << 20, 1 << 20: 32 << 20,
	} {
		if got := new(window).size(1<<30, chunkBytes); got != want {
			t.Errorf("chunks of %d bytes: got %d bytes, want %d", chunkBytes, got, want)
		}
	}
}
