package raftcheck

import "maelraft/internal/bench/raft/raftmsg"

// inbox holds the AppendEntries that one leader has delivered to one follower.
type inbox struct {
	byID map[int64]*message
	open int      // deliveries without a reply
	only *message // the open one, if no other has been open since its delivery
}

// pairReplies sets the request that each AppendEntries reply answers. A reply without in_reply_to
// gets one if only one request awaited it, unless some reply in the run answers no request.
func pairReplies(j *journal) {
	inboxes := map[string]map[string]*inbox{} // by follower and leader
	var unnamed []*message
	isOneToOne := true
	for _, e := range j.events {
		switch m := e.message; {
		case m.Kind == 0 && m.Type == "init":
			delete(inboxes, m.To)
		case m.Kind == raftmsg.AppendEntries && e.isDelivery:
			if inboxes[m.To] == nil {
				inboxes[m.To] = map[string]*inbox{}
			}
			inboxes[m.To][m.From] = inboxes[m.To][m.From].with(m)
		case m.Kind == raftmsg.AppendReply && !e.isDelivery:
			isOneToOne = inboxes[m.From][m.To].answer(m) && isOneToOne
			if m.answers != nil && !m.InReplyTo.Known {
				unnamed = append(unnamed, m)
			}
		}
	}
	for _, m := range unnamed {
		if !isOneToOne {
			m.answers = nil
			continue
		}
		// No node uses a negative msg_id.
		m.answers.MsgID = raftmsg.Number{N: -1 - int64(m.answers.id), Known: true}
		m.InReplyTo = m.answers.MsgID
	}
}

// with adds a request. in may be nil.
func (in *inbox) with(request *message) *inbox {
	if in == nil {
		in = &inbox{byID: map[int64]*message{}}
	}
	if request.MsgID.Known {
		in.byID[request.MsgID.N] = request
	}
	if in.open, in.only = in.open+1, request; in.open > 1 {
		in.only = nil
	}
	return in
}

// answer sets what a reply answers, and reports whether any request awaited it. in may be nil.
func (in *inbox) answer(reply *message) bool {
	if in == nil || in.open == 0 {
		return false
	}
	in.open--
	reply.answers = in.only
	if reply.InReplyTo.Known {
		reply.answers = in.byID[reply.InReplyTo.N]
	}
	return true
}
