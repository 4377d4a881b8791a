package logs

import (
	"maps"
	"slices"

	"maelraft/internal/bench/history"
)

// log holds all observations of one key.
type log struct {
	key          string
	values       map[string]*value
	order        []*value                // the values, in order of first observation
	at           map[int64][]*value      // by offset; a correct log has one value per offset
	offsets      []int64                 // the occupied offsets, sorted
	seen         map[Message]*history.Op // the first send or poll that showed a message
	observations []observation           // in order of invocation
	ends         []*history.Op           // the final operations that polled the whole log
}

// observation is the messages of one log that an operation sent or polled.
type observation struct {
	*history.Op
	sent     bool // rather than polled
	messages []Message
}

// value is a message, independent of its offset.
type value struct {
	text    string
	sent    *history.Op // nil if no client sent it
	offsets []int64     // where it was observed, sorted; one offset in a correct log
	polled  *history.Op // of the polls that returned it, the first to be invoked, or nil
	soonest *history.Op // of those polls, the first to complete
	rank    int         // its index in log.offsets; used by the official check
}

// acknowledged reports whether the send of the value succeeded.
func (v *value) acknowledged() bool { return v.sent != nil && v.sent.Outcome == history.OK }

// addPoll records a poll that returned the value. Polls are added in order of invocation.
func (v *value) addPoll(op *history.Op) {
	if v.polled == nil {
		v.polled, v.soonest = op, op
	}
	if op.Returned.Index < v.soonest.Returned.Index {
		v.soonest = op
	}
}

// ops returns the send and the first poll of the value, where they exist.
func (v *value) ops() []*history.Op {
	all := []*history.Op{v.sent, v.polled}
	return slices.DeleteFunc(all, func(op *history.Op) bool { return op == nil })
}

// logs holds the log of each key.
type logs map[string]*log

func collect(steps []Step) logs {
	all := logs{}
	for _, s := range steps {
		switch did := s.Did.(type) {
		case Assign:
			for _, key := range did.Keys {
				if did.Rewind && s.Phase == history.Final && s.Outcome == history.OK {
					l := all.of(key)
					l.ends = append(l.ends, s.Op)
				}
			}
		case Send:
			l := all.of(did.Key)
			l.value(did.Value).sent = s.Op
			if s.Outcome == history.OK {
				l.observations = append(l.observations,
					observation{s.Op, true, []Message{did.Message}})
				l.place(did.Message, s.Op)
			}
		case Poll:
			for _, part := range did.Parts {
				l := all.of(part.Key)
				l.observations = append(l.observations, observation{s.Op, false, part.Messages})
				for _, m := range part.Messages {
					l.place(m, s.Op).addPoll(s.Op)
				}
			}
		}
	}
	for _, l := range all {
		l.offsets = slices.Sorted(maps.Keys(l.at))
		for _, v := range l.order {
			slices.Sort(v.offsets)
		}
	}
	return all
}

// of returns the log of a key.
func (all logs) of(key string) *log {
	l := all[key]
	if l == nil {
		l = &log{
			key: key, values: map[string]*value{}, at: map[int64][]*value{},
			seen: map[Message]*history.Op{},
		}
		all[key] = l
	}
	return l
}

// sorted returns the logs in order of their keys.
func (all logs) sorted() []*log {
	var logs []*log
	for _, key := range slices.Sorted(maps.Keys(all)) {
		logs = append(logs, all[key])
	}
	return logs
}

func (l *log) value(text string) *value {
	v := l.values[text]
	if v == nil {
		v = &value{text: text}
		l.values[text], l.order = v, append(l.order, v)
	}
	return v
}

// witness returns the first operation that showed a value at an offset.
func (l *log) witness(v *value, offset int64) *history.Op { return l.seen[Message{offset, v.text}] }

// place records that an operation has shown a value at an offset.
func (l *log) place(m Message, by *history.Op) *value {
	v := l.value(m.Value)
	if l.seen[m] == nil {
		l.seen[m] = by
		v.offsets = append(v.offsets, m.Offset)
		l.at[m.Offset] = append(l.at[m.Offset], v)
	}
	return v
}
