package raftmsg

import (
	"math"
	"strconv"
	"strings"

	"github.com/tidwall/gjson"
)

// members holds the members of a message by their meaning, from any depth.
type members struct {
	given  Names
	isEtcd bool // the message is a record of etcd's library
	values [fieldCount]gjson.Result
	// names has the type, and the tags and keys of the wrappers around the term, outermost first.
	names []string
	// record is the object that has the term.
	record gjson.Result
	// These report members without a known meaning, which may be fields in an unknown spelling.
	hasOtherNumber, hasOtherBool, hasOtherList bool
	// hasObjects reports that the message has an object in it.
	hasObjects bool
	// hasIncluded reports a lastIncludedIndex that is not zero, which only a snapshot has.
	hasIncluded bool
}

// wrapper is a member that is an object, or a string with the JSON of one.
type wrapper struct {
	name   string
	object gjson.Result
}

// embedded returns the object whose JSON a string holds, as it is or in base64.
func embedded(value gjson.Result) (gjson.Result, bool) {
	if strings.HasPrefix(value.Str, `{"`) {
		return gjson.Parse(value.Str), true
	}
	if !strings.HasPrefix(value.Str, "eyJ") { // how {" and a letter begin in base64
		return value, false
	}
	data, ok := decodeText(value.Str)
	return gjson.ParseBytes(data), ok
}

// collect adds the members of an object and of the objects in it. The outermost of a meaning stays.
func (ms *members) collect(object gjson.Result, depth int) {
	hadTerm := ms.has(fieldTerm)
	nested := ms.addMembers(object)
	if !hadTerm && ms.has(fieldTerm) {
		ms.record = object
	}
	if depth == maxDepth || ms.has(fieldKey) { // a client's value may be any JSON
		return
	}
	for _, w := range nested {
		if w.object.Type == gjson.String {
			if ms.has(fieldTerm) {
				continue // beside the term, base64 is a command or a snapshot
			}
			w.object, _ = embedded(w.object)
		}
		hadTerm, before := ms.has(fieldTerm), len(ms.names)
		ms.names, ms.hasObjects = append(ms.names, w.name), true
		ms.collect(w.object, depth+1)
		isType := lookUp(kinds, w.name) != 0 || ms.given.types[w.name].kind != 0
		mayNameMessage := ms.has(fieldTerm) && (!hadTerm || isType)
		if !mayNameMessage {
			ms.names = ms.names[:before]
		}
	}
}

// addMembers adds the members of one object, and returns those that may have members themselves.
func (ms *members) addMembers(object gjson.Result) (nested []wrapper) {
	part := ms.given.clientPartOf(object)
	if len(ms.given.fields) > 0 && part != clientRequest {
		object.ForEach(ms.addGiven)
	}
	object.ForEach(func(name, value gjson.Result) bool {
		if _, isGiven := ms.given.fields[name.Str]; isGiven || part.isClientData(name.Str) {
			return true
		}
		f := fieldOf(name.Str)
		if f == fieldLastIndex && strings.Contains(strings.ToLower(name.Str), "included") {
			f = fieldIncluded
		}
		if strings.HasPrefix(value.Str, `{"`) {
			value = gjson.Parse(value.Str)
		}
		switch {
		case part == clientRequest: // its key may be any JSON, too
			ms.add(f, value)
		case strings.HasPrefix(value.Str, "eyJ") && f != fieldEntries:
			ms.add(f, value)
			nested = append(nested, wrapper{name.Str, value})
		case !value.IsObject() || f == fieldEntries:
			ms.add(f, value)
		case f == fieldPrev:
			ms.addPosition(fieldPrevIndex, fieldPrevTerm, value)
		case f == fieldLast:
			ms.addPosition(fieldLastIndex, fieldLastTerm, value)
		default:
			nested = append(nested, wrapper{name.Str, value})
		}
		return true
	})
	ms.add(fieldTerm, ms.values[fieldRoleTerm])
	return nested
}

// addGiven adds a member with the meanings that the user has given it. A flag may be 0 or 1.
func (ms *members) addGiven(name, value gjson.Result) bool {
	for _, f := range ms.given.fields[name.Str] {
		isFlag := f == fieldGranted || f == fieldSuccess || f == fieldRejected
		if isFlag && value.Type == gjson.Number {
			ms.add(f, gjson.Parse(strconv.FormatBool(value.Bool())))
		} else {
			ms.add(f, value)
		}
	}
	return true
}

func (ms *members) add(f field, value gjson.Result) {
	if f == fieldIncluded {
		f, ms.hasIncluded = fieldLastIndex, ms.hasIncluded || value.Int() > 0
	}
	switch f = f.withValue(value); {
	case f == fieldKind && value.Type == gjson.Number:
		ms.names = append(ms.names, value.Raw)
	case f == fieldKind && value.Type == gjson.String:
		ms.names = append(ms.names, value.Str)
	case f == fieldUnknown:
		ms.hasOtherNumber = ms.hasOtherNumber || value.Type == gjson.Number
		ms.hasOtherBool = ms.hasOtherBool || value.IsBool()
		ms.hasOtherList = ms.hasOtherList || value.IsArray()
	case ms.isVacant(f, value):
		ms.values[f] = value
	}
}

// isVacant reports whether a value takes the place of a meaning. A flat record has lastLogIndex and
// lastIncludedIndex, of which the one that it does not use is zero.
func (ms *members) isVacant(f field, value gjson.Result) bool {
	if !ms.has(f) {
		return true
	}
	isLast := f == fieldLastIndex || f == fieldLastTerm
	return isLast && ms.values[f].Raw == "0" && value.Type == gjson.Number
}

// withValue returns the meaning of a member whose name allows for several.
func (f field) withValue(value gjson.Result) field {
	switch {
	case f == fieldMatch && value.IsBool(): // "ack": true
		return fieldSuccess
	case f == fieldPrev && value.Type == gjson.Number:
		return fieldPrevIndex
	case f == fieldTag && value.Type == gjson.String:
		return fieldKind
	}
	return f
}

func (ms *members) addPosition(index, term field, object gjson.Result) {
	e := ms.readEntry(object, 0)
	if e.Index.Known && e.Term.Known {
		ms.add(index, gjson.Result{Type: gjson.Number, Num: float64(e.Index.N)})
		ms.add(term, gjson.Result{Type: gjson.Number, Num: float64(e.Term.N)})
	}
}

// has reports whether a member is present and not null.
func (ms *members) has(f field) bool { return ms.values[f].Type != gjson.Null }

// number returns the first of the members that is an integer.
func (ms *members) number(choices ...field) Number {
	for _, f := range choices {
		if n := numberOf(unquoted(ms.values[f])); n.Known {
			return n
		}
	}
	return Number{}
}

// result returns a reply's yes or no, from the preferred member if that is present.
func (ms *members) result(preferred field) (yes, ok bool) {
	for _, f := range [...]field{preferred, fieldSuccess, fieldGranted, fieldRejected} {
		if v := &ms.values[f]; v.IsBool() {
			return v.Bool() != (f == fieldRejected), true
		}
	}
	return false, false
}

// unquoted returns the number in a string, which is how Protocol Buffers write 64 bits in JSON. It
// returns any other value as it is.
func unquoted(v gjson.Result) gjson.Result {
	if v.Type != gjson.String {
		return v
	}
	n, err := strconv.ParseInt(v.Str, 10, 64)
	if err != nil {
		return v
	}
	return gjson.Result{Type: gjson.Number, Num: float64(n)}
}

func numberOf(v gjson.Result) Number {
	if v.Type != gjson.Number || v.Num != math.Trunc(v.Num) || math.Abs(v.Num) > maxNumber {
		return Number{}
	}
	return Number{int64(v.Num), true}
}
