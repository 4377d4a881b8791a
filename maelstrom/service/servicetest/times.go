package servicetest

import (
	"regexp"
	"slices"
	"strconv"
	"time"
)

// A correct Decode need not survive a clock that jumps: a generator of IDs may remember the future,
// and then refuse the requests of later tests. So Check imitates a late retry on the real clock, by
// moving the times in the request into the past.

const year = 365 * 24 * time.Hour

// timePattern matches RFC 3339, and integers that are long enough to be Unix times.
var timePattern = regexp.MustCompile(
	`\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?(Z|[+-]\d\d:\d\d)|\b\d{10,19}\b`)

// ticksPerSecond has the units of Unix times, by their number of digits.
var ticksPerSecond = map[int]int64{10: 1, 13: 1e3, 16: 1e6, 19: 1e9}

// moveTimes replaces each time in a text that is later than since, and keeps its format.
func moveTimes(text string, since time.Time, move func(time.Time) time.Time) string {
	return timePattern.ReplaceAllStringFunc(text, func(match string) string {
		if t, err := time.Parse(time.RFC3339, match); err == nil && t.After(since) {
			return move(t).In(t.Location()).Format(time.RFC3339Nano)
		}
		ticks, err := strconv.ParseInt(match, 10, 64)
		perSecond := ticksPerSecond[len(match)]
		if err != nil || perSecond == 0 || ticks/perSecond <= since.Unix() {
			return match
		}
		t := move(time.Unix(ticks/perSecond, 0))
		return strconv.FormatInt(t.Unix()*perSecond+ticks%perSecond, 10)
	})
}

// movedTo moves the times that are later than since to the seconds after to, and keeps their order.
func movedTo(text string, since, to time.Time) string {
	var times []time.Time
	moveTimes(text, since, func(t time.Time) time.Time {
		times = append(times, t)
		return t
	})
	slices.SortFunc(times, time.Time.Compare)
	return moveTimes(text, since, func(t time.Time) time.Time {
		rank := slices.IndexFunc(times, t.Equal)
		return to.Truncate(time.Second).Add(time.Duration(1+rank) * time.Second)
	})
}
