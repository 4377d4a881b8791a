package raft

import (
	"cmp"
	"slices"
	"time"

	"maelraft/raft/core"
)

// Proposals: any node takes commands from clients and sends them to the leader. It reports how
// each has ended, and none is executed twice.
//
// This rests on three facts:
//
//  1. A leader appends only commands that were sent to it in its own term.
//  2. Terms never decrease along the log.
//  3. Entries are applied in the order of the log.
//
// So once a node has applied an entry of a later term, it knows what has become of all that it
// sent in earlier terms: what has not been applied never will be. Only then does it send that
// again, and what has come since, to the leader of this term.
//
// Within a term, the leader takes the commands of a node in their order, and remembers the last
// one. So a node may send its commands again and again until they are applied.

// timePerByte is how long commands may take to the leader before they are sent again: a second for
// a megabyte. Copies of large ones would only hold up what they are copies of.
const timePerByte = time.Microsecond

// maxUnderWay is how many bytes of commands a node may have sent that have not been applied. The
// others wait here, where they can be given up: in the log they would delay everybody.
const maxUnderWay = 1 << 20

type proposals struct {
	pending []proposal        // in the order of their tickets
	sent    Ticket            // the last that has been sent in this term
	movedAt time.Duration     // when all were sent, or one was last applied
	taken   map[NodeID]uint64 // as the leader: the last one from each node
	// underWay counts the bytes that were sent and not applied, also if nobody waits for them.
	underWay int
}

type proposal struct {
	ticket   Ticket
	command  []byte
	change   *Change // in place of a command
	askedAt  time.Duration
	deadline time.Duration
	sentIn   Term   // the last term in which it was sent; zero if it never was
	applied  *Entry // where it stands in the log, when that has been applied
}

// ProposeRequest asks the leader to append commands, if it has the one before them.
type ProposeRequest struct {
	After    uint64 // the number of that one; zero if all before have ended
	Config   Index  // of the last configuration that the sender knows to be committed
	Commands []Command
}

// Command is a command with the number of its request, or a change in its place.
type Command struct {
	Seq     uint64
	Command []byte
	Change  *Change
}

// Propose takes a command from a client. Its Outcome comes by the deadline: without Err if it has
// been applied here, with ErrUnknown if nobody can say, and with any other if it never will be.
func (n *Node) Propose(now time.Duration, command []byte, deadline time.Duration) Ticket {
	return n.ask(now, len(command), nil, func(t Ticket) {
		n.r.propose(proposal{ticket: t, command: command, deadline: deadline})
	})
}

// Change takes an operator's change. Its outcome is nil as soon as the cluster is as that wants it.
func (n *Node) Change(now time.Duration, what Change, deadline time.Duration) Ticket {
	what.Nodes = slices.Clone(what.Nodes)
	isLike := func(q proposal) bool { return q.change != nil && q.change.Kind == what.Kind }
	return n.ask(now, 0, what.Validate(), func(t Ticket) {
		if slices.ContainsFunc(n.r.proposals.pending, isLike) { // one at a time: they hold up the cluster
			n.r.end(Outcome{Ticket: t, Err: ErrChanging}, 0)
			return
		}
		n.r.propose(proposal{ticket: t, change: &what, deadline: deadline})
	})
}

func (r *replica) propose(q proposal) {
	q.askedAt = r.Now
	r.proposals.pending = append(r.proposals.pending, q)
}

// sendProposals sends the leader the commands that are new. It sends all again if none has been
// applied for too long, for the leader takes none behind one that was lost; under load, the oldest
// has always been sent only just now. Small ones go along with new ones: a loss delays nobody.
func (r *replica) sendProposals() {
	p, leader := &r.proposals, r.LeaderID()
	if len(p.pending) == 0 || leader == "" || leader == r.ID && !r.mayAppend() {
		return
	}
	first, _ := slices.BinarySearchFunc(p.pending, p.sent+1, proposal.compare)
	isOpen := func(q proposal) bool { return q.sentIn != r.Term && r.mayBeInLog(q) }
	if slices.ContainsFunc(p.pending[first:], isOpen) {
		return // nobody knows yet what has become of what was sent in earlier terms
	}
	isLate := r.Now-p.movedAt >= r.resendAfter()+time.Duration(p.underWay)*timePerByte
	if isLate || first < len(p.pending) && r.bytes <= maxRepeated {
		first, p.movedAt, p.underWay = 0, r.Now, 0
	}
	if first == 0 {
		p.sent = 0
	}
	m := ProposeRequest{After: uint64(p.sent), Config: r.ConfigAt(r.Commit).Index}
	for unsent := p.pending[first:]; len(unsent) > 0 && p.underWay < maxUnderWay; {
		unsent = m.fill(unsent, r)
		switch {
		case len(m.Commands) == 0:
			continue
		case leader == r.ID:
			r.appendProposals(r.ID, m)
		default:
			r.Send(leader, m)
		}
		m.After, m.Commands = m.Commands[len(m.Commands)-1].Seq, nil
	}
}

// fill adds as many commands to a message as it has room for, and returns the others. If much is
// under way it leaves out those that have waited for half of their time: they would come too late.
func (m *ProposeRequest) fill(unsent []proposal, r *replica) []proposal {
	p, bytes := &r.proposals, 0
	for i := range unsent {
		q := &unsent[i]
		if bytes += len(q.command); bytes > core.MaxAppendBytes && i > 0 {
			return unsent[i:]
		}
		if q.sentIn == 0 && p.underWay > maxUnderWay/4 && r.Now-q.askedAt > q.deadline-r.Now {
			continue
		}
		p.sent = q.ticket
		if q.applied != nil {
			continue // it is half done, and whoever leads completes it
		}
		q.sentIn = r.Term
		p.underWay += len(q.command)
		if q.change != nil {
			q.change.Instead = cmp.Or(q.change.Instead, r.LeaderID())
		}
		m.Commands = append(m.Commands, Command{uint64(q.ticket), q.command, q.change})
	}
	return nil
}

func (r *replica) handleProposal(m core.Message) {
	if request, ok := m.Body.(ProposeRequest); ok && r.Leading() != nil && r.Config.Member(m.From) {
		r.appendProposals(m.From, request)
	}
}

// checkProposal refuses changes that no node can have taken.
func (r *replica) checkProposal(m core.Message) error {
	request, _ := m.Body.(ProposeRequest)
	for _, c := range request.Commands {
		if c.Change != nil && c.Change.Validate() != nil {
			return c.Change.Validate()
		}
	}
	return nil
}

// appendProposals appends the commands that the leader does not have yet. If one before them is
// missing, or there is no room, it ignores the rest: the node will send them again. It takes none
// from before the node was removed, even if that is back: its clients have been told so.
func (r *replica) appendProposals(from NodeID, m ProposeRequest) {
	taken := r.proposals.taken
	lacks := func(g *Configuration) bool { return g.Index >= m.Config && !g.Member(from) }
	if taken[from] < m.After || m.Config < r.Configs[0].Index || slices.ContainsFunc(r.Configs, lacks) {
		return
	}
	for _, c := range m.Commands {
		id := core.RequestID{Node: from, Seq: c.Seq}
		switch {
		case c.Seq <= taken[from]:
			continue
		case r.Log.Bytes(r.Commit, r.Log.Last()) >= r.settings.MaxRequestBytes || !r.mayAppend():
			return
		case c.Change != nil:
			r.changes = append(r.changes, acceptedChange{Change: *c.Change, id: id})
		default:
			r.Append(Entry{Command: c.Command, Request: id})
		}
		taken[from] = c.Seq
	}
}

// finishProposals ends the node's requests that are applied. A leader tells other nodes of theirs.
func (r *replica) finishProposals(applied []Entry) {
	p, finished := &r.proposals, false
	for i := range applied {
		e := &applied[i]
		if e.Request.Node != r.ID {
			r.announceCommit(e.Request.Node, e.Index)
		} else if at, waits := slices.BinarySearchFunc(p.pending, Ticket(e.Request.Seq), proposal.compare); waits {
			p.pending[at].applied, finished = e, true
		}
		if e.Request.Node == r.ID { // also if nobody waits for it any more
			p.movedAt, p.underWay = r.Now, max(0, p.underWay-len(e.Command))
		}
		finished = finished || e.Config != nil
	}
	if isJoint := len(r.ConfigAt(r.Applied).Outgoing) > 0; finished { // then a change is not complete
		r.endProposals(nil, func(q proposal) bool { return q.applied != nil && (q.change == nil || !isJoint) })
	}
}

func (q proposal) compare(t Ticket) int { return cmp.Compare(q.ticket, t) }

// announceCommit sends the commit index at once to the node that has proposed an entry, unless that
// learns of it earlier. Of a no-op, all should know: before that, they serve nothing (§8).
func (r *replica) announceCommit(by NodeID, i Index) {
	for _, p := range r.Peers() {
		learns := r.Config.Votes(p.ID) && r.followersCommit() || r.decidesWith(p.ID) && i <= r.toldOthers()
		if (by == "" || by == p.ID) && !learns {
			r.SendSoon(p)
		}
	}
}

// endProposals ends some requests. If a command has not been applied, the error says why it never
// will be, unless nobody can know that.
func (r *replica) endProposals(err error, which func(proposal) bool) {
	r.proposals.pending = slices.DeleteFunc(r.proposals.pending, func(q proposal) bool {
		if !which(q) {
			return false
		}
		o := Outcome{Ticket: q.ticket, Err: err}
		switch {
		case err != nil && r.mayBeInLog(q):
			o.Err = ErrUnknown
		case err != nil:
		case q.change == nil:
			o.Index = q.applied.Index
		case len(q.applied.Command) > 0:
			o.Err = Refusal(q.applied.Command)
		}
		r.end(o, len(q.command))
		return true
	})
}

// mayBeInLog reports whether what has not ended may be in some log, or get there. Of a removed node
// only a change may: the leader may have taken it, and begin with it later.
func (r *replica) mayBeInLog(q proposal) bool {
	return q.applied != nil || q.sentIn > 0 && q.sentIn >= r.AppliedTerm() && (q.change != nil || !r.isRemoved())
}
