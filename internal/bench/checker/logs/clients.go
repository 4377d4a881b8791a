package logs

import (
	"maps"
	"slices"

	"maelraft/internal/bench/history"
)

// client is the state of one process.
type client struct {
	sent    map[string]*value      // by key, its last message with a known offset
	next    map[string]int64       // by assigned key, the offset at which its next poll starts
	movedBy map[string]*history.Op // by key, the last poll that has advanced next
	// mayBeAhead has the keys whose next poll may start at a higher offset than next says.
	mayBeAhead map[string]bool
}

// clients holds the state of each process.
type clients map[int]*client

func (all clients) of(process int) *client {
	c := all[process]
	if c == nil {
		c = &client{
			sent: map[string]*value{}, next: map[string]int64{}, movedBy: map[string]*history.Op{},
			mayBeAhead: map[string]bool{},
		}
		all[process] = c
	}
	return c
}

// unknownOffset stands for an offset that the history does not reveal.
const unknownOffset = -1

// checkClients requires that every client observes the logs in order.
func (r *reading) checkClients(steps []Step) {
	all := clients{}
	for _, s := range steps {
		c := all.of(s.Process)
		switch did := s.Did.(type) {
		case Assign:
			c.assign(did)
		case Send:
			r.checkSend(c, s.Op, did)
		case Poll:
			r.checkPoll(c, s.Op, did)
		}
	}
}

func (c *client) assign(a Assign) {
	next := map[string]int64{}
	for _, key := range a.Keys {
		next[key] = 0
		if !a.Rewind {
			next[key] = c.next[key] // or 0, if the key is new
		}
	}
	maps.DeleteFunc(c.mayBeAhead,
		func(key string, _ bool) bool { return a.Rewind || !slices.Contains(a.Keys, key) })
	c.next = next
}

// advance moves the client's position past the messages. The client polls the key from now on, even
// if the list was empty.
func (c *client) advance(part Part) {
	next := c.next[part.Key]
	for _, m := range part.Messages {
		next = max(next, m.Offset+1)
		delete(c.mayBeAhead, part.Key)
	}
	c.next[part.Key] = next
}

// checkSend requires that the offsets of a client's sends to one key increase.
func (r *reading) checkSend(c *client, op *history.Op, s Send) {
	l := r.of(s.Key)
	v := l.value(s.Value)
	if op.Outcome == history.Fail || len(v.offsets) == 0 {
		return
	}
	offset := v.offsets[0]
	if last := c.sent[s.Key]; last != nil && offset <= last.offsets[0] {
		p := against(op, l.witness(last, last.offsets[0]), l.witness(v, offset))
		p.blamed = pair(last.sent, op)
		r.report(NonmonotonicSend, l, offset, p,
			"%s appended %s at offset %d of key %s, "+
				"after an earlier message of the same client at %d",
			who(op), s.Value, offset, s.Key, last.offsets[0])
	}
	c.sent[s.Key] = v
}

// checkPoll requires that a poll continues at the client's position and skips no message.
func (r *reading) checkPoll(c *client, op *history.Op, p Poll) {
	if p.mayHideMessages(op) { // the client then continues after them
		for key := range c.next {
			c.mayBeAhead[key] = true
		}
	}
	for _, part := range p.Parts {
		next, followed := c.next[part.Key]
		if !followed && len(part.Messages) > 0 {
			next = part.Messages[0].Offset
			r.report(UnaskedKey, r.of(part.Key), next, against(op),
				"%s returned messages of key %s, for which the client had not asked", who(op), part.Key)
		}
		if c.mayBeAhead[part.Key] && len(part.Messages) > 0 {
			next = max(next, part.Messages[0].Offset)
		}
		if c.next[part.Key] == 0 {
			delete(c.movedBy, part.Key) // the client has started over
		}
		r.checkPart(op, part, next, c.movedBy[part.Key])
		before := c.next[part.Key]
		c.advance(part)
		if c.next[part.Key] > before {
			c.movedBy[part.Key] = op
		}
	}
}

// checkPart checks the polled messages of one key. They must start with the first message at or
// after the offset next, and continue without gaps. previous is the poll that led there, or nil.
func (r *reading) checkPart(op *history.Op, part Part, next int64, previous *history.Op) {
	l := r.of(part.Key)
	skip, back := PollSkip, NonmonotonicPoll
	for _, m := range part.Messages {
		i, _ := slices.BinarySearch(l.offsets, next)
		switch {
		case m.Offset < next:
			r.report(back, l, m.Offset, against(op, previous, l.values[m.Value].sent),
				"%s returned offset %d of key %s instead of %d or higher", who(op), m.Offset, l.key, next)
		case l.offsets[i] < m.Offset:
			skipped := l.at[l.offsets[i]][0]
			p := against(op, previous, skipped.sent, l.values[m.Value].sent)
			p.blamed = blameMissing(skipped, l.witness(skipped, l.offsets[i]), op)
			r.report(skip, l, l.offsets[i], p,
				"%s skipped offset %d of key %s and returned %d", who(op), l.offsets[i], l.key, m.Offset)
		}
		next = m.Offset + 1
		skip, back = IntPollSkip, IntNonmonotonicPoll
	}
}
