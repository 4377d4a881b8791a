package wal

import "maelraft/raft"

const (
	// defaultSlack is how many obsolete bytes a file may have before a rewrite is worthwhile.
	defaultSlack = 1 << 20
	// deadShare is the allowed ratio of dead to live bytes in a file. Dead bytes are superseded
	// records and the framing around entries, which for short commands exceeds the commands. A file
	// is rewritten only after deadShare times its live size has been written, so rewriting adds a
	// constant fraction to the cost of writing, however long the log is.
	deadShare = 4
)

// resetIndex resets the in-memory index to the snapshot and the entries of a file.
func (s *Storage) resetIndex(snapshot raft.Snapshot, state pieces, entries []raft.Entry) {
	s.snapshot = raft.Snapshot{Index: snapshot.Index, Term: snapshot.Term, Config: snapshot.Config}
	s.pieces, s.entries, s.live = state, nil, state.size()
	s.replace(0, entries)
}

// replace keeps the first keep entries, and appends new ones.
func (s *Storage) replace(keep int, entries []raft.Entry) {
	s.live += bytesOf(entries) - bytesOf(s.entries[keep:])
	s.entries = append(s.entries[:keep], entries...)
}

// bytesOf estimates the space that entries take in a file.
func bytesOf(entries []raft.Entry) (sum int64) {
	const numbers = 4 // a term, a sequence number and two lengths take at least a byte each
	for i := range entries {
		e := &entries[i]
		sum += int64(numbers + len(e.Request.Node) + len(e.Command))
		if e.Config != nil {
			sum += int64(len(appendConfiguration(nil, e.Config)))
		}
	}
	return sum
}

// rewrite writes an update as part of a new generation if most of the current file is obsolete, and
// reports whether it has done so.
func (s *Storage) rewrite(c raft.Update) (done bool, err error) {
	if s.size-s.live <= max(s.Slack, deadShare*s.live) || s.size < s.noRewriteBefore {
		return false, nil
	}
	if s.stage.hasSpool() {
		return false, nil // the spool would have to be copied, and is about to replace the file
	}
	err = s.renew(c)
	if isHarmless(err) { // the update alone may still be written
		s.noRewriteBefore = s.size + s.Slack
		return false, nil
	}
	return err == nil, err
}

// renew writes an update without a snapshot into a new generation, which keeps the current
// snapshot.
func (s *Storage) renew(c raft.Update) error {
	snapshot := s.snapshot
	snapshot.Stored = &stateReader{
		file: s.file, path: s.path(), layout: layout{formatVersion, s.generation}, pieces: s.pieces,
	}
	c.Snapshot = &snapshot
	return s.compact(c)
}
