package virtual

import (
	"testing"

	"maelraft/internal/bench/raft/raftmsg"
)

// transcript builds a cluster of three nodes turn by turn, without processes.
type transcript struct{ *Cluster }

func newTranscript() transcript {
	c := newCluster(&Driver{}, 1, []string{"n0", "n1", "n2"})
	c.WatchReactions()
	return transcript{c}
}

func (c transcript) turn(a Action) {
	c.now += Instant / 10
	c.actions, c.times = append(c.actions, a), append(c.times, c.now)
	c.wasDue = append(c.wasDue, false)
}

// send sends a message in the current turn.
func (c transcript) send(content raftmsg.Message, to string) *Message {
	content.From, content.To = c.actions[len(c.actions)-1].Node, to
	m := c.post(Name{Src: content.From, Dest: to}, nil)
	m.Raft = content
	return m
}

// ask wakes a node, which sends a request to some peers. It returns the last message.
func (c transcript) ask(node string, request raftmsg.Message, peers ...string) (last *Message) {
	c.turn(Action{Do: Wake, Node: node})
	for _, peer := range peers {
		last = c.send(request, peer)
	}
	return last
}

func (c transcript) arrive(m *Message) {
	c.turn(Action{Do: Deliver, Node: m.Dest, Message: m.Name})
	m.DeliveredAt = append(m.DeliveredAt, len(c.actions))
}

func (c transcript) wantLapse(t *testing.T, name string, want bool) {
	t.Helper()
	var r Result
	if c.checkReactions(&r); (r.First() != nil) != want {
		t.Errorf("%s: the finding is %+v", name, r.First())
	}
}

func inTerm(kind raftmsg.Kind, term int64) raftmsg.Message {
	return raftmsg.Message{Kind: kind, Term: term}
}

func TestTimeoutAfterAHeartbeat(t *testing.T) {
	const vote, preVote = raftmsg.RequestVote, raftmsg.PreVote
	for name, row := range map[string]struct {
		before, after    raftmsg.Message
		rejects, isLapse bool
	}{
		"a new campaign":       {before: inTerm(vote, 2), after: inTerm(vote, 3), isLapse: true},
		"a new pre-vote":       {before: inTerm(vote, 2), after: inTerm(preVote, 3), isLapse: true},
		"a rejected request":   {before: inTerm(vote, 2), after: inTerm(vote, 3), rejects: true},
		"the same campaign":    {before: inTerm(vote, 2), after: inTerm(vote, 2)},
		"a campaign that lags": {before: inTerm(vote, 1), after: inTerm(vote, 2)},
		"the same pre-vote":    {before: inTerm(preVote, 3), after: inTerm(preVote, 3)},
	} {
		c := newTranscript()
		c.ask("n0", row.before, "n1")
		c.arrive(c.ask("n1", inTerm(raftmsg.AppendEntries, 2), "n0"))
		reply := inTerm(raftmsg.AppendReply, 2)
		reply.HasResult, reply.Success = true, !row.rejects
		c.send(reply, "n1")
		c.ask("n0", row.after, "n2")
		c.wantLapse(t, name, row.isLapse)
	}
}

func TestRequestsAfterAReplyOfALaterTerm(t *testing.T) {
	const vote, heartbeat = raftmsg.RequestVote, raftmsg.AppendEntries
	one, all := []string{"n2"}, []string{"n1", "n2"}
	for name, row := range map[string]struct {
		reply   raftmsg.Kind
		next    raftmsg.Message
		to      []string
		isLapse bool
	}{
		"a new campaign":         {raftmsg.VoteReply, inTerm(vote, 2), one, true},
		"the rest of a campaign": {raftmsg.VoteReply, inTerm(vote, 1), one, false},
		"a new round":            {raftmsg.AppendReply, inTerm(heartbeat, 1), all, true},
		"the rest of a round":    {raftmsg.AppendReply, inTerm(heartbeat, 1), one, false},
	} {
		c := newTranscript()
		c.arrive(c.ask("n0", inTerm(row.next.Kind, 1), "n1"))
		c.arrive(c.send(inTerm(row.reply, 3), "n0"))
		c.turn(Action{Do: Wake, Node: "n0"})
		c.ask("n0", row.next, row.to...)
		c.wantLapse(t, name, row.isLapse)
	}
}
