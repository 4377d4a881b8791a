package wal

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"time"

	"maelraft/raft"
)

const (
	// readBuffer is how many bytes a replay reads at a time.
	readBuffer = 1 << 20
	// progressEvery is the interval between progress lines while a long log is read.
	progressEvery = 2 * time.Second
)

// contents is the result of replaying a file.
type contents struct {
	layout
	identity Identity
	runName  string // only in format 2
	saved    raft.Saved
	pieces   pieces // of the snapshot's state
	records  int
	hasBatch bool // which follows the whole snapshot
	complete bool // the head has been read completely
	// end is the end of the intact records, and size the length of the file. torn says why the
	// bytes in between are not a record; it is empty if they are preallocated zeros.
	end, size int64
	torn      string
	// head is the end of the file's head. proven is the length known to be durable: the head, and
	// whatever a seal or a later record declares durable.
	head, proven int64
	// sealed is the length that the seals declare durable. It is zero in earlier formats.
	sealed     int64
	seals      seals
	hasBadSeal bool
	// rescued is the state, joined with that of the intact records after a torn write.
	rescued state
}

func (c *contents) state() state {
	return state{c.saved.HardState, c.saved.Lives, c.saved.LeaseFree, c.saved.Commit}
}

func (c *contents) setState(s state) {
	c.saved.HardState, c.saved.Lives, c.saved.LeaseFree = s.HardState, s.run, s.leaseFree
	c.saved.Commit = s.commit
}

// replay reads a file. If the file is corrupt, it returns a *DamageError and the contents up to the
// corruption.
func replay(f View, path string, generation uint64, log *slog.Logger) (*contents, error) {
	c := &contents{}
	defer c.locateState(f, path)
	if err := c.readStart(f, path, generation); err != nil {
		return c, err
	}
	if c.version > format8 {
		if err := c.readSeals(f, path); err != nil {
			return c, err
		}
	}
	if err := c.readRest(f, path, log); err != nil {
		return c, err
	}
	return c, c.checkSealed(path)
}

// readStart replays the first record, which holds the identity.
func (c *contents) readStart(f View, path string, generation uint64) (err error) {
	if c.size, err = f.Size(); err != nil {
		return withPath(path, err)
	}
	if c.layout, err = layoutOf(f, generation); err != nil {
		return withPath(path, err)
	}
	h, body, err := readRecord(f, c.size, c.layout, 0, nil)
	if err != nil {
		return c.classifyTail(f, path, err)
	}
	return c.accept(h, body, path)
}

// readRest replays the records after the seals.
func (c *contents) readRest(f View, path string, log *slog.Logger) (err error) {
	// Beside a running node, the seals may cover more than the length from before they were read.
	if c.size, err = f.Size(); err != nil {
		return withPath(path, err)
	}
	var body []byte
	source := &readAhead{file: f, size: c.size}
	for last := time.Now(); ; {
		var h header
		if h, body, err = readRecord(source, c.size, c.layout, c.end, body); err != nil {
			c.rescued = c.state()
			return c.classifyTail(f, path, err)
		}
		if err := c.accept(h, body, path); err != nil {
			return err
		}
		if now := time.Now(); now.Sub(last) > progressEvery {
			last = now
			log.Warn("reading the log", "file", path, "bytes", c.end, "of", c.size, "last", c.last())
		}
	}
}

// accept replays the record that follows those read so far.
func (c *contents) accept(h header, body []byte, path string) error {
	inHead := !c.complete
	if err := c.replayRecord(body); err != nil {
		return &DamageError{path, c.end, "the checksums are correct, but " + err.Error()}
	}
	c.proven = max(c.proven, min(h.synced, c.end))
	c.end += c.headerSize() + h.length
	c.records++
	if inHead {
		c.head, c.proven = c.end, c.end
	}
	if c.end <= c.sealed {
		c.proven = c.end
	}
	return nil
}

// classifyTail decides why no valid record follows the last one: the end of the file, a torn write
// (it sets c.torn), or corruption (it returns a *DamageError).
func (c *contents) classifyTail(f View, path string, why error) error {
	switch {
	case errors.As(why, &readFailure{}):
		return fmt.Errorf("wal: %s at byte %d: %w", path, c.end, why)
	case errors.Is(why, errVersion):
		return fmt.Errorf("wal: %s at byte %d: %w", path, c.end, why)
	case !c.complete:
		if errors.Is(why, io.EOF) {
			why = errors.New("the file ends too early")
		}
		return &DamageError{path, c.end, why.Error()}
	case errors.Is(why, io.EOF):
		return nil
	}
	if isPadding, err := onlyZeros(f, c.end, c.size); err != nil {
		return withPath(path, err)
	} else if isPadding {
		return nil
	}
	c.torn = why.Error()
	if err := c.searchAfterTear(f, path); err != nil {
		return err
	}
	if mayBeTorn, err := c.mayBeTorn(f); err != nil {
		return withPath(path, err)
	} else if !mayBeTorn {
		return &DamageError{path, c.end, c.torn + ", and a torn write would have left zeros"}
	}
	return nil
}

// searchAfterTear rescues the state from the intact records after a bad one. It returns a
// *DamageError if one of them declares the bad one durable, or has been moved.
func (c *contents) searchAfterTear(f View, path string) error {
	proof := int64(-1)
	err := search(f, c.size, c.layout, c.end+1, func(offset int64, h header, body []byte) bool {
		if h.synced > c.end {
			proof = offset
			return false
		}
		if p := newParser(body); p.kind() == kindBatch {
			s := p.state(c.version)
			if !p.bad {
				c.rescued = c.rescued.join(s)
			}
		}
		return true
	})
	if errors.As(err, &movedError{}) {
		return &DamageError{path, c.end, fmt.Sprintf("%s, and %s", c.torn, err)}
	}
	if err != nil {
		return withPath(path, err)
	}
	if proof >= 0 {
		return &DamageError{path, c.end, fmt.Sprintf("%s, and the record at byte %d says that it was durable", c.torn, proof)}
	}
	return nil
}

// onlyZeros reports whether a range of a file can be preallocated zeros.
func onlyZeros(f io.ReaderAt, from, to int64) (bool, error) {
	if to-from > maxPadding {
		return false, nil
	}
	rest := make([]byte, to-from)
	if _, err := f.ReadAt(rest, from); err != nil {
		return false, err
	}
	return len(bytes.TrimLeft(rest, "\x00")) == 0, nil
}

// last returns the index of the last entry, or of the snapshot if there is none.
func (c *contents) last() raft.Index {
	return c.saved.Snapshot.Index + raft.Index(len(c.saved.Entries))
}

func (c *contents) replayRecord(body []byte) error {
	p := newParser(body)
	k := p.kind()
	isMisplacedStart := (k == kindStart) != (c.records == 0)
	isLateForHead := c.complete && k != kindBatch // only batches follow the head
	if isMisplacedStart || isLateForHead {
		return fmt.Errorf("a record of kind %d is out of order", k)
	}
	switch k {
	case kindStart:
		p.uvarint() // the generation, which the header's checksum has already verified
		c.identity = Identity{Node: p.text(), Cluster: p.text()}
		if c.version == format2 {
			c.runName = p.text()
		} else {
			c.identity.Voters = p.nodes()
		}
	case kindSnapshot:
		s := &c.saved.Snapshot
		s.Index, s.Term = raft.Index(p.uvarint()), raft.Term(p.uvarint())
		s.Config = p.configuration(raft.Index(p.uvarint()))
		c.pieces = c.pieces.with(c.end, len(p.rest))
	case kindComplete:
		c.complete = true
	case kindBatch:
		return c.replayBatch(p)
	default:
		return fmt.Errorf("a record of kind %d is unknown", k)
	}
	if p.bad {
		return errors.New("its body is truncated")
	}
	return nil
}

// locateState makes the snapshot's state readable, for as long as the file is open.
func (c *contents) locateState(f View, path string) {
	if c.pieces.size() > 0 {
		c.saved.Snapshot.Stored = &stateReader{
			file: f, path: path, layout: c.layout, pieces: c.pieces,
		}
	}
}

// replayBatch replays a batch record. Its entries replace the log from the first one's index on.
func (c *contents) replayBatch(p *parser) error {
	s := p.state(c.version)
	first := raft.Index(p.uvarint())
	if p.bad {
		return errors.New("its body is truncated")
	}
	c.setState(s)
	c.hasBatch = true
	if len(p.rest) == 0 {
		return nil
	}
	if first <= c.saved.Snapshot.Index || first > c.last()+1 {
		return fmt.Errorf("entry %d does not follow entry %d", first, c.last())
	}
	keep := first - c.saved.Snapshot.Index - 1
	c.saved.Entries = c.saved.Entries[:keep]
	for index := first; len(p.rest) > 0; index++ {
		e, err := parseEntry(p, index)
		if err != nil {
			return err
		}
		c.saved.Entries = append(c.saved.Entries, e)
	}
	return nil
}

// readAhead buffers the sequential reads of a file.
type readAhead struct {
	file   io.ReaderAt
	size   int64
	from   int64 // where the buffer begins in the file
	buffer []byte
}

// ReadAt implements io.ReaderAt.
func (a *readAhead) ReadAt(b []byte, offset int64) (int, error) {
	if len(b) >= readBuffer {
		return a.file.ReadAt(b, offset)
	}
	if offset < a.from || offset+int64(len(b)) > a.from+int64(len(a.buffer)) {
		a.from = offset
		length := int(min(readBuffer, a.size-offset))
		a.buffer = slices.Grow(a.buffer[:0], length)[:length]
		if n, err := a.file.ReadAt(a.buffer, offset); n < len(a.buffer) {
			a.buffer = nil
			return 0, err
		}
	}
	return copy(b, a.buffer[offset-a.from:]), nil
}
