package compare

import (
	"fmt"
	"slices"
	"time"

	"maelraft/maelstrom/internal/backend"
)

const (
	// To replace a member is no way back: the new one replays the leader's log, and may differ again.
	differenceRemedy = "The usual causes are an Apply that is not deterministic, a request that " +
		"was sent before an upgrade was complete, and a Snapshot that omits state, or that encodes " +
		"equal states differently, as gob can. The majority need not be right. Restart " +
		"no node. Stop the clients, take a backup of each state, fix the service, and restore all " +
		"members from one backup, into new directories (docs/cluster/troubleshooting.md)."
	buildRemedy = "That is harmless if the builds encode the state differently. Otherwise the " +
		"states differ. Compare reads at these members before you upgrade another, and take a " +
		"backup at the one that is right. A comparison is certain only if all members run the " +
		"same executable file."
	unstableReason = "Snapshot gives different bytes for one state; sort the keys of maps"
)

// round has the answers of all members to one request.
type round struct {
	Request
	answers []memberAnswer
}

type memberAnswer struct {
	backend.Member
	Answer
}

// has reports whether any answer matches.
func (r round) has(matches func(memberAnswer) bool) bool {
	return slices.ContainsFunc(r.answers, matches)
}

// count returns how many members have given a hash, and match.
func (r round) count(matches func(Answer) bool) (n int) {
	for _, a := range r.answers {
		if a.Hash != "" && matches(a.Answer) {
			n++
		}
	}
	return n
}

func (r round) hashes() int { return r.count(func(Answer) bool { return true }) }

// agrees reports whether no two hashes differ.
func (r round) agrees() bool {
	return !r.has(func(a memberAnswer) bool {
		return a.Hash != "" && r.count(func(b Answer) bool { return b.Hash != a.Hash }) > 0
	})
}

func (r round) hasLateAnswer() bool {
	return r.has(func(a memberAnswer) bool { return a.Late })
}

// slowest returns the longest time that a member has taken for its hash.
func (r round) slowest() (took time.Duration) {
	for _, a := range r.answers {
		took = max(took, a.Took)
	}
	return took
}

// restored returns the index after which every member has executed the commands itself.
func (r round) restored() (index uint64) {
	for _, a := range r.answers {
		index = max(index, a.Restored)
	}
	return index
}

// judge returns the verdicts. A round that is not thorough must agree.
func (r round) judge() *backend.Comparison {
	c := &backend.Comparison{Index: r.Index, Verdict: backend.Same}
	for _, a := range r.answers {
		c.Add(r.judgeMember(a))
	}
	return c
}

// judgeMember calls a member the same if more than half of the hashes are equal to its own. Any
// other member differs, but only a member of its own build can show that: two versions of a service
// may encode equal states differently.
func (r round) judgeMember(a memberAnswer) backend.Compared {
	m := backend.Compared{
		Name: a.Name, ID: a.ID, Run: a.Run, Hash: a.Hash, Verdict: backend.Unknown,
	}
	equal := r.count(func(b Answer) bool { return b.Hash == a.Hash })
	isMajority := equal > 1 && 2*equal > r.hashes()
	isUnstable := func(b memberAnswer) bool { return b.Unstable }
	switch {
	case a.Unstable:
		m.Reason = unstableReason
	case a.Hash == "":
		m.Reason = a.Error
	case !isMajority && r.has(isUnstable):
		m.Reason = unstableReason // its own captures may have been equal by chance
	case r.hashes() == 1:
		m.Reason = "no other member has given a hash"
	case isMajority:
		m.Verdict = backend.Same
		if r.After > 0 {
			m.Reason = fmt.Sprintf("without the stored replies up to index %d", r.After)
		}
	case r.count(func(b Answer) bool { return b.Hash != a.Hash && b.Build == a.Build }) > 0:
		m.Verdict, m.Remedy = backend.Differs, differenceRemedy
	default:
		m.Reason, m.Remedy = "another hash, from another build of the program", buildRemedy
	}
	return m
}
