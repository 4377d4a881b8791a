package wal

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"os"

	"maelraft/internal/base/flock"
	"maelraft/raft"
	"maelraft/raft/internal/legacy"
)

// This file reads format 2, the data format of release 1. Its record headers are
// shorter, and it is locked through a separate file. Its start record has the value of the retired
// flag --run-id, called the run, where later formats have the initial voters.

const (
	headerSize2 = 24
	lockFile2   = "lock"
	// oldProposal replaces the number of every proposal, because format 2 numbered them
	// differently. It is below every current request number, so no node takes an old entry for the outcome of
	// a new proposal.
	oldProposal = 1
)

// Format2 is the contents of a directory of format 2, for Options.Convert to change.
//
// Without Convert, the snapshot and the commands keep their bytes, so the state machine and the
// codec must still read what they wrote. The one exception is a session.Command in its own JSON
// form: it gets the flag that session.Command.Format2 sets, so that it is executed by the old rules
// of deduplication. A program that encodes session commands in another way sets it in Convert.
type Format2 struct {
	// Node, Cluster and Run are the identity that the directory was created with. Node and Cluster
	// must match Options.Identity after the conversion; Run is dropped.
	Node, Cluster, Run string
	// Snapshot and Entries are the log. Convert may replace Snapshot.State and each Command.
	Snapshot raft.Snapshot
	Entries  []raft.Entry
}

// convert converts contents of format 2 to the current format.
func (o Options) convert(c *contents) error {
	snapshot, err := inMemory(c.saved.Snapshot)
	if err != nil {
		return err
	}
	old := Format2{c.identity.Node, c.identity.Cluster, c.runName, snapshot, c.saved.Entries}
	for i := range old.Entries {
		e := &old.Entries[i]
		e.Command = legacy.MarkJSON(e.Command)
		if e.Request.Node != "" {
			e.Request.Seq = oldProposal
		}
	}
	if o.Convert != nil {
		if err := o.Convert(&old); err != nil {
			return fmt.Errorf("wal: %s stays in format %d: %w", o.FS.Path(""), format2, err)
		}
	}
	c.saved.Snapshot, c.saved.Entries = old.Snapshot, old.Entries
	// Format 2 does not store the initial voters, so they come from the caller. A snapshot from
	// before the first membership change contains them, and takes precedence.
	c.identity = Identity{old.Node, old.Cluster, o.Identity.Voters}
	if old.Snapshot.Index > 0 && old.Snapshot.Config.Index == 0 {
		c.identity.Voters = old.Snapshot.Config.Voters
	}
	return nil
}

// parseHeader2 reads a header of format 2, which covers its offset by the checksum only.
func parseHeader2(h []byte, generation uint64, offset int64) (header, error) {
	var salt [16]byte
	binary.LittleEndian.PutUint64(salt[:], generation)
	binary.LittleEndian.PutUint64(salt[8:], uint64(offset))
	sum := crc32.Update(crc32.Checksum(h[:20], castagnoli), castagnoli, salt[:])
	if binary.LittleEndian.Uint32(h[20:]) != sum {
		return header{}, errors.New("the checksum of a header is wrong")
	}
	return header{
		length: int64(binary.LittleEndian.Uint32(h[4:])),
		synced: int64(binary.LittleEndian.Uint64(h[8:])),
		sum:    binary.LittleEndian.Uint32(h[16:]),
	}, nil
}

// lockFormat2 takes the lock that release 1 uses, if the directory has its lock file. A node
// of that release holds no other lock, and its log must not be migrated while it runs.
func (d *dir) lockFormat2(kind flock.Kind) (locks, error) {
	f, err := os.Open(d.Path(lockFile2))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	if err := lock(f, kind); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return locks{f}, nil
}
