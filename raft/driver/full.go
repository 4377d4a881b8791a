package driver

import (
	"errors"
	"time"

	"maelraft/raft"
)

// retryEvery is the time between two attempts to write to a full storage.
const retryEvery = 100 * time.Millisecond

// Full reports whether the node is suspended because its storage is full.
func (d *Driver[C, R]) Full() bool { return d.full.Load() }

// waitForRoom retries a write until the storage has space for it, and suspends the node meanwhile.
// Pending requests fail with an unknown outcome, new ones are refused, and messages from peers are
// dropped.
func (d *Driver[C, R]) waitForRoom(err error, write func() error) error {
	health, first := d.replica.health, err
	health.full.Store(&first)
	defer health.full.Store(nil)
	d.full.Store(true)
	defer d.full.Store(false)
	health.log.Error("STORAGE FULL: this node takes no part in the cluster until there is room",
		"error", err)
	d.replica.endAll(unknownOutcome(err))
	d.announceLeader()
	retry := time.NewTicker(retryEvery)
	defer retry.Stop()
	for errors.Is(err, raft.ErrFull) {
		select {
		case <-d.stopping:
			return ErrStopped
		case <-retry.C:
			err = write()
		case <-d.inbox.ready:
			d.takeAll()
		}
		if cause := d.replica.ended(); cause != nil {
			return cause // another goroutine has failed the node: abandon the batch
		}
	}
	if err == nil {
		health.log.Error("there is room in the storage again: this node goes on")
	}
	return err
}
