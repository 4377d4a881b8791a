package raftmsg

import (
	"hash/maphash"
	"slices"

	"github.com/tidwall/gjson"
)

// LacksEntryTerms reports whether any of m's entries has no term that could be read.
func (m *Message) LacksEntryTerms() bool {
	return slices.ContainsFunc(m.Entries, func(e Entry) bool { return !e.Term.Known })
}

// readEntries sets the entries of m, which has its PrevLogIndex.
func (ms *members) readEntries(m *Message) {
	list := ms.values[fieldEntries]
	if !list.IsArray() {
		m.Opaque = list.Type != gjson.Null
		return
	}
	list.ForEach(func(_, value gjson.Result) bool {
		if value.IsArray() {
			e := readTuple(value, m.PrevLogIndex.N+1+int64(len(m.Entries)))
			e.Config = ms.given.hasChange(gjson.Parse(e.Command))
			m.Entries = append(m.Entries, e)
		} else {
			m.Entries = append(m.Entries, ms.readEntry(value, 0))
		}
		return true
	})
	m.EntriesJSON = list.Raw
}

// readEntry reads an entry that is an object, or an object inside the variant of an enum.
func (ms *members) readEntry(object gjson.Result, depth int) (e Entry) {
	var inner, command, request gjson.Result
	count, commandName := 0, ""
	object.ForEach(func(name, value gjson.Result) bool {
		f := ms.given.entryField(name.Str)
		e.Config = e.Config || ms.marksChange(object, name.Str, f, value)
		switch inner, count = value, count+1; f {
		case fieldTerm, fieldLogTerm:
			e.Term = numberOf(unquoted(value))
		case fieldIndex, fieldLogIndex:
			e.Index = numberOf(unquoted(value))
		case fieldCommand:
			if commandName == "" || name.Str < commandName { // whatever the order of the members
				command, commandName = value, name.Str
			}
		case fieldRequest:
			request = value
		}
		return true
	})
	if count == 1 && depth < maxDepth && inner.IsObject() {
		if variant := ms.readEntry(inner, depth+1); variant.Term.Known {
			variant.Config = variant.Config || e.Config
			return variant
		}
	}
	e.Command = request.Raw
	e.setCommand(command)
	return e
}

func (e *Entry) setCommand(command gjson.Result) {
	if e.ID = identity(command, 0); e.ID != 0 {
		e.Command = command.Raw
	}
}

// readTuple reads an entry that is a list of a term, a command and perhaps the given index, in any
// order.
func readTuple(tuple gjson.Result, index int64) (e Entry) {
	var command gjson.Result
	var numbers []Number
	for _, value := range tuple.Array() {
		if n := numberOf(value); n.Known {
			numbers = append(numbers, n)
		} else if !command.Exists() {
			command = value
		}
	}
	switch {
	case len(numbers) == 1:
		e.Term = numbers[0]
	case len(numbers) != 2 || !command.Exists():
	case numbers[0].N == index:
		e.Index, e.Term = numbers[0], numbers[1]
	case numbers[1].N == index:
		e.Index, e.Term = numbers[1], numbers[0]
	}
	e.setCommand(command)
	return e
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
