package logs

import (
	"maps"
	"math"
	"slices"

	"maelraft/internal/bench/history"
)

// commits holds the offset commits of one key that may have taken effect.
type commits struct {
	all    []commit
	known  map[int64]bool // their offsets
	latest *commit        // the acknowledged commit that was invoked last, or nil
}

type commit struct {
	*history.Op
	offset int64
}

// least returns the lowest committed offset that a node may list at the end. A node may keep either
// the highest offset or the latest one, so any commit that may have been the latest is acceptable.
func (c commits) least() int64 {
	offset := int64(math.MaxInt64)
	for _, one := range c.all {
		if !one.Before(c.latest.Op) {
			offset = min(offset, one.offset)
		}
	}
	return offset
}

// proveLoss returns the proof that a listing is out of date: the latest commit follows all those of
// the listed offset.
func (c commits) proveLoss(listing *history.Op, listed int64) proof {
	p := proof{ops: []*history.Op{c.latest.Op, listing}, blamed: []*history.Op{listing}}
	for _, one := range c.all {
		if one.offset == listed {
			p.cited = append(p.cited, one.Op)
		}
	}
	return p
}

func collectCommits(steps []Step) map[string]commits {
	all := map[string]commits{}
	for _, s := range steps {
		did, ok := s.Did.(Commit)
		if !ok || s.Outcome == history.Fail {
			continue
		}
		for key, offset := range did.Offsets {
			c, ok := all[key]
			if !ok {
				c.known = map[int64]bool{}
			}
			c.all, c.known[offset] = append(c.all, commit{s.Op, offset}), true
			if s.Outcome == history.OK {
				c.latest = &commit{s.Op, offset}
			}
			all[key] = c
		}
	}
	return all
}

// checkCommits requires that the final listings include the acknowledged commits, and only offsets
// that a client committed.
func (r *reading) checkCommits(steps []Step) {
	all := collectCommits(steps)
	for _, s := range steps {
		list, ok := s.Did.(List)
		if !ok || s.Outcome != history.OK {
			continue
		}
		for _, key := range list.Keys {
			r.checkListed(s.Op, key, list, all[key])
		}
		for _, key := range slices.Sorted(maps.Keys(list.Offsets)) {
			if !slices.Contains(list.Keys, key) {
				r.report(UnaskedKey, r.of(key), unknownOffset, against(s.Op),
					"%s lists a committed offset of key %s, which was not requested", who(s.Op), key)
			}
		}
	}
}

// checkListed checks the committed offset that a node lists for one key.
func (r *reading) checkListed(op *history.Op, key string, list List, c commits) {
	offset, listed := list.Offsets[key]
	switch {
	case listed && !c.known[offset]:
		r.report(PhantomCommit, r.of(key), offset, against(op),
			"%s lists offset %d of key %s as committed, but no client committed it", who(op), offset, key)
	case c.latest == nil:
	case !listed && c.least() == 0: // a client without a committed offset starts at 0 too
	case !listed:
		r.report(LostCommit, r.of(key), c.least(), c.proveLoss(op, 0),
			"%s acknowledged a committed offset of key %s, but %s lists none at the end",
			who(c.latest.Op), key, who(op))
	case offset < c.least():
		r.report(LostCommit, r.of(key), offset, c.proveLoss(op, offset),
			"%s lists offset %d of key %s as committed, but %d was committed after that",
			who(op), offset, key, c.latest.offset)
	}
}
