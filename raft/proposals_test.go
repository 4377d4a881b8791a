package raft

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"maelraft/raft/core"
	"maelraft/scripts/short"
)

// A command is done, or it never will be, or nobody knows: a node says the second only if it has
// not sent it, or has seen that it is in no log.
func TestOutcomes(t *testing.T) {
	c := newCluster(t, 3, 3, Settings{})
	c.want("with a leader", nil, c.propose("n2", "a", time.Second))
	c.part("n2")
	c.want("sent, and no answer", ErrUnknown, c.propose("n2", "b", 20*time.Millisecond))
	c.run(time.Second)
	c.want("without a leader", ErrUnavailable, c.propose("n2", "c", time.Second))
	if got := c.machine["n1"]; !slices.Equal(got, []string{"a"}) {
		t.Errorf("executed: %v", got)
	}
}

// A command of a follower takes two message delays to be committed, and at most two more until it
// knows.
func TestFollowersCommand(t *testing.T) {
	for size, delays := range map[int]time.Duration{3: 2, 5: 3} {
		c := newCluster(t, size, size, Settings{})
		c.run(3 * time.Second)
		if took := c.want("a command", nil, c.propose("n2", "a", time.Second)); took > delays*delay+2*time.Millisecond {
			t.Errorf("of %d nodes it takes %v", size, took)
		}
	}
}

// Nothing is executed twice, though its node sends it again and again: not when messages get lost,
// nor when the leader does, of which nobody knows whether it has passed it on.
func TestExactlyOnce(t *testing.T) {
	for seed := range short.Runs(30) {
		c := newCluster(t, 3, 3, Settings{Seed: uint64(seed)})
		var ends []func() (Outcome, bool)
		for i := range 30 {
			from := c.ids[i%3]
			ends = append(ends, c.propose(from, fmt.Sprint(from, i), 10*time.Second))
			c.run(time.Duration(seed) * time.Millisecond)
			switch i % 10 {
			case 3:
				c.cut[[2]NodeID{c.leader(), c.ids[seed%3]}] = true
			case 5:
				c.part(c.leader())
			case 9:
				c.part()
			}
		}
		c.part()
		for _, end := range ends {
			if _, err := c.result(end); err != nil {
				t.Errorf("seed %d: %v", seed, err)
			}
		}
		c.run(time.Second)
		for _, id := range c.ids {
			if all := slices.Sorted(slices.Values(c.machine[id])); len(all) != 30 || len(slices.Compact(all)) != 30 {
				t.Fatalf("seed %d: %s has executed %v", seed, id, c.machine[id])
			}
		}
	}
}

// However many requests a node has numbered, after a restart it begins with a number that it has
// not used: the answer to an old request would count for a new one.
func TestNumbersNeverComeAgain(t *testing.T) {
	c := newCluster(t, 3, 3, Settings{})
	c.nodes["n2"].r.lastTicket = 2*ticketsPerLife - 1
	for _, command := range []string{"a", "b", "c"} {
		c.want(command, nil, c.propose("n2", command, time.Second))
	}
	c.start("n2")
	for _, command := range []string{"d", "e", "f"} {
		c.want(command, nil, c.propose("n2", command, time.Second))
	}
	if got := strings.Join(c.machine["n2"], ""); got != "abcdef" {
		t.Errorf("executed: %v", got)
	}
}

// A command that gets lost holds up nobody, and is sent again, however well the others do.
func TestLostCommand(t *testing.T) {
	c := newCluster(t, 3, 3, Settings{})
	lost := c.propose("n2", "lost", time.Second)
	c.network = nil
	for range 30 {
		c.want("a later command", nil, c.propose("n2", "later", 80*time.Millisecond))
	}
	if o, ended := lost(); !ended || o.Err != nil {
		t.Errorf("the lost command has ended: %v, %v", ended, o.Err)
	}
}

// A leader takes the commands of a node in their order, and each once.
func TestCopiesOfCommands(t *testing.T) {
	c := newCluster(t, 3, 3, Settings{})
	last := c.nodes["n1"].Status().Last
	for _, v := range []struct {
		after, seq uint64
		taken      Index // so far
	}{{0, 100, 1}, {0, 100, 1}, {101, 102, 1}, {100, 101, 2}, {101, 102, 3}, {0, 104, 4}, {0, 103, 4}} {
		c.tell("n2", "n1", 1, ProposeRequest{After: v.after, Commands: []Command{{Seq: v.seq, Command: []byte("x")}}})
		if n := c.nodes["n1"].Status().Last; n != last+v.taken {
			t.Errorf("after %d, %d commands are taken, not %d", v.seq, n-last, v.taken)
		}
	}
}

// What waits is bounded, in number and in bytes, and so is what a leader has appended in vain.
func TestBoundsOnRequests(t *testing.T) {
	c := newCluster(t, 3, 3, Settings{MaxRequestBytes: 10 * perRequest})
	c.part("n1")
	var ends []func() (Outcome, bool)
	for range 11 {
		ends = append(ends, c.read("n2", time.Second))
	}
	c.want("an eleventh request", ErrOverloaded, ends[10])
	c.run(2 * time.Second)
	c.want("more bytes than there is room for", ErrTooLarge, c.propose("n2", string(make([]byte, 9*perRequest+1)), time.Second))
	c.part()
	c.run(time.Second)
	leader := c.leader()
	for seq := range uint64(100) {
		c.tell("n1", leader, c.nodes[leader].Status().Term, ProposeRequest{Commands: []Command{{Seq: seq + 1, Command: make([]byte, 3*perRequest)}}})
	}
	if s := c.nodes[leader].Status(); s.Last-s.Commit > 4 {
		t.Errorf("%d large entries wait to be committed", s.Last-s.Commit)
	}
}

// A node that fails, or ends, answers everybody: that nothing is known where that may be so.
func TestEnd(t *testing.T) {
	c := newCluster(t, 3, 3, Settings{})
	c.part("n1")
	c.cut[[2]NodeID{"n2", "n3"}], c.cut[[2]NodeID{"n3", "n2"}] = true, true
	sent := c.propose("n2", "a", time.Minute)
	c.run(time.Second)
	unsent := c.propose("n1", "b", time.Minute)
	read := c.read("n1", time.Minute)
	c.do("n1", func(n *Node) { n.Close() })
	c.do("n2", func(n *Node) { n.Fail() })
	c.want("sent", ErrUnknown, sent)
	c.want("unsent", ErrUnavailable, unsent)
	c.want("a read", ErrUnavailable, read)
	c.want("after the end", ErrUnavailable, c.propose("n1", "c", time.Minute))
	c.tell("n3", "n2", 9, core.VoteRequest{LastIndex: 99, LastTerm: 9})
	if s := c.nodes["n2"].Status(); !s.Failed || s.Term == 9 {
		t.Error("a failed node goes on")
	}
}

// A message that is lost under load holds up its node for a while, and not for as long as there is
// always somebody who has only just asked.
func TestLostMessageUnderLoad(t *testing.T) {
	c := newCluster(t, 3, 3, Settings{})
	var ends []func() (Outcome, bool)
	for i := range 40 {
		c.cut[[2]NodeID{"n2", "n1"}] = i == 10
		ends = append(ends, c.propose("n2", strings.Repeat("a", 100_000), 850*time.Millisecond))
		c.run(100 * time.Millisecond)
	}
	c.want("before", nil, ends[9])
	c.want("a good second later", nil, ends[22])
}

// A node sends no more than some commands before the first is applied. Those that would come too
// late stay with it, so it can say for sure that they never will be.
func TestCommandsUnderWay(t *testing.T) {
	c := newCluster(t, 3, 3, Settings{})
	sent := 0
	c.watch = func(m Message) {
		request, _ := m.Body.(ProposeRequest)
		for _, command := range request.Commands {
			sent += len(command.Command)
		}
	}
	var ends []func() (Outcome, bool)
	for range 30 {
		ends = append(ends, c.propose("n2", strings.Repeat("a", 100_000), time.Minute))
	}
	if sent < maxUnderWay || sent > maxUnderWay+100_000 {
		t.Errorf("%d bytes are under way", sent)
	}
	late := c.propose("n2", "b", 22*time.Millisecond)
	for _, end := range ends {
		c.want("a large command", nil, end)
	}
	c.want("one that has waited for too long", ErrUnavailable, late)
}

// A large command takes long to arrive, and is not sent again and again meanwhile: the copies would
// be in its way.
func TestFewCopies(t *testing.T) {
	c := newCluster(t, 3, 3, Settings{})
	c.cut[[2]NodeID{"n2", "n1"}] = true
	c.propose("n2", strings.Repeat("a", 2e6), time.Minute)
	before := c.sent["raft.ProposeRequest"]
	c.run(10 * time.Second)
	if n := c.sent["raft.ProposeRequest"] - before; n < 2 || n > 8 {
		t.Errorf("%d copies in ten seconds", n)
	}
}

// The oldest command may have been left out, because it has waited for too long. What has been sent
// behind it is executed once all the same, when the leader changes.
func TestCommandBehindOneLeftOut(t *testing.T) {
	c := newCluster(t, 5, 5, Settings{NoEarlyCommit: true})
	acknowledged := c.nodes["n1"].Status().Last // by followers, whose disks are slow
	run := func(d time.Duration) {
		for end := c.now + d; c.now < end; c.run(time.Millisecond) {
			for i := range c.network {
				if reply, ok := c.network[i].Body.(core.AppendReply); ok {
					reply.Match = min(reply.Match, acknowledged)
					c.network[i].Body = reply
				}
			}
		}
	}
	for range 3 {
		c.propose("n2", strings.Repeat("a", 400<<10), 10*time.Second)
	}
	c.propose("n2", "impatient", 2500*time.Millisecond)
	c.propose("n2", "patient", 10*time.Second)
	run(1300 * time.Millisecond)
	acknowledged++
	run(60 * time.Millisecond)
	acknowledged += 2
	for len(c.machine["n2"]) < 3 {
		run(time.Millisecond)
	}
	c.part("n1")
	c.run(5 * time.Second)
	isPatient := func(command string) bool { return command == "patient" }
	if n := len(slices.DeleteFunc(c.machine["n2"], func(s string) bool { return !isPatient(s) })); n != 1 {
		t.Errorf("it is executed %d times", n)
	}
}
