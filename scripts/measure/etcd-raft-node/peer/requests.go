package peer

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"slices"
	"time"

	maelstrom "github.com/jepsen-io/maelstrom/demo/go"
	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
)

// request is a client's request that has not been answered.
type request struct {
	client   string
	msgID    int
	op       command
	deadline time.Time
}

// command is the payload of a log entry. Node and Seq name the waiting request.
type command struct {
	Node  uint64          `json:"n"`
	Seq   uint64          `json:"s"`
	Op    string          `json:"o"`
	Key   json.RawMessage `json:"k"`
	From  json.RawMessage `json:"f,omitempty"`
	Value json.RawMessage `json:"v,omitempty"` // the new value of write and cas
}

// readBatch is a set of reads that share one read-index request.
type readBatch struct {
	reqs  []*request
	sent  time.Time // zero: not sent
	index uint64    // valid once confirmed
}

// accept queues a client's read, write or cas, or rejects it.
func (n *node) accept(client string, b *inBody) {
	r := &request{client: client, msgID: b.MsgID, deadline: time.Now().Add(n.cfg.Hold)}
	r.op = command{Node: n.id, Op: b.Type, Key: canonical(b.Key), Value: canonical(b.Value)}
	if b.Type == "cas" {
		r.op.From, r.op.Value = canonical(b.From), canonical(b.To)
	}
	lacksValue := b.Type != "read" && r.op.Value == nil
	lacksFrom := b.Type == "cas" && r.op.From == nil
	switch {
	case r.op.Key == nil || lacksValue || lacksFrom:
		n.fail(r, maelstrom.MalformedRequest, "missing field")
	case n.cfg.Hold == 0 && n.leader == raft.None:
		n.fail(r, maelstrom.TemporarilyUnavailable, "no leader")
	case b.Type == "read":
		n.newReads = append(n.newReads, r)
	default:
		n.queued = append(n.queued, r)
	}
}

// propose hands the queued writes to Raft as one message. Raft appends them, or
// forwards them to the leader it knows; ErrProposalDropped means neither, and
// they stay in the queue.
func (n *node) propose() {
	if len(n.queued) == 0 {
		return
	}
	var ents []*pb.Entry
	for _, r := range n.queued {
		if r.op.Seq == 0 {
			n.seq++
			r.op.Seq = n.seq
		}
		data, err := json.Marshal(&r.op)
		must(err)
		ents = append(ents, &pb.Entry{Data: data})
	}
	proposal := &pb.Message{Type: pb.MsgProp.Enum(), From: &n.id, Entries: ents}
	if err := n.rn.Step(proposal); err != nil {
		return
	}
	for _, r := range n.queued {
		r.deadline = time.Now().Add(10 * time.Second) // only bounds the table
		n.proposed[r.op.Seq] = r
	}
	n.queued = nil
}

// requestReads turns the reads that came in since the last call into one
// read-index request, and repeats requests that got no answer. A read index is
// taken after the reads came in, whichever of the requests it answers.
func (n *node) requestReads() {
	if len(n.newReads) > 0 {
		n.seq++
		n.unconf[n.seq] = &readBatch{reqs: n.newReads}
		n.newReads = nil
	}
	if n.leader == raft.None || len(n.unconf) == 0 {
		return
	}
	now := time.Now()
	for seq, b := range n.unconf {
		if b.sent.IsZero() || now.Sub(b.sent) >= n.cfg.ReadRetry {
			b.sent = now
			n.rn.ReadIndex(binary.BigEndian.AppendUint64(nil, seq))
		}
	}
}

// serveReads records new read indexes, and answers the reads whose index has been applied.
func (n *node) serveReads(states []raft.ReadState) {
	for _, rs := range states {
		seq := binary.BigEndian.Uint64(rs.RequestCtx)
		if b := n.unconf[seq]; b != nil {
			delete(n.unconf, seq)
			b.index = rs.Index
			n.confirmed = append(n.confirmed, b)
		}
	}
	n.confirmed = slices.DeleteFunc(n.confirmed, func(b *readBatch) bool {
		if b.index > n.applied {
			return false
		}
		for _, r := range b.reqs {
			if v, ok := n.kv[string(r.op.Key)]; ok {
				_ = n.mn.Send(r.client, reply{Type: "read_ok", InReplyTo: r.msgID, Value: v})
			} else {
				n.fail(r, maelstrom.KeyDoesNotExist, "key does not exist")
			}
		}
		return true
	})
}

// apply runs a committed command and answers it if its client is ours.
func (n *node) apply(data []byte) {
	var c command
	must(json.Unmarshal(data, &c))
	cur, ok := n.kv[string(c.Key)]
	code, text := 0, ""
	switch {
	case c.Op == "cas" && !ok:
		code, text = maelstrom.KeyDoesNotExist, "key does not exist"
	case c.Op == "cas" && !bytes.Equal(cur, c.From):
		code, text = maelstrom.PreconditionFailed, "current value is "+string(cur)
	default:
		n.kv[string(c.Key)] = c.Value
	}
	if c.Node != n.id {
		return
	}
	r := n.proposed[c.Seq]
	if r == nil {
		return
	}
	delete(n.proposed, c.Seq)
	if code != 0 {
		n.fail(r, code, text)
	} else {
		_ = n.mn.Send(r.client, reply{Type: c.Op + "_ok", InReplyTo: r.msgID})
	}
}

// expire answers 11 to what has waited too long and cannot have taken effect.
// Proposed requests get no answer: their outcome is unknown.
func (n *node) expire(now time.Time) {
	late := func(r *request) bool {
		if now.Before(r.deadline) {
			return false
		}
		n.fail(r, maelstrom.TemporarilyUnavailable, "no leader, or no quorum")
		return true
	}
	n.queued = slices.DeleteFunc(n.queued, late)
	for seq, b := range n.unconf {
		if b.reqs = slices.DeleteFunc(b.reqs, late); len(b.reqs) == 0 {
			delete(n.unconf, seq)
		}
	}
	for _, b := range n.confirmed {
		b.reqs = slices.DeleteFunc(b.reqs, late)
	}
	for seq, r := range n.proposed {
		if now.After(r.deadline) {
			delete(n.proposed, seq)
		}
	}
}

func (n *node) fail(r *request, code int, text string) {
	_ = n.mn.Send(r.client, errorReply{"error", r.msgID, code, text})
}

// canonical is the compact form of a JSON value, nil if there is none.
func canonical(v json.RawMessage) json.RawMessage {
	var b bytes.Buffer
	if len(v) == 0 || json.Compact(&b, v) != nil {
		return nil
	}
	return b.Bytes()
}
