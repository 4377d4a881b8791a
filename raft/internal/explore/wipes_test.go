package explore

import (
	"testing"

	"maelraft/raft"
)

// Each search starts where a wiped node has forgotten something that could still do harm.

// n2 has voted for n1, and n3 campaigns in the same term.
func TestWipedVoter(t *testing.T) {
	b := Bounds{Terms: 2, Wipes: 1, InFlight: 8}
	b.Prefix = "n1 times out; n3 times out; n1 -> n2: VoteRequest; n2 -> n1: VoteReply; n2 loses"
	explore(t, b, 7, 14)
}

// Only n1 and n2 had an acknowledged write. n3 campaigns, and n2 may crash while it recovers.
func TestWipedCopy(t *testing.T) {
	const (
		wiped = answered + "; n3 times out; n2 loses"
		asked = wiped + "; n2 -> n1: RecoveryRequest; n2 -> n3: RecoveryRequest" +
			"; n1 -> n2: RecoveryReply; n3 -> n2: RecoveryReply"
		askedAgain = asked + "; n2 times out; n2 -> n1: RecoveryRequest; n2 -> n3: RecoveryRequest" +
			"; n1 -> n2: RecoveryReply; n3 -> n2: RecoveryReply"
	)
	for name, prefix := range map[string]string{
		"while it asks":   wiped + "; n3 times out",
		"in its new term": asked + "; n3 times out; n3 times out",
		"asking again":    askedAgain + "; n3 times out",
	} {
		t.Run(name, func(t *testing.T) {
			b := Bounds{Terms: 3, Writes: 1, LongWrites: true, Wipes: 1, Crashes: 1, InFlight: 14}
			b.Prefix = prefix
			explore(t, b, 6, 14)
		})
	}
}

// n3 has helped to depose n1, which has not noticed, and has a write to replicate.
func TestWipedVoterOfALaterLeader(t *testing.T) {
	b := Bounds{Terms: 3, Writes: 1, Reads: 1, Ticks: 1, Wipes: 1, InFlight: 9}
	b.Prefix = settled + elected + "; n3 loses; n1 is asked to write"
	explore(t, b, 6, 12)
}

// The first leader is wiped while its entries are in flight, so all logs are empty for a while.
// With early commit, a follower that gets those entries commits them by itself.
func TestWipedFirstLeader(t *testing.T) {
	b := Bounds{Terms: 3, Wipes: 1, EarlyCommit: true, InFlight: 8}
	b.Prefix = leads + "; n1 loses; n1 -> n2: RecoveryRequest; n1 -> n3: RecoveryRequest" +
		"; n2 -> n1: RecoveryReply; n3 -> n1: RecoveryReply"
	explore(t, b, 6, 14)
}

// No node knows that the cluster is new, and one is wiped at any time.
func TestFounding(t *testing.T) {
	b := Bounds{Nodes: 2, UnknownStart: true, Terms: 3, Wipes: 1, Crashes: 1, InFlight: 6}
	explore(t, b, 8, 18)
}

// n2 has been removed, but n3 has not heard of that, and may still campaign with the old voters.
func TestWipedNonVoter(t *testing.T) {
	b := Bounds{Terms: 2, Ticks: 1, Wipes: 1, InFlight: 12}
	b.Changes = []raft.Change{replace("n1")}
	b.Prefix = changing + "; n1 -> n2: AppendRequest in term 1, commit 1, after 1 of term 1: (2" +
		"; n2 -> n1: AppendReply; n2 loses; n2 -> n1: RecoveryRequest; n1 -> n2: RecoveryReply"
	explore(t, b, 5, 12)
}
