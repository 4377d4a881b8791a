package compare

import (
	"fmt"
	"slices"
	"time"

	"maelraft/maelstrom/internal/backend"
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
	return !slices.ContainsFunc(r.answers, func(a memberAnswer) bool {
		return a.Hash != "" && r.count(func(b Answer) bool { return b.Hash != a.Hash }) > 0
	})
}

func (r round) hasLateAnswer() bool {
	return slices.ContainsFunc(r.answers, func(a memberAnswer) bool { return a.Late })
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
		m := backend.Compared{Name: a.Name, ID: a.ID, Hash: a.Hash}
		m.Verdict, m.Reason = r.judgeMember(a.Answer)
		if m.Verdict != backend.Same && c.Verdict != backend.Differs {
			c.Verdict = m.Verdict
		}
		c.Members = append(c.Members, m)
	}
	return c
}

// judgeMember calls a member the same if more than half of the hashes are equal to its own. Any
// other member differs, but only a member of its own build can show that: two versions of a service
// may encode equal states differently.
func (r round) judgeMember(a Answer) (verdict backend.Verdict, reason string) {
	equal := r.count(func(b Answer) bool { return b.Hash == a.Hash })
	switch {
	case a.Hash == "":
		return backend.Unknown, a.Error
	case r.hashes() == 1:
		return backend.Unknown, "no other member has given a hash"
	case 2*equal > r.hashes() && r.After > 0:
		return backend.Same, fmt.Sprintf("without the stored replies up to index %d", r.After)
	case 2*equal > r.hashes():
		return backend.Same, ""
	case r.count(func(b Answer) bool { return b.Hash != a.Hash && b.Build == a.Build }) > 0:
		return backend.Differs, ""
	}
	return backend.Unknown, "another hash, but also another build of the program"
}
