package wire

import (
	"math"
	"strconv"
	"strings"
	"time"

	"maelraft/raft"
)

// Nearly every message has a stamp. With named fields in nanoseconds it would be half of a small
// message, so it is an array of microseconds.

// stampName is the member of a body that has the stamp.
const stampName = "times"

// maxMicroseconds is the most that a time.Duration can hold.
const maxMicroseconds = int64(math.MaxInt64 / time.Microsecond)

// stamp codes a stamp, unless it is zero.
func stamp(c *coder, s *raft.Stamp) {
	if !optional(c, stampName, *s != raft.Stamp{}) {
		return
	}
	times := []*time.Duration{&s.SentAt, &s.Echo, &s.RoundTrip.Mean, &s.RoundTrip.Deviation}
	if !c.decoding {
		c.key(stampName)
		c.out = appendTimes(c.out, times)
		return
	}
	if !parseTimes(c.get(stampName), times) {
		c.reject(stampName, "a list of four integers in range")
	}
}

func appendTimes(out []byte, times []*time.Duration) []byte {
	out = append(out, '[')
	for i, t := range times {
		if i > 0 {
			out = append(out, ',')
		}
		out = strconv.AppendInt(out, microseconds(*t), 10)
	}
	return append(out, ']')
}

// microseconds rounds down, because a node ignores an echo that is ahead of its clock. But a
// positive time stays positive, because zero stands for a missing one.
func microseconds(t time.Duration) int64 {
	if t > 0 {
		return max(t.Microseconds(), 1)
	}
	return t.Microseconds()
}

// parseTimes reads a JSON array, and reports whether it has exactly one integer for each time.
func parseTimes(raw string, times []*time.Duration) bool {
	rest, isList := strings.CutPrefix(raw, "[")
	if !isList {
		return false
	}
	rest = strings.TrimSuffix(rest, "]")
	hasMore := false
	for _, t := range times {
		var element string
		element, rest, hasMore = strings.Cut(rest, ",")
		n, err := strconv.ParseInt(strings.TrimSpace(element), 10, 64)
		if err != nil || n < -maxMicroseconds || n > maxMicroseconds {
			return false
		}
		*t = time.Duration(n) * time.Microsecond
	}
	return !hasMore
}
