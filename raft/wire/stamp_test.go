package wire

import (
	"math"
	"strings"
	"testing"
	"time"

	"maelraft/raft"
	"maelraft/raft/core"
)

// sampleStamp is the stamp of sampleMessages.
var sampleStamp = stampOf(1_000_000, 7, 9, 10)

// stampOf returns a stamp with the given microseconds.
func stampOf(sentAt, echo, mean, deviation time.Duration) raft.Stamp {
	const unit = time.Microsecond
	trip := raft.RoundTrip{Mean: mean * unit, Deviation: deviation * unit}
	return raft.Stamp{SentAt: sentAt * unit, Echo: echo * unit, RoundTrip: trip}
}

func bodyWithTimes(times string) []byte {
	return []byte(`{"type":"stale_term","term":1,"message":{},"times":` + times + `}`)
}

func TestStampIsRoundedDownButNotToZero(t *testing.T) {
	for _, c := range []struct{ nanoseconds, microseconds time.Duration }{
		{0, 0},
		{1, 1},
		{999, 1},
		{1000, 1},
		{1999, 1},
		{2000, 2},
		{-2000, -2},
		{math.MaxInt64, math.MaxInt64 / 1000},
		{math.MinInt64, math.MinInt64 / 1000},
	} {
		n, want := c.nanoseconds, c.microseconds
		m := raft.Message{Body: core.StaleReply{}}
		m.Stamp = raft.Stamp{SentAt: n, Echo: n, RoundTrip: raft.RoundTrip{Mean: n, Deviation: n}}
		text, _ := AppendBody(nil, m, JSONCommands)
		got, err := ParseBody(text)
		if err != nil || got.Stamp != stampOf(want, want, want, want) {
			t.Errorf("%d ns: %s is read as %+v, %v", n, text, got.Stamp, err)
		}
	}
}

func TestStampMayHaveWhiteSpace(t *testing.T) {
	got, err := ParseBody(bodyWithTimes(" [ 1,\t2 ,\r\n3, 4 ] "))
	if err != nil || got.Stamp != stampOf(1, 2, 3, 4) {
		t.Errorf("got %+v, %v", got.Stamp, err)
	}
}

func TestMalformedStampIsRefused(t *testing.T) {
	for _, times := range []string{
		`1`, `null`, `"1,2,3,4"`, `{"SentAt":1}`, `[]`, `[1,2,3]`, `[1,2,3,4,5]`, `[[1,2,3,4]]`,
		`[1,2,3,[4]]`, `[1,2,3,"4"]`, `[1,2,3,null]`, `[1.5,2,3,4]`, `[1e3,2,3,4]`,
		`[9223372036854776,2,3,4]`, `[1,-9223372036854776,3,4]`,
	} {
		m, err := ParseBody(bodyWithTimes(times))
		if err == nil || !strings.Contains(err.Error(), "times") {
			t.Errorf("%s is read as %+v, %v", times, m.Stamp, err)
		}
	}
}
