package wal

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"slices"

	"maelraft/raft"
	"maelraft/raft/core"
)

// Identity names the node that a directory belongs to.
type Identity struct {
	// Node and Cluster are the names of the node and of its cluster.
	Node, Cluster string
	// Voters are the cluster's initial voters, if the node knew them when it created the directory.
	// After Open, Storage.Identity has the stored list, whatever the caller passed. A directory
	// without voters records those of the first Update that has Members.
	Voters []raft.NodeID
}

// kind is the first byte of a record's body.
type kind byte

const (
	// kindStart is the first record of a file, and holds its Identity.
	kindStart kind = 1
	// kindSnapshot holds the snapshot, or its next piece.
	kindSnapshot kind = 2
	// kindBatch holds the state and consecutive entries.
	kindBatch kind = 3
	// kindComplete ends the head: the part that was synced before the file got its final name.
	kindComplete kind = 4
	// kindSeal states how much of the file is durable. It is the only kind that is overwritten.
	kindSeal kind = 5
)

// state holds the fields that every batch record repeats.
type state struct {
	raft.HardState
	run       uint64
	leaseFree bool
	commit    raft.Index
}

// with returns the state after an update.
func (s state) with(u raft.Update) state {
	if u.HardState != nil {
		s.HardState = *u.HardState
	}
	if u.Lives > 0 {
		s.run = u.Lives
	}
	if u.LeaseFree != nil {
		s.leaseFree = *u.LeaseFree
	}
	s.commit = max(s.commit, u.Commit)
	return s
}

// update returns the update that leads to this state.
func (s state) update() raft.Update {
	return raft.Update{
		HardState: &s.HardState, Lives: s.run, LeaseFree: &s.leaseFree, Commit: s.commit,
	}
}

// join returns the state that is safe if either of two states may have been acted on. It keeps the
// commit index of s, because that of t may cover entries that are lost.
func (s state) join(t state) state {
	mayAddVote := t.Term == s.Term && s.VotedFor == ""
	if t.Term > s.Term || mayAddVote {
		s.HardState = t.HardState
	}
	s.run = max(s.run, t.run)
	s.leaseFree = s.leaseFree && t.leaseFree
	return s
}

func (c *composer) start(id Identity) {
	at := c.begin()
	c.buffer = append(c.buffer, byte(kindStart))
	c.buffer = binary.AppendUvarint(c.buffer, c.generation)
	c.buffer = appendText(appendText(c.buffer, id.Node), id.Cluster)
	c.buffer = appendNodes(c.buffer, id.Voters)
	c.end(at)
}

// snapshot adds a record with a piece of a snapshot's state.
func (c *composer) snapshot(s raft.Snapshot, piece []byte) {
	at := c.begin()
	c.buffer = append(c.buffer, byte(kindSnapshot))
	c.buffer = binary.AppendUvarint(c.buffer, uint64(s.Index))
	c.buffer = binary.AppendUvarint(c.buffer, uint64(s.Term))
	c.buffer = binary.AppendUvarint(c.buffer, uint64(s.Config.Index))
	c.buffer = appendConfiguration(c.buffer, &s.Config)
	c.buffer = append(c.buffer, piece...)
	c.end(at)
}

// batch adds a record with as many of the entries as fit, and returns the others.
func (c *composer) batch(s state, entries []raft.Entry) (rest []raft.Entry, err error) {
	at := c.beginBatch(s)
	var first raft.Index
	if len(entries) > 0 {
		first = entries[0].Index
	}
	c.buffer = binary.AppendUvarint(c.buffer, uint64(first))
	for rest = entries; len(rest) > 0 && len(c.buffer)-at < chunk; rest = rest[1:] {
		if c.buffer, err = appendEntry(c.buffer, rest[0]); err != nil {
			return nil, err
		}
	}
	c.end(at)
	return rest, nil
}

// beginBatch is begin for a batch record, and adds the state.
func (c *composer) beginBatch(s state) int {
	at := c.begin()
	c.buffer = append(c.buffer, byte(kindBatch))
	c.buffer = binary.AppendUvarint(c.buffer, uint64(s.Term))
	c.buffer = appendText(c.buffer, string(s.VotedFor))
	c.buffer = binary.AppendUvarint(c.buffer, s.run)
	c.buffer = appendFlag(c.buffer, s.leaseFree)
	c.buffer = binary.AppendUvarint(c.buffer, uint64(s.commit))
	return at
}

// complete adds the record that ends the head of a file.
func (c *composer) complete() {
	at := c.begin()
	c.buffer = append(c.buffer, byte(kindComplete))
	c.end(at)
}

// appendEntry encodes an entry without its index, which is implied by its position. A configuration
// takes the place of the command, followed by the request that it answers. Its zero request ID
// distinguishes it from a command, and its nonzero length from a no-op.
func appendEntry(to []byte, e raft.Entry) ([]byte, error) {
	request, text := e.Request, e.Command
	if e.Config != nil {
		request, text = core.RequestID{}, appendConfiguration(nil, e.Config)
		if e.Request.Node != "" {
			text = append(appendRequest(text, e.Request), e.Command...)
		}
	}
	to = appendRequest(binary.AppendUvarint(to, uint64(e.Term)), request)
	if len(text) > maxBody-2*chunk { // other entries may precede it in its record
		return to, errors.New("wal: a command is too large")
	}
	return append(binary.AppendUvarint(to, uint64(len(text))), text...), nil
}

func appendRequest(to []byte, id core.RequestID) []byte {
	return binary.AppendUvarint(appendText(to, string(id.Node)), id.Seq)
}

// addressesFollow precedes the addresses of a configuration. It is no valid list of voters, so a
// configuration without addresses has the same bytes in every format.
var addressesFollow = []raft.NodeID{""}

// appendConfiguration encodes a configuration without its index.
func appendConfiguration(to []byte, g *raft.Configuration) []byte {
	if len(g.Addresses) > 0 || slices.Equal(g.Voters, addressesFollow) {
		to = binary.AppendUvarint(appendNodes(to, addressesFollow), uint64(len(g.Addresses)))
		for _, id := range slices.Sorted(maps.Keys(g.Addresses)) {
			to = appendText(appendText(to, string(id)), g.Addresses[id])
		}
	}
	for _, list := range [][]raft.NodeID{g.Voters, g.Outgoing, g.Learners, g.Witnesses} {
		to = appendNodes(to, list)
	}
	return to
}

func appendNodes(to []byte, ids []raft.NodeID) []byte {
	to = binary.AppendUvarint(to, uint64(len(ids)))
	for _, id := range ids {
		to = appendText(to, string(id))
	}
	return to
}

func appendFlag(to []byte, set bool) []byte {
	if set {
		return append(to, 1)
	}
	return append(to, 0)
}

func appendText(to []byte, s string) []byte {
	return append(binary.AppendUvarint(to, uint64(len(s))), s...)
}

// parser decodes the body of a record. It sets bad if the body is too short.
type parser struct {
	rest []byte
	bad  bool
}

func newParser(body []byte) *parser { return &parser{rest: body} }

func (p *parser) uvarint() uint64 {
	v, n := binary.Uvarint(p.rest)
	if n <= 0 {
		p.bad, p.rest = true, nil
		return 0
	}
	p.rest = p.rest[n:]
	return v
}

// bytes returns the next length-prefixed byte string.
func (p *parser) bytes() []byte {
	n := p.uvarint()
	if n > uint64(len(p.rest)) {
		p.bad, p.rest = true, nil
		return nil
	}
	b := p.rest[:n]
	p.rest = p.rest[n:]
	return b
}

func (p *parser) text() string { return string(p.bytes()) }

func (p *parser) kind() kind {
	if len(p.rest) == 0 {
		p.bad = true
		return 0
	}
	k := kind(p.rest[0])
	p.rest = p.rest[1:]
	return k
}

// state returns the state at the start of a batch. The zero value is safe for the fields that an
// earlier format lacks.
func (p *parser) state(version byte) state {
	var s state
	s.Term, s.VotedFor, s.run = raft.Term(p.uvarint()), raft.NodeID(p.text()), p.uvarint()
	if version >= format8 {
		s.leaseFree = p.uvarint() == 1
	}
	if version > format8 {
		s.commit = raft.Index(p.uvarint())
	}
	return s
}

// configuration decodes a configuration and gives it an index.
func (p *parser) configuration(index raft.Index) raft.Configuration {
	g := raft.Configuration{Index: index, Voters: p.nodes()}
	if slices.Equal(g.Voters, addressesFollow) {
		g.Addresses, g.Voters = p.addresses(), p.nodes()
	}
	g.Outgoing, g.Learners, g.Witnesses = p.nodes(), p.nodes(), p.nodes()
	return g
}

// addresses decodes the addresses of a configuration.
func (p *parser) addresses() map[raft.NodeID]string {
	addresses := map[raft.NodeID]string{}
	for n := p.uvarint(); n > 0 && !p.bad; n-- {
		id := raft.NodeID(p.text())
		addresses[id] = p.text()
	}
	return addresses
}

// nodes decodes a list of node IDs. It returns nil for an empty list.
func (p *parser) nodes() []raft.NodeID {
	var ids []raft.NodeID
	for n := p.uvarint(); n > 0 && !p.bad; n-- {
		ids = append(ids, raft.NodeID(p.text()))
	}
	return ids
}

// parseEntry reads an entry and gives it an index.
func parseEntry(p *parser, index raft.Index) (raft.Entry, error) {
	e := raft.Entry{Index: index, Term: raft.Term(p.uvarint())}
	e.Request = p.request()
	text := p.bytes()
	if p.bad {
		return e, errors.New("an entry is truncated")
	}
	if e.Request.Node != "" {
		e.Command = bytes.Clone(text)
	} else if len(text) > 0 {
		p := newParser(text)
		g := p.configuration(index)
		e.Config = &g
		if len(p.rest) > 0 {
			e.Request = p.request()
			e.Command = bytes.Clone(p.rest)
		}
		if p.bad {
			return e, fmt.Errorf("entry %d has a malformed configuration", index)
		}
	}
	return e, nil
}

func (p *parser) request() core.RequestID {
	return core.RequestID{Node: raft.NodeID(p.text()), Seq: p.uvarint()}
}
