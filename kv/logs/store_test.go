package logs

import (
	"bytes"
	"maps"
	"math"
	"math/rand/v2"
	"strconv"
	"testing"

	"maelraft/kv"
	"maelraft/kv/internal/machinetest"
	"maelraft/kv/internal/state"
)

type offsets = map[string]int64

func send(key, message string) Command {
	return Command{Op: Send, Key: key, Message: machinetest.Value(message)}
}

func commit(o offsets) Command { return Command{Op: Commit, Offsets: o} }

func poll(s *Store, o offsets) map[string][]Message {
	return s.Query(Command{Op: Poll, Offsets: o}).Messages
}

func TestSendAndPoll(t *testing.T) {
	s := New()
	for i, key := range []string{"a", "b", "a", "b", "a", "b"} {
		if r := s.Apply(send(key, strconv.Itoa(i))); r.Status != kv.OK || r.Offset != int64(i/2) {
			t.Errorf("send %d: %+v", i, r)
		}
	}
	for _, c := range []struct {
		from offsets
		want string
	}{
		{offsets{"a": 1}, `{"a":[{"offset":1,"value":2},{"offset":2,"value":4}]}`},
		{offsets{"a": 3, "b": 2, "c": 0}, `{"b":[{"offset":2,"value":5}]}`},
		{offsets{"a": math.MaxInt64}, `{}`},
		{nil, `{}`},
	} {
		if got := state.Marshal(poll(s, c.from)); string(got) != c.want {
			t.Errorf("poll %v = %s, want %s", c.from, got, c.want)
		}
	}
}

func TestPollLimitsMessagesPerKey(t *testing.T) {
	s := New()
	for range MaxPollMessages + 1 {
		s.Apply(send("a", "1"))
	}
	s.Apply(send("b", "1"))
	got := poll(s, offsets{"a": 0, "b": 0})
	if len(got["a"]) != MaxPollMessages || len(got["b"]) != 1 {
		t.Errorf("polled %d messages of a and %d of b", len(got["a"]), len(got["b"]))
	}
}

func TestPollLimitsBytes(t *testing.T) {
	s, large := New(), machinetest.ValueOfSize("", MaxPollBytes/2+1)
	for _, key := range []string{"a", "b", "b", "c"} {
		s.Apply(Command{Op: Send, Key: key, Message: large})
	}
	got := poll(s, offsets{"a": 0, "b": 0, "c": 0})
	if len(got) != 2 || len(got["a"]) != 1 || len(got["b"]) != 1 {
		t.Errorf("polled %d, %d and %d messages", len(got["a"]), len(got["b"]), len(got["c"]))
	}
}

func TestCommitNeverLowersOffset(t *testing.T) {
	s := New()
	s.Apply(commit(offsets{"a": 5, "b": 0, "c": 1}))
	s.Apply(commit(offsets{"a": 3, "c": 2}))
	got := s.Query(Command{Op: ListCommitted, Keys: []string{"a", "b", "c", "d"}}).Offsets
	if want := (offsets{"a": 5, "b": 0, "c": 2}); !maps.Equal(got, want) {
		t.Errorf("listed %v, want %v", got, want)
	}
}

func TestRejectedCommandChangesNothing(t *testing.T) {
	const each = 1 + state.Overhead // a key or a message of one character
	s := newStore(4 * each)
	s.Apply(send("a", "1"))
	s.Apply(commit(offsets{"a": 0}))
	before := s.Snapshot()
	for _, c := range []struct {
		command Command
		want    kv.Status
	}{
		{Command{Op: "no_such_op"}, kv.Invalid},
		{Command{Op: Send, Key: "a"}, kv.Invalid},
		{send("\xff", "1"), kv.Invalid},
		{commit(offsets{"\xff": 1}), kv.Invalid},
		{commit(offsets{"a": 1, "b": -1}), kv.Invalid},
		{Command{Op: Poll, Offsets: offsets{"a": -1}}, kv.Invalid},
		{send("a", "10"), kv.Full},
		{send("b", "1"), kv.Full},
		{commit(offsets{"a": 1, "b": 1, "c": 1}), kv.Full},
	} {
		if got := s.Apply(c.command).Status; got != c.want || !bytes.Equal(s.Snapshot(), before) {
			t.Errorf("%+v: %s, want %s; state %s", c.command, got, c.want, s.Snapshot())
		}
	}
	for _, fits := range []Command{send("a", "2"), commit(offsets{"a": 1})} {
		if got := s.Apply(fits).Status; got != kv.OK {
			t.Errorf("%+v: %s", fits, got)
		}
	}
}

func TestCopiesAgree(t *testing.T) {
	keys := []string{"", "a", "<\u2028", "\x00\""}
	small := func() *Store { return newStore(800) } // so that both must agree on what fits
	machinetest.Check(t, small, func(random *rand.Rand) Command {
		key := keys[random.IntN(len(keys))]
		return Command{
			Op:  []kv.Op{Send, Send, Poll, Commit, ListCommitted}[random.IntN(5)],
			Key: key, Message: machinetest.RandomValue(random),
			Offsets: offsets{key: random.Int64N(5) - 1}, Keys: keys,
		}
	})
}

func FuzzRestore(f *testing.F) {
	machinetest.FuzzRestore(f, func() *Store { return newStore(400) },
		`{"logs":{"a":[1,null]},"committed":{"b":0}}`,
		`{"logs":{"a":[]},"committed":{}}`,
		`{"logs":{},"committed":{"a":-1}}`,
		`{"logs":{"a":[1,2,3,4,5,6]},"committed":{}}`,
		`{"logs":{"b":[1],"a":[1]},"committed":{}}`,
		`{"logs":null,"committed":null}`)
}
