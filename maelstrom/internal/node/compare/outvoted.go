package compare

import (
	"context"
	"slices"

	"maelraft/maelstrom/internal/backend"
)

// A member is outvoted if a majority of all members has another state, and runs the same build. It
// stays so until it is part of a majority. The leader announces both in its polls.

// Ruling says whether a run of a member was outvoted at an index, or was part of a majority.
type Ruling struct {
	ID       string `json:"id"`
	Run      uint64 `json:"run"`
	Index    uint64 `json:"index"`
	Outvoted bool   `json:"outvoted,omitempty"`
}

// rulings leaves out the members of which neither is certain. Unlike a verdict, a ruling counts the
// members without a hash, because those could turn the majority.
func (r round) rulings() (rulings []Ruling) {
	isMajority := func(matches func(Answer) bool) bool { return 2*r.count(matches) > len(r.answers) }
	for _, a := range r.answers {
		hasMajorityOfItsBuild := r.has(func(other memberAnswer) bool {
			return isMajority(func(b Answer) bool { return b.Hash == other.Hash && b.Build == a.Build })
		})
		switch {
		case isMajority(func(b Answer) bool { return b.Hash == a.Hash }):
			rulings = append(rulings, Ruling{a.ID, a.Run, r.Index, false})
		case hasMajorityOfItsBuild && r.judgeMember(a).Verdict == backend.Differs:
			rulings = append(rulings, Ruling{a.ID, a.Run, r.Index, true})
		}
	}
	return rulings
}

// announce polls each member whose ruling has changed, so that it has taken effect when Compare
// returns. The regular polls repeat the rulings, in case that message is lost.
func (c *Comparer) announce(ctx context.Context, r round) {
	rulings := r.rulings()
	c.mu.Lock()
	c.rulings = rulings
	c.mu.Unlock()
	for _, ruling := range rulings {
		isNews := func(a memberAnswer) bool {
			return a.ID == ruling.ID && a.Outvoted != ruling.Outvoted
		}
		if r.has(isNews) {
			_, _ = c.poll(ctx, ruling.ID) // if the leadership has ended, the next leader compares
		}
	}
}

// Accept adopts the ruling on this run of the node, unless it has a later one.
func (c *Comparer) Accept(rulings []Ruling, run uint64) {
	i := slices.IndexFunc(rulings, func(r Ruling) bool { return r.ID == c.self && r.Run == run })
	c.mu.Lock()
	defer c.mu.Unlock()
	if i >= 0 && rulings[i].Index >= c.ruledAt {
		c.ruledAt = rulings[i].Index
		c.setOutvoted(rulings[i].Outvoted)
	}
}

// IsOutvoted reports whether this node must refuse clients.
func (c *Comparer) IsOutvoted() bool { return c.outvoted.Load() }

func (c *Comparer) setOutvoted(is bool) {
	switch was := c.outvoted.Swap(is); {
	case is && !was:
		c.log.Warn("this node refuses clients, because its state differs from that of the majority",
			"remedy", differenceRemedy)
	case was && !is:
		c.log.Warn("this node serves clients again")
	}
}
