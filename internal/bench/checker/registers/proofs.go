package registers

import (
	"fmt"
	"math"
	"slices"
	"sort"

	"maelraft/internal/bench/history"
)

// findImpossibleValue looks for a result that is impossible in every order: a value that was not
// written in time, or that was overwritten before the operation began. It returns the violation
// that completed first, or nil. It takes O(n log n) time however the operations overlap.
func findImpossibleValue(ops []*Access, rd reading) *violation {
	u := indexUpdates(ops)
	var first *violation
	for _, o := range ops {
		if first != nil && o.Op.Returned.Index >= first.culprit.Op.Returned.Index {
			continue
		}
		if reason, evidence := u.refute(observe(o, rd)); reason != "" {
			first = &violation{
				reading: rd, culprit: o, window: everything, reason: reason, evidence: evidence,
			}
		}
	}
	return first
}

// updates indexes the writes and compare-and-sets of one key. All lists are in order of invocation.
type updates struct {
	// sources has, for each value, the operations that may have stored it and that end later than
	// all earlier ones.
	sources map[string][]*Access
	// certain has the operations that stored a value and that end earlier than all later ones.
	certain []*Access
	// failed has, for each value, the operations that failed to store it.
	failed map[string][]*Access
}

func indexUpdates(ops []*Access) updates {
	u := updates{sources: map[string][]*Access{}, failed: map[string][]*Access{}}
	for _, o := range ops {
		if o.F != Read && o.Op.Outcome == history.Fail {
			u.failed[o.To] = append(u.failed[o.To], o)
		}
		if !o.mayChange() {
			continue
		}
		if list := u.sources[o.To]; len(list) == 0 || o.end() > list[len(list)-1].end() {
			u.sources[o.To] = append(list, o)
		}
		if o.Op.Outcome == history.OK {
			for len(u.certain) > 0 && u.certain[len(u.certain)-1].end() > o.end() {
				u.certain = u.certain[:len(u.certain)-1]
			}
			u.certain = append(u.certain, o)
		}
	}
	return u
}

// end returns the last event at which the operation can take effect.
func (a *Access) end() int {
	if a.Op.Outcome == history.Info {
		return math.MaxInt
	}
	return a.Op.Returned.Index
}

// split returns the operations that were invoked up to an event, and those invoked after it.
func split(ops []*Access, event int) (before, after []*Access) {
	i := sort.Search(len(ops), func(i int) bool { return ops[i].Op.Invoked.Index > event })
	return ops[:i], ops[i:]
}

// refute says why the register cannot have held the value that s saw, and returns the operations
// that show it. The reason is "" if there is no direct proof.
func (u updates) refute(s step) (reason string, evidence []*Access) {
	value := s.to
	switch s.act {
	case actForbidden:
		return s.access.mention() + " returned null, which the protocol does not allow", nil
	case actCAS:
		value = s.from
	case actRead:
	default:
		return "", nil
	}
	stored := math.MinInt // no operation can have stored the value after this event
	if sources, _ := split(u.sources[value], s.returned); len(sources) > 0 {
		evidence = sources[len(sources)-1:]
		stored = evidence[0].end()
	} else if value != absent {
		return u.unwritten(s, value)
	}
	later := u.overwriter(stored, s)
	if later == nil {
		return "", nil
	}
	evidence = append(slices.Clone(evidence), later)
	if value == absent {
		return s.access.mention() + " found no value after an update", evidence
	}
	return fmt.Sprintf("%s is stale: %s was overwritten before it began",
		s.access.mention(), value), evidence
}

// overwriter returns an update that took effect after an event and before s began, or nil.
func (u updates) overwriter(event int, s step) *Access {
	_, later := split(u.certain, event)
	if len(later) == 0 || later[0].end() >= s.invoked {
		return nil
	}
	return later[0]
}

// unwritten describes an operation that saw a value that no operation can have stored by then.
func (u updates) unwritten(s step, value string) (reason string, evidence []*Access) {
	saw := fmt.Sprintf("%s saw %s", s.access.mention(), value)
	later := u.sources[value][:min(len(u.sources[value]), 1)]
	if failed, _ := split(u.failed[value], s.returned); len(failed) > 0 {
		evidence = slices.Concat(failed[len(failed)-1:], later)
		return saw + ", the value of an update that failed", evidence
	}
	if len(later) > 0 {
		return saw + " before its update began", later
	}
	return saw + ", which no operation had written", nil
}
