package raftcheck

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/tidwall/gjson"

	"maelraft/internal/bench/raft/raftmsg"
)

// A follower's commit index is in no message. But a reply to a client shows that some node has
// applied the client's operation, and so took its entry to be committed. Reads prove nothing,
// because a node may answer one without an entry (§8).

// clients holds the operations of lin-kv that are in progress, and the entries that carry them.
type clients struct {
	requests map[rpc]*message
	proposed map[string][]position // by operation, in the order in which they were first sent
	answered []answered            // the acknowledged writes of positive integers
}

// operationOf returns a text that is equal for a write or cas of lin-kv and for a command that
// carries it, or "" for any other JSON.
func operationOf(text string) string {
	var name, key, value, from, to string
	object := gjson.Parse(text)
	if body := object.Get("body"); body.IsObject() { // the tutorial stores the whole message
		object = body
	}
	object.ForEach(func(member, v gjson.Result) bool {
		switch strings.ToLower(member.Str) {
		case "type", "op":
			name = v.Str
		case "key":
			key = v.Raw
		case "value":
			value = v.Raw
		case "from":
			from = v.Raw
		case "to":
			to = v.Raw
		}
		return true
	})
	switch {
	case key == "":
	case name == "write" && value != "":
		return "write of " + value + " to key " + key
	case name == "cas" && from != "" && to != "":
		return "cas of key " + key + " from " + from + " to " + to
	}
	return ""
}

// decodeClientMessage returns an init, a write or cas or its successful reply, or else nil.
func decodeClientMessage(src, dest string, body gjson.Result) *message {
	m := &message{}
	m.From, m.To, m.Type = src, dest, strings.Clone(body.Get("type").Str)
	switch m.Type {
	case "init":
	case "write", "cas":
		m.MsgID.N, m.operation = body.Get("msg_id").Int(), operationOf(body.Raw)
		if value := body.Get("value"); m.Type == "write" && value.Type == gjson.Number {
			m.value = max(value.Int(), 0)
		}
	case "write_ok", "cas_ok":
		m.InReplyTo = raftmsg.Number{N: body.Get("in_reply_to").Int(), Known: true}
	default:
		return nil
	}
	return m
}

func (cs clients) propose(p position, command string) {
	if operation := operationOf(command); operation != "" {
		cs.proposed[operation] = append(cs.proposed[operation], p)
	}
}

func (c *checker) sentClientMessage(m *message) {
	if !m.InReplyTo.Known {
		key := rpc{from: m.From, number: m.MsgID.N}
		if c.clients.requests[key] == nil { // a node may forward the request under the client's name
			c.clients.requests[key] = m
		}
		return
	}
	key := rpc{from: m.To, number: m.InReplyTo.N}
	if request := c.clients.requests[key]; request != nil && c.nodes[m.From] != nil {
		delete(c.clients.requests, key)
		c.checkApplied(request, m)
		if request.value > 0 { // an encoder may omit a zero
			c.clients.answered = append(c.clients.answered, answered{request, m})
		}
	}
}

// whyUncommitted says why no leader could commit an entry.
func (c *checker) whyUncommitted(p position) (string, Circumstance) {
	for _, r := range slices.Backward(c.inOrder) {
		term, ok := c.tree.termAt(r.tip, p.index)
		if ok && term == p.term && r.term > p.term && c.onMajority(r) >= p.index {
			return fmt.Sprintf("%s, the leader of term %d, knew that a majority had it. But a "+
				"leader commits an entry of an earlier term only once a majority has one of its "+
				"own term (§5.4.2, Figure 8).", r.node, r.term), OldEntryCommitted
		}
	}
	return "no leader knew of a majority for it.", c.howAnswered(p)
}

// checkApplied checks that an answered operation can have been committed. Equal operations are not
// told apart, so any entry that was first sent since the request may be the one.
func (c *checker) checkApplied(request, reply *message) {
	var replaced, uncommitted position
	for _, p := range slices.Backward(c.clients.proposed[request.operation]) {
		if c.tree.entries[p].by.sentAt < request.sentAt {
			break
		}
		switch {
		case p.term > c.commit.inTerm && p.index <= c.commit.index:
			return // a later leader has replaced committed entries, which other rules report
		case c.commit.index >= p.index && c.tree.conflict(p, c.commit.position):
			replaced = p
		case p.index > max(c.justified, c.commit.index):
			uncommitted = p
		default:
			return
		}
	}
	p := cmp.Or(uncommitted, replaced)
	by := c.tree.entries[p].by
	if by == nil {
		return
	}
	reply.Term = by.Term // so that the violation counts once for each leader
	if p == uncommitted {
		why, how := c.whyUncommitted(p)
		d := c.doubtOfReply(reply, p)
		c.ownCommits = cmp.Or(c.ownCommits, d)
		c.violatedUnless(d, stateMachineSafety, how, by.From, []*message{reply, request, by},
			"A client's %s was answered with %s before its %v was committed: %s",
			request.operation, reply.Type, p, why)
		return
	}
	c.violated(stateMachineSafety, c.howAnswered(p), by.From,
		[]*message{reply, request, by, c.commit.by},
		"A client's %s was answered with %s, as if its %v was applied. But %s had committed a "+
			"different entry at that index.",
		request.operation, reply.Type, p, c.commit.by.From)
}
