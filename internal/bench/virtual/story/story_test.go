package story

import (
	"slices"
	"strings"
	"testing"

	"maelraft/internal/bench/raft/raftmsg"
	"maelraft/internal/bench/virtual"
)

var nodes = []string{"n0", "n1", "n2"}

// run is a cluster whose actions and messages a test writes by hand.
type run struct {
	actions  []virtual.Action
	times    []int64
	now      int64
	messages []*virtual.Message
	reader   raftmsg.Reader
}

func (r *run) played() Run {
	return Run{Nodes: nodes, Actions: r.actions, Times: r.times, Messages: r.messages}
}

func (r *run) do(a virtual.Action) {
	r.actions, r.times = append(r.actions, a), append(r.times, r.now)
}

func (r *run) wake(node string) { r.do(virtual.Action{Do: virtual.Wake, Node: node}) }

func (r *run) send(src, dest, body string) *virtual.Message {
	m := &virtual.Message{ID: len(r.messages), Body: []byte(body), SentAt: len(r.actions)}
	m.Src, m.Dest, m.Time = src, dest, r.now
	m.Raft, _ = r.reader.Read(src, dest, m.Body)
	r.messages = append(r.messages, m)
	return m
}

func (r *run) deliver(m *virtual.Message) {
	r.do(virtual.Action{Do: virtual.Deliver, Node: m.Dest})
	m.DeliveredAt = append(m.DeliveredAt, len(r.actions))
}

func (r *run) request(client string, a virtual.Action) {
	r.do(a)
	r.send(client, a.Node, `{}`).DeliveredAt = []int{len(r.actions)}
}

func expect(t *testing.T, got []string, want ...string) {
	t.Helper()
	if !slices.Equal(got, want) {
		t.Errorf("got\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

func TestTell(t *testing.T) {
	const (
		ask  = `{"type":"request_vote","msg_id":1,"term":1,"last_log_index":0,"last_log_term":0}`
		beat = `{"type":"append_entries","term":1,"prev_log_index":0,"prev_log_term":0,` +
			`"entries":[],"leader_commit":0}`
		entry = `{"type":"append_entries","msg_id":2,"term":1,"prev_log_index":0,` +
			`"prev_log_term":0,"entries":[{"term":1}],"leader_commit":0}`
		news = `{"type":"append_entries","term":1,"prev_log_index":1,"prev_log_term":1,` +
			`"entries":[],"leader_commit":1}`
	)
	var r run
	do, send, deliver, request := r.do, r.send, r.deliver, r.request
	do(virtual.Action{Do: virtual.Wake, Node: "n0"})
	ask1, ask2 := send("n0", "n1", ask), send("n0", "n2", ask)
	deliver(ask1)
	deliver(send("n1", "n0",
		`{"type":"request_vote_ok","in_reply_to":1,"term":1,"vote_granted":true}`))
	send("n0", "n1", beat)
	send("n0", "n2", beat)
	request("c1", virtual.Action{Do: virtual.Write, Node: "n0", Value: 3})
	deliver(send("n0", "n1", entry))
	deliver(send("n1", "n0",
		`{"type":"append_entries_ok","in_reply_to":2,"term":1,"success":true}`))
	send("n0", "n1", news)
	send("n0", "c1", `{"type":"write_ok"}`)
	do(virtual.Action{Do: virtual.Restart, Node: "n2"})
	deliver(ask2)
	send("n2", "n0", `{"type":"request_vote_ok","in_reply_to":1,"term":2,"vote_granted":false}`)
	request("c2", virtual.Action{Do: virtual.Read, Node: "n2"})
	send("n2", "c2", `{"type":"error","code":11}`)
	do(virtual.Action{Do: virtual.Wake, Node: "n1"})
	gossip := send("n1", "n2", `{"type":"gossip"}`)
	deliver(ask1)
	deliver(ask2)
	send("n2", "n0", `{"type":"request_vote_ok","in_reply_to":1,"term":2,"vote_granted":false}`)
	again := strings.Replace(ask, `"term":1`, `"term":3`, 1)
	send("n2", "n0", again)
	send("n2", "n1", again)
	deliver(gossip) // it may be an order to campaign
	send("n2", "n0", again)

	expect(t, Tell(r.played()),
		"n0 times out, and asks for votes in term 1.",
		"n1 gets n0's request for a vote in term 1, and votes for n0.",
		"n0 gets n1's vote in term 1, and becomes the leader of term 1.",
		"n0 gets a client's write of 3 to key 0, and sends entry 1 of term 1 to n1.",
		"n1 gets entry 1 of term 1 from n0, the leader of term 1, and acknowledges the request.",
		"n0 gets n1's acknowledgement in term 1, announces commit index 1, "+
			"and confirms the write of 3 to key 0.",
		"n2 crashes and restarts.",
		"n2 gets n0's request for a vote in term 1 (sent in step 1), and refuses.",
		"n2 gets a client's read of key 0, "+
			"and answers the read of key 0 with error 11 (unavailable).",
		"n1 wakes up for a timer, and sends gossip to n2.",
		"n1 gets n0's request for a vote in term 1 again (sent in step 1).",
		"n2 gets n0's request for a vote in term 1 again (sent in step 1), refuses, times out, "+
			"and asks for votes in term 3.",
		"n2 gets n1's gossip, and asks for votes in term 3 from n0.",
	)
}

func TestTellPreVotesAndNativeMessages(t *testing.T) {
	var r run
	native := func(src, dest, kind, fields string) *virtual.Message {
		return r.send(src, dest, `{"type":"`+kind+`","term":2,"message":{`+fields+`}}`)
	}
	const change = `"PrevIndex":4,"PrevTerm":2,"Commit":4,` +
		`"Entries":[{"Index":5,"Term":2,"Config":{"Voters":["n0"]}}]`
	r.wake("n1")
	r.deliver(native("n1", "n0", "pre_vote", `"Vote":{"LastIndex":1,"LastTerm":1}`))
	r.deliver(native("n0", "n1", "pre_vote_ok", `"Granted":false`))
	r.deliver(native("n1", "n0", "propose", ``))
	r.deliver(native("n0", "n1", "append_entries", change))
	r.deliver(native("n1", "n0", "read_index", ``))
	r.deliver(native("n0", "n1", "read_index_ok", ``))
	r.wake("n0")
	native("n0", "n2", "append_entries", `"PrevIndex":0,"PrevTerm":0,"Commit":0`)
	native("n0", "n1", "append_entries", `"PrevIndex":5,"PrevTerm":2,"Commit":4`)
	expect(t, Tell(r.played()),
		"n1 times out, and asks for pre-votes from n0.",
		"n0 gets n1's request for a pre-vote, and refuses.",
		"n1 gets n0's refusal of a pre-vote, and forwards a request to n0.",
		"n0 gets n1's forwarded request, becomes the leader of term 2, "+
			"and sends entry 5 of term 2 (a change of members) to n1.",
		"n1 gets entry 5 of term 2 (a change of members) from n0, the leader of term 2, "+
			"and asks for a confirmation from n0.",
		"n0 gets n1's request to confirm term 2, and confirms term 2.",
		"n1 gets n0's confirmation of term 2.",
		"n0 wakes up for a timer, and sends a heartbeat.",
	)
}

func TestLateMessageSaysWhenItWasSent(t *testing.T) {
	const (
		ask  = `{"type":"request_vote","term":2,"last_log_index":0,"last_log_term":0}`
		vote = `{"type":"request_vote_res","term":1,"vote_granted":true}`
	)
	for name, c := range map[string]struct {
		meanwhile func(*run)
		isLate    bool
	}{
		"another node acts": {func(r *run) { r.wake("n2") }, false},
		"time passes":       {func(r *run) { r.now++; r.wake("n2") }, true},
		"a new term":        {func(r *run) { r.wake("n0"); r.send("n0", "n2", ask) }, true},
		"a restart": {
			func(r *run) { r.do(virtual.Action{Do: virtual.Restart, Node: "n0"}) }, true,
		},
		"a request": {
			func(r *run) { r.request("c1", virtual.Action{Do: virtual.Read, Node: "n0"}) }, true,
		},
		"a message of the same turn": {func(r *run) { r.deliver(r.send("n1", "n0", `{}`)) }, true},
	} {
		var r run
		r.wake("n1")
		m := r.send("n1", "n0", vote)
		c.meanwhile(&r)
		r.deliver(m)
		if got := Tell(r.played())[2]; strings.Contains(got, "(sent in step 1)") != c.isLate {
			t.Errorf("%s: %s", name, got)
		}
	}
}

func TestClockIsShownIfItMovesTwice(t *testing.T) {
	const wakes = "n0 wakes up for a timer."
	var r run
	for _, r.now = range []int64{400_900, 400_900} {
		r.wake("n0")
	}
	expect(t, Tell(r.played()), wakes, wakes)
	r.now = 1_500_000
	r.wake("n0")
	expect(t, Tell(r.played()), wakes+" [clock: 400 ms]", wakes, wakes+" [clock: 1500 ms]")
}
