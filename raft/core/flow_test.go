package core

import "testing"

// entriesToN2 lets a heartbeat interval pass, and returns how many entries the leader sends to n2.
func entriesToN2(c *Core) int {
	c.Now += c.Heartbeat
	return entriesToN2AtOnce(c)
}

func entriesToN2AtOnce(c *Core) (n int) {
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

// The leader does not wait until a full pipeline is empty.
func TestEachAcknowledgementMakesRoomInThePipeline(t *testing.T) {
	c := node(0)
	lead(c)
	command := make([]byte, MaxUnacknowledged/4)
	for range 10 {
		c.Append(Entry{Command: command})
	}
	entriesToN2(c)
	replyFromN2(c, AppendReply{Success: true, Match: 2})
	if n := entriesToN2AtOnce(c); n != 1 {
		t.Errorf("%d entries follow the acknowledgement of one", n)
	}
}

// Extensions set these two fields: Probing for a witness, and Held for a spared follower.
func TestEntriesWaitForTheHeartbeat(t *testing.T) {
	for _, flow := range []Flow{{Probing: true}, {Held: true}} {
		c := node(0)
		lead(c)
		c.Progress("n2").Flow = flow
		c.Append(Entry{})
		if n := entriesToN2AtOnce(c); n != 0 {
			t.Errorf("%+v: %d entries precede the heartbeat", flow, n)
		}
		if n := entriesToN2(c); n != 1 {
			t.Errorf("%+v: the heartbeat has %d entries", flow, n)
		}
	}
}

// The leader sends the lost entries again, and its commit index does not follow matchIndex down.
func TestFollowerLosesAcknowledgedEntries(t *testing.T) {
	c := node(0)
	lead(c)
	c.Append(Entry{})
	c.EntriesSaved(c.TakeBatch().Entries)
	stored := AppendReply{Success: true, Match: 2}
	deliver(c, "n2", 1, stored)
	deliver(c, "n3", 1, stored)
	replyFromN2(c, AppendReply{PrevIndex: 2, Match: 1, MatchTerm: 1})
	if n := entriesToN2(c); n != 1 {
		t.Errorf("%d entries are sent after the loss of one", n)
	}
	if deliver(c, "n3", 1, stored); c.Commit != 2 {
		t.Errorf("commitIndex is %d, want 2", c.Commit)
	}
}

func TestRejectionNeverRaisesMatchIndex(t *testing.T) {
	c := node(0)
	lead(c)
	replyFromN2(c, AppendReply{Success: true, Match: 1})
	c.Append(Entry{})
	replyFromN2(c, AppendReply{PrevIndex: 1, Match: 2, MatchTerm: 1})
	if match := c.Progress("n2").Match; match > 1 {
		t.Errorf("matchIndex is %d", match)
	}
}

func TestProbesMoveBackUntilOneSucceeds(t *testing.T) {
	c := node(3, 1, 2, 3)
	lead(c)
	for _, step := range []struct {
		reply AppendReply
		want  int
	}{
		{AppendReply{PrevIndex: 3, Match: 2, MatchTerm: 2}, 2},
		{AppendReply{PrevIndex: 3, Match: 2, MatchTerm: 2}, 0}, // a duplicate
		{AppendReply{PrevIndex: 2, Match: 1, MatchTerm: 1}, 3},
		{AppendReply{Success: true, PrevIndex: 1, Match: 4}, 0},
	} {
		replyFromN2(c, step.reply)
		if n := entriesToN2AtOnce(c); n != step.want {
			t.Errorf("%d entries follow %+v, want %d", n, step.reply, step.want)
		}
	}
}

// A follower that lacks the last compacted entry needs a snapshot, which an extension sends.
func TestCompactedEntriesAreNotSent(t *testing.T) {
	for match, want := range []int{0, 0, 0, 1} {
		c := node(1)
		c.Restore(3, 1, c.Config)
		lead(c)
		replyFromN2(c, AppendReply{PrevIndex: 3})
		c.Progress("n2").SentAt = c.Now // the extension also sends the heartbeats
		replyFromN2(c, AppendReply{Success: true, Match: Index(match)})
		if n := entriesToN2AtOnce(c); n != want {
			t.Errorf("%d entries for a follower with %d, want %d", n, match, want)
		}
	}
}

// Otherwise a request with many configurations could exceed the size of a message.
func TestAddressesCountTowardTheSize(t *testing.T) {
	c := node(1)
	config := &Configuration{Index: 1, Voters: five, Addresses: map[NodeID]string{"n2": "address"}}
	c.Load([]Entry{{Index: 1, Term: 1, Config: config}})
	if got, least := c.Log.Bytes(0, 1), entryOverhead+len("address"); got < least {
		t.Errorf("the entry counts as %d bytes, want at least %d", got, least)
	}
}
