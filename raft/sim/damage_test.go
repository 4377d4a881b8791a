package sim_test

import (
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"

	"maelraft/internal/testkit/simfs"
	"maelraft/raft"
	"maelraft/raft/sim"
)

// harm is a kind of damage to a file.
type harm string

const (
	flip   harm = "flip"   // one bit
	zero   harm = "zero"   // up to a block
	cut    harm = "cut"    // the end
	remove harm = "delete" // the whole file
)

// blockBytes is the size of a disk block.
const blockBytes = 4096

// restingFiles is a disk on package wal whose files can be damaged while its node is down. Unlike
// files, it recovers only when the test calls reopen.
type restingFiles struct {
	*files
	clean bool              // the node stops through the storage's Close, instead of crashing
	image map[string][]byte // the files, while the node is down
	// settled is the size of each file before the last batch.
	settled map[string]int
}

// Write implements sim.Disk.
func (d *restingFiles) Write(u raft.Update) error {
	if len(d.written) == 0 {
		d.settled = map[string]int{}
		names, _ := d.fs.List()
		for _, name := range names {
			d.settled[name] = d.fs.Size(name)
		}
	}
	return d.files.Write(u)
}

// Lose implements sim.Disk.
func (d *restingFiles) Lose() (err error) {
	if d.clean {
		err = d.log.Close()
	}
	left := d.fs.Left()
	d.image = left[d.pick(len(left))]
	return err
}

// damage harms one file, and describes what it did. After a crash, a loss that is confined to the
// last batch looks like a torn write (see package wal), so only a flip may start there.
func (d *restingFiles) damage(h harm, rng *rand.Rand) string {
	// Of two random files, the larger is taken, because most damage should hit the log.
	names := slices.Sorted(maps.Keys(d.image))
	name := oneOf(rng, names...)
	if other := oneOf(rng, names...); len(d.image[other]) > len(d.image[name]) {
		name = other
	}
	text := slices.Clone(d.image[name])
	limit := len(text)
	if !d.clean && h != flip {
		limit = min(limit, d.settled[name])
	}
	if h == remove || limit == 0 {
		delete(d.image, name)
		return fmt.Sprintf("%s %s", remove, name)
	}
	// Damage near the end is the hardest to tell from a crash.
	at := oneOf(rng, rng.IntN(limit), limit-between(rng, 1, limit))
	for h == zero && at > 0 && text[at] == 0 {
		at-- // the damage starts at the first byte that changes
	}
	description := fmt.Sprintf("%s %s at byte %d of %d", h, name, at, len(text))
	switch h {
	case flip:
		text[at] ^= 1 << rng.IntN(8)
	case zero:
		clear(text[at:min(at+between(rng, 16, blockBytes), len(text))])
	case cut:
		text = text[:at]
	}
	d.image[name] = text
	return description
}

// reopen opens the storage. It returns the storage's refusal, or else whether synced data is
// missing. The invariants go on counting the data of a storage that refuses, because its node can
// no longer contradict it.
func (d *restingFiles) reopen() (refused, missing error) {
	d.fs = simfs.New(d.image)
	saved, err := d.open()
	if err != nil {
		return err, nil
	}
	return nil, d.checkRecovered(saved)
}

// newRestingFiles creates a node's disk.
func (t *trial) newRestingFiles(id raft.NodeID, h sim.Hazards) sim.Disk {
	t.disks[id] = &restingFiles{files: newFiles(id, h), clean: t.cleanStop}
	return t.disks[id]
}

// runDamage lets a bare majority, which includes the minority, acknowledge some writes. Then all
// nodes stop, and the minority is damaged. It starts together with the nodes that are behind, so
// they are a majority without a sound copy of those writes. The other nodes start later.
func (t *trial) runDamage() {
	rng := rand.New(rand.NewPCG(t.seed, streamDamage))
	all := slices.Clone(t.others)
	behind, holders := all[:t.voters/2], all[t.voters/2:]
	for _, id := range behind {
		t.kill(id)
	}
	t.mustWrite(holders[0], smallDeposit)
	_ = t.Run(between(rng, requestInterval, requestTimeout))
	t.load = nil
	for _, id := range t.IDs {
		t.Crash(id)
	}
	for _, id := range t.minority {
		if t.condition == faulty {
			t.record(id, t.disks[id].damage(t.harm, rng))
		}
	}
	t.start(slices.Concat(t.minority, behind))
	t.tryWrite(behind[0], smallDeposit, 2*requestTimeout) // fails if the minority refuses to start
	t.start(holders)
	t.others = all
}

// start starts the nodes whose storage opens. Only a damaged one may refuse or lack data. In the
// latter case the invariants and the acknowledged writes show whether that does harm.
func (t *trial) start(ids []raft.NodeID) {
	for _, id := range ids {
		refused, missing := t.disks[id].reopen()
		isDamaged := t.condition == faulty && slices.Contains(t.minority, id)
		switch {
		case refused == nil && missing == nil:
		case !isDamaged:
			t.Violate("what is synced survives", "%s: %v", id, errors.Join(refused, missing))
		case refused != nil:
			t.record(id, "refuses to start")
			continue
		default:
			t.record(id, "starts without synced data")
		}
		t.Restart(id)
	}
}

// record adds an event at a damaged node to the trace and to the figures.
func (t *trial) record(id raft.NodeID, event string) {
	t.Note("%s: %s", id, event)
	t.damage = append(t.damage, fmt.Sprintf("%s: %s", id, event))
}
