package raftmsg

import (
	"encoding/base64"
	"hash/maphash"
	"math"
	"strings"

	"github.com/tidwall/gjson"
)

const (
	// maxNumber bounds terms and indexes, so that sums of them cannot overflow.
	maxNumber = 1 << 53
	// maxWrappers is how many wrappers a message can have: packed around a relay.
	maxWrappers = 2
	// maxDepth is how deeply identity looks into a command.
	maxDepth = 16
)

// Decode reads the body of a message from src to dest. It reports false unless the body has the
// type of a Raft message and a term. The result shares no memory with body.
func Decode(src, dest string, body []byte) (Message, bool) {
	m := Message{From: src, To: dest}
	for range maxWrappers + 1 {
		switch m.Type = gjson.GetBytes(body, "type").Str; m.Type {
		case "packed":
			data, err := base64.StdEncoding.DecodeString(gjson.GetBytes(body, "data").Str)
			if err != nil {
				return Message{}, false
			}
			body = data
		case "relay":
			relay := gjson.ParseBytes(body)
			m.From, m.To = strings.Clone(relay.Get("from").Str), strings.Clone(relay.Get("to").Str)
			body = []byte(relay.Get("body").Raw)
		default:
			if m.Kind = lookUp(kinds, m.Type); m.Kind == 0 || !m.read(gjson.ParseBytes(body)) {
				return Message{}, false
			}
			return m, true
		}
	}
	return Message{}, false
}

// members holds the members of an object by their meaning.
type members [fieldCount]gjson.Result

// collect adds the members of an object. Those that are already present stay.
func (ms *members) collect(object gjson.Result) {
	if !object.IsObject() {
		return
	}
	object.ForEach(func(name, value gjson.Result) bool {
		if f := lookUp(fields, name.Str); !ms[f].Exists() || f == fieldNested {
			ms[f] = value
		}
		return true
	})
}

func (ms *members) number(f field) Number {
	v := &ms[f]
	if v.Type != gjson.Number || v.Num != math.Trunc(v.Num) || math.Abs(v.Num) > maxNumber {
		return Number{}
	}
	return Number{int64(v.Num), true}
}

// read fills in the fields of m's kind, and reports whether the body is a Raft message.
func (m *Message) read(body gjson.Result) bool {
	var ms members
	ms.collect(body)
	nested := ms[fieldNested]
	m.Native = nested.IsObject() && ms[fieldTerm].Exists() && !ms[fieldMsgID].Exists() &&
		body.Get("message").Exists()
	ms.collect(nested)
	if m.Native && m.Kind == PreVote {
		ms.collect(ms[fieldNested])
	}
	term := ms.number(fieldTerm)
	m.Term, m.MsgID, m.InReplyTo = term.N, ms.number(fieldMsgID), ms.number(fieldInReplyTo)
	if ms[fieldPreVote].Type == gjson.True && m.Kind <= VoteReply {
		m.Kind += PreVote - RequestVote
	}
	if m.Native && m.Kind == InstallSnapshot {
		ms[fieldLastIndex], ms[fieldLastTerm] = ms[fieldIndex], nested.Get("Term")
	}
	m.readFigure2(&ms)
	return term.Known && (m.Native || m.Kind < StaleTerm)
}

func (m *Message) readFigure2(ms *members) {
	switch m.Kind {
	case RequestVote, PreVote, InstallSnapshot:
		m.LastLogIndex, m.LastLogTerm = ms.number(fieldLastIndex), ms.number(fieldLastTerm)
	case VoteReply, PreVoteReply:
		result := ms[fieldGranted]
		if !result.Exists() {
			result = ms[fieldSuccess]
		}
		m.Granted, m.HasResult = result.Type == gjson.True, result.IsBool()
	case AppendEntries:
		m.PrevLogIndex, m.PrevLogTerm = ms.number(fieldPrevIndex), ms.number(fieldPrevTerm)
		m.LeaderCommit = ms.number(fieldCommit)
		m.readEntries(ms[fieldEntries])
	case AppendReply:
		m.Success, m.HasResult = ms[fieldSuccess].Type == gjson.True, ms[fieldSuccess].IsBool()
		m.PrevLogIndex = ms.number(fieldPrevIndex)
		if m.Success {
			m.MatchIndex = ms.number(fieldMatch)
		}
	}
}

func (m *Message) readEntries(list gjson.Result) {
	if !list.IsArray() {
		m.Opaque = list.Type != gjson.Null
		return
	}
	list.ForEach(func(_, value gjson.Result) bool {
		var ms members
		ms.collect(value)
		e := Entry{
			Index: ms.number(fieldIndex), Term: ms.number(fieldTerm),
			Config: ms[fieldConfig].Type == gjson.JSON,
		}
		if e.ID = identity(ms[fieldCommand], 0); e.ID != 0 {
			e.Command = ms[fieldCommand].Raw
		}
		m.Entries = append(m.Entries, e)
		return true
	})
}

var seed = maphash.MakeSeed()

// identity hashes a JSON value. It ignores what a node may change when it parses and prints a
// command: the order of members, the notation of numbers, and members that are empty or zero.
// Hashes are comparable within one process.
func identity(v gjson.Result, depth int) (hash uint64) {
	switch {
	case v.Type == gjson.String && v.Str != "":
		return maphash.String(seed, v.Str)
	case v.Type == gjson.Number && v.Num != 0:
		return maphash.Comparable(seed, v.Num)
	case v.Type == gjson.True:
		return 1
	case v.Type != gjson.JSON || depth == maxDepth:
		return 0
	}
	v.ForEach(func(key, value gjson.Result) bool { // in a list, key.Num is the position
		if inner := identity(value, depth+1); inner != 0 {
			member := [3]uint64{maphash.String(seed, key.Str), uint64(key.Num), inner}
			hash += maphash.Comparable(seed, member)
		}
		return true
	})
	return hash
}

// IsType reports whether a message of this type can be a Raft message, or a wrapper around one.
func IsType(name string) bool {
	return name == "packed" || name == "relay" || lookUp(kinds, name) != 0
}
