package core

import "testing"

// entriesToN2 lets a heartbeat interval pass, and returns how many entries the leader sends to n2.
func entriesToN2(c *Core) (n int) {
	c.Now += c.Heartbeat
	for _, m := range c.TakeBatch().Messages {
		if m.To == "n2" {
			n += len(m.Body.(AppendRequest).Entries)
		}
	}
	return n
}

func replyFromN2(c *Core, m AppendReply) {
	c.Step(Message{From: "n2", To: "n1", Term: c.Term, Body: m})
}

// A probe's entries are sent again only when a heartbeat has arrived without them.
func TestProbeIsNotRepeated(t *testing.T) {
	c := node(1, 1, 1, 1)
	lead(c)
	entriesToN2(c)
	replyFromN2(c, AppendReply{PrevIndex: 3, Match: 2, MatchTerm: 1})
	if n := entriesToN2(c); n != 2 {
		t.Fatalf("the probe has %d entries", n)
	}
	if n := entriesToN2(c); n != 0 {
		t.Errorf("a heartbeat repeats %d entries", n)
	}
	replyFromN2(c, AppendReply{Success: true, Match: 1})
	if n := entriesToN2(c); n != 0 {
		t.Errorf("the reply to an earlier request has caused %d copies", n)
	}
	replyFromN2(c, AppendReply{Success: true, PrevIndex: 2, Match: 2})
	if n := entriesToN2(c); n != 2 {
		t.Errorf("%d entries are sent after their loss", n)
	}
}

// Heartbeats add no entries to a full pipeline, or to what an unresponsive peer has been sent.
func TestHeartbeatsAreEmptyWhileTheLeaderWaits(t *testing.T) {
	c := node(0)
	lead(c)
	for range 10 {
		c.Append(Entry{Command: make([]byte, MaxUnacknowledged/4)})
	}
	entriesToN2(c)
	if n := entriesToN2(c); n != 0 {
		t.Errorf("%d entries beyond the limit", n)
	}
	replyFromN2(c, AppendReply{Success: true, Match: 5})
	c.Now += 2 * c.ElectionTimeout
	if n := entriesToN2(c); n != 0 {
		t.Errorf("%d entries for an unresponsive peer", n)
	}
	replyFromN2(c, AppendReply{Success: true, Match: 5})
	if n := entriesToN2(c); n != 4 {
		t.Errorf("%d entries after the reply", n)
	}
}
