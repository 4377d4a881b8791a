package logs

import (
	"cmp"
	"slices"
	"time"

	"maelraft/internal/bench/history"
)

// WorstLag is the name of a figure: the longest time by which a client's view of a log was out of
// date when it polled.
const WorstLag = "worst-realtime-lag"

// growth is the time at which a log was first known to reach an offset.
type growth struct {
	offset int64
	since  time.Duration
}

// grow returns the growth of a log, ordered by both offset and time.
func (l *log) grow() (all []growth) {
	highest := int64(-1)
	for _, s := range history.ByReturn(l.observations) {
		for _, m := range s.messages {
			if m.Offset > highest {
				highest = m.Offset
				all = append(all, growth{m.Offset, s.Returned.Time})
			}
		}
	}
	return all
}

// worstLag computes WorstLag over all polls and all keys assigned to the polling client.
func (all logs) worstLag(steps []Step) (worst time.Duration) {
	grown := map[string][]growth{}
	for key, l := range all {
		grown[key] = l.grow()
	}
	clients := clients{}
	for _, s := range steps {
		c := clients.of(s.Process)
		switch did := s.Did.(type) {
		case Assign:
			c.assign(did)
		case Poll:
			for _, part := range did.Parts {
				c.advance(part)
			}
			for key, next := range c.next {
				if did.Parts != nil {
					worst = max(worst, s.Invoked.Time-reached(grown[key], next, s.Invoked.Time))
				}
			}
		}
	}
	return worst
}

// reached returns the time at which the log was first known to reach offset, or now if that is
// earlier.
func reached(all []growth, offset int64, now time.Duration) time.Duration {
	i, _ := slices.BinarySearchFunc(all, offset, func(g growth, offset int64) int {
		return cmp.Compare(g.offset, offset)
	})
	if i == len(all) {
		return now
	}
	return min(all[i].since, now)
}
