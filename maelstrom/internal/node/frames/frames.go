// Package frames is the binary form of the Raft messages that carry commands and reads. Unlike the
// JSON of raft/wire, it gives the length of each command, so that no node scans one on its way.
//
// A frame is a byte for the type, and then the fields in a fixed order. It contains no newline, so
// a link carries it as a line. A change of the format needs a new version of mesh's framesLine.
package frames

import (
	"bytes"
	"errors"

	"maelraft/raft"
	"maelraft/raft/core"
)

// The first byte of a frame.
const (
	appendRequest = 'A' + iota
	appendReply
	proposeRequest
	readRequest
	readReply
)

var errMalformed = errors.New("the frame is malformed")

// Append appends the frame of a message, and returns its type as raft/wire names it. The type is ""
// if the message has no frame, and must be sent as JSON.
func Append(to []byte, m raft.Message) (frame []byte, typ string) {
	if m.Retiring || m.LostQuorum {
		return to, "" // frames have no such fields
	}
	c := coder{bytes: to}
	switch body := m.Body.(type) {
	case core.AppendRequest:
		c.bytes, typ = append(to, appendRequest), "append_entries"
		c.appendRequest(&body)
	case core.AppendReply:
		c.bytes, typ = append(to, appendReply), "append_entries_ok"
		c.appendReply(&body)
	case raft.ProposeRequest:
		c.bytes, typ = append(to, proposeRequest), "propose"
		c.proposeRequest(&body)
	case raft.ReadRequest:
		c.bytes, typ = append(to, readRequest), "read_index"
		integer(&c, &body.Round)
	case raft.ReadReply:
		c.bytes, typ = append(to, readReply), "read_index_ok"
		c.readReply(&body)
	default:
		return to, ""
	}
	c.header(&m)
	if c.failed || bytes.IndexByte(c.bytes[len(to):], '\n') >= 0 {
		return to, ""
	}
	return c.bytes, typ
}

// Parse is the inverse of Append; the caller sets From and To. The message shares no memory with
// the frame.
func Parse(frame []byte) (m raft.Message, err error) {
	if len(frame) == 0 {
		return m, errMalformed
	}
	c := coder{decoding: true, bytes: frame[1:]}
	switch frame[0] {
	case appendRequest:
		var body core.AppendRequest
		c.appendRequest(&body)
		m.Body = body
	case appendReply:
		var body core.AppendReply
		c.appendReply(&body)
		m.Body = body
	case proposeRequest:
		var body raft.ProposeRequest
		c.proposeRequest(&body)
		m.Body = body
	case readRequest:
		var body raft.ReadRequest
		integer(&c, &body.Round)
		m.Body = body
	case readReply:
		var body raft.ReadReply
		c.readReply(&body)
		m.Body = body
	default:
		return m, errMalformed
	}
	c.header(&m)
	if c.failed || len(c.bytes) > 0 {
		return raft.Message{}, errMalformed
	}
	return m, nil
}

// header codes the fields that all messages have.
func (c *coder) header(m *raft.Message) {
	integer(c, &m.Term)
	integer(c, &m.Stamp.SentAt)
	integer(c, &m.Stamp.Echo)
	integer(c, &m.Stamp.RoundTrip.Mean)
	integer(c, &m.Stamp.RoundTrip.Deviation)
	integer(c, &m.Promise.SentAt)
	integer(c, &m.Promise.For)
	integer(c, &m.Told)
	c.boolean(&m.EarlyCommit)
	c.boolean(&m.Wanted)
	c.boolean(&m.Quiet)
}

func (c *coder) appendRequest(m *core.AppendRequest) {
	integer(c, &m.PrevIndex)
	integer(c, &m.PrevTerm)
	integer(c, &m.Commit)
	length(c, &m.Entries, maxElements)
	for i := range m.Entries {
		e := &m.Entries[i]
		c.failed = c.failed || e.Config != nil
		integer(c, &e.Index)
		integer(c, &e.Term)
		c.node(&e.Request.Node)
		integer(c, &e.Request.Seq)
		c.command(&e.Command)
	}
}

func (c *coder) appendReply(m *core.AppendReply) {
	c.boolean(&m.Success)
	integer(c, &m.PrevIndex)
	integer(c, &m.Match)
	integer(c, &m.MatchTerm)
}

func (c *coder) proposeRequest(m *raft.ProposeRequest) {
	integer(c, &m.After)
	integer(c, &m.Config)
	length(c, &m.Commands, maxElements)
	for i := range m.Commands {
		p := &m.Commands[i]
		c.failed = c.failed || p.Change != nil
		integer(c, &p.Seq)
		c.command(&p.Command)
	}
}

func (c *coder) readReply(m *raft.ReadReply) {
	integer(c, &m.Round)
	integer(c, &m.Index)
	integer(c, &m.Commit)
}
