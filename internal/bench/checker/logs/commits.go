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
	latest *history.Op    // the acknowledged commit that was invoked last, or nil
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
		if !one.Before(c.latest) {
			offset = min(offset, one.offset)
		}
	}
	return offset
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
				c.latest = s.Op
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
				r.report(UnaskedKey, r.of(key), unknownOffset, []*history.Op{s.Op},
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
		r.report(PhantomCommit, r.of(key), offset, []*history.Op{op},
			"%s lists offset %d of key %s as committed, but no client committed it", who(op), offset, key)
	case c.latest == nil:
	case !listed && c.least() == 0: // a client without a committed offset starts at 0 too
	case !listed:
		r.report(LostCommit, r.of(key), c.least(), []*history.Op{c.latest, op},
			"%s acknowledged a committed offset of key %s, but %s lists none at the end",
			who(c.latest), key, who(op))
	case offset < c.least():
		r.report(LostCommit, r.of(key), offset, []*history.Op{c.latest, op},
			"%s lists offset %d of key %s as committed, but %d was committed after that",
			who(op), offset, key, c.least())
	}
}
