package raftmsg

const (
	// maxRemembered is how many requests of each link a Reader remembers at least.
	maxRemembered = 4096
	// maxTypes is how many types a Reader learns.
	maxTypes = 256
)

// Reader reads the messages between the nodes of one run, and recognizes replies by what they
// answer. Its zero value is ready. It is not safe for concurrent use.
type Reader struct {
	// Names must be set before the first message.
	Names Names

	links   map[[2]string]*link
	types   map[string]Kind // the kind that each type last had
	numbers numbering
	// unasked has the types that have a result although they answer nothing.
	unasked map[string]bool
}

// link holds the requests from one node to another.
type link struct {
	recent, older map[int64]Kind // by msg_id
	open          [StaleTerm]struct{ term, count int64 }
}

// Read reads the next message from src to dest, and reports whether it is a Raft message. A request
// must be read before its reply. The result shares no memory with body.
func (r *Reader) Read(src, dest string, body []byte) (Message, bool) {
	var p parsed
	r.numbers = r.parse(&p, src, dest, body)
	m, ok := p.as(r.kindOf(&p))
	if !m.Native {
		r.remember(&p.head, m.Kind)
		if r.isUnasked(&p) && len(r.unasked) < maxTypes {
			r.unasked[p.head.Type] = true
		}
	}
	return m, ok
}

// IsUnrelated reports whether a message is known to be none of Figure 2's, by the Names or because
// etcd's library has its type for something else.
func (r *Reader) IsUnrelated(body []byte) bool {
	var p parsed
	r.parse(&p, "", "", body)
	return p.role.isUnrelated
}

// parse parses a message, and returns what is then known of the run's numbering.
func (r *Reader) parse(p *parsed, src, dest string, body []byte) numbering {
	p.given = r.Names
	p.parse(src, dest, body)
	numbers := r.numbers.after(p)
	p.findRole(numbers)
	return numbers
}

// isUnasked reports whether a message with the type of a request has a result only because its
// encoder writes every field. That shows when it says no to a node that has never asked anything.
func (r *Reader) isUnasked(p *parsed) bool {
	if r.unasked[p.head.Type] {
		return true
	}
	yes, hasResult := p.result(fieldSuccess)
	return hasResult && !yes && p.head.InReplyTo.N == 0 && p.named().isRequest() &&
		r.links[[2]string{p.head.To, p.head.From}] == nil
}

// remember records a message of kind k, which is 0 if it is not a Raft message.
func (r *Reader) remember(m *Message, k Kind) {
	if r.links == nil {
		r.links, r.types, r.unasked = map[[2]string]*link{}, map[string]Kind{}, map[string]bool{}
	}
	if k != 0 && len(r.types) < maxTypes {
		r.types[m.Type] = k
	}
	ends := [2]string{m.From, m.To}
	switch l, back := r.links[ends], r.links[[2]string{m.To, m.From}]; {
	case k.isRequest():
		if l == nil {
			l = &link{recent: map[int64]Kind{}}
			r.links[ends] = l
		}
		l.add(m, k)
	case k != 0 && back != nil:
		back.open[k-1].count = max(back.open[k-1].count-1, 0)
	case k == 0 && l != nil && m.MsgID.Known: // a node that has restarted uses its ids again
		delete(l.recent, m.MsgID.N)
		delete(l.older, m.MsgID.N)
	}
}

func (l *link) add(m *Message, k Kind) {
	if open := &l.open[k]; m.Term > open.term {
		open.term, open.count = m.Term, 1
	} else {
		open.count++
	}
	if !m.MsgID.Known {
		return
	}
	if len(l.recent) == maxRemembered {
		l.older, l.recent = l.recent, map[int64]Kind{}
	}
	l.recent[m.MsgID.N] = k
}

// asked returns the kind of the request that in_reply_to names, or 0. l may be nil.
func (l *link) asked(inReplyTo Number) Kind {
	if l == nil || !inReplyTo.Known {
		return 0
	}
	if k, ok := l.recent[inReplyTo.N]; ok {
		return k
	}
	return l.older[inReplyTo.N]
}

// kindOf returns the kind of a message, whether or not it has a term, or 0.
func (r *Reader) kindOf(p *parsed) Kind {
	k, back := p.kindByItself(), r.links[[2]string{p.head.To, p.head.From}]
	asked := back.asked(p.head.InReplyTo)
	switch {
	case k == VoteReply && asked == PreVote:
		return PreVoteReply
	case k != 0 && !k.isRequest() && p.role.kind == 0 && r.isUnasked(p):
		return k - 1
	case k != 0 || p.role.isUnrelated:
		return k
	}
	return r.replyKind(p, back)
}

// replyKind returns the kind of a reply that does not show it by itself, or 0. back may be nil.
func (r *Reader) replyKind(p *parsed, back *link) Kind {
	switch asked := back.asked(p.head.InReplyTo); {
	case len(p.names) > 0 && p.names[0] == "error":
		return 0
	case asked != 0:
		return asked.reply()
	case p.head.InReplyTo.N != 0 || p.has(fieldKey): // it belongs to something else
		return 0
	case back != nil:
		return r.replyWithoutID(p, back)
	}
	return 0
}

// replyWithoutID returns the kind of a reply that has no in_reply_to, or 0.
func (r *Reader) replyWithoutID(p *parsed, back *link) Kind {
	h, learned := hintOf(p.names), r.types[p.head.Type]
	_, hasResult := p.result(fieldSuccess)
	switch {
	case h.request != 0 && h.isReply:
		return h.request.reply()
	case p.isFlat():
		return 0
	case h.request != 0 && hasResult:
		return h.request.reply()
	case p.values[fieldGranted].IsBool():
		return VoteReply
	case hasResult && p.has(fieldMatch):
		return AppendReply
	case learned != 0 && !learned.isRequest():
		return learned
	case hasResult:
		return r.replyToOnlyOpen(p, back)
	}
	return 0
}

// replyToOnlyOpen returns the reply to the only kind of request that awaits one, or 0. A kind whose
// replies are known to have another type does not count.
func (r *Reader) replyToOnlyOpen(p *parsed, back *link) (only Kind) {
	open := back.open
	for name, k := range r.types {
		if !k.isRequest() && name != p.head.Type {
			open[k-1].count = 0
		}
	}
	for k, requests := range open {
		isOfLaterTerm := p.has(fieldTerm) && requests.term > p.head.Term
		if requests.count == 0 || isOfLaterTerm {
			continue
		}
		if only != 0 {
			return 0
		}
		only = Kind(k).reply()
	}
	return only
}
