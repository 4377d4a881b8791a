package raftmsg

import (
	"math"
	"strings"

	"github.com/tidwall/gjson"
)

// members holds the members of a message by their meaning, from any depth.
type members struct {
	values [fieldCount]gjson.Result
	// names has the type, and the tags and keys of the wrappers around the term, outermost first.
	names []string
	// These report members without a known meaning, which may be fields in an unknown spelling.
	hasOtherNumber, hasOtherBool, hasOtherList bool
}

// wrapper is a member that is an object, or a string with the JSON of one.
type wrapper struct {
	name   string
	object gjson.Result
}

// collect adds the members of an object and of the objects in it. The outermost of a meaning stays.
func (ms *members) collect(object gjson.Result, depth int) {
	var nested []wrapper
	object.ForEach(func(name, value gjson.Result) bool {
		f := fieldOf(name.Str)
		if value.Type == gjson.String && strings.HasPrefix(value.Str, `{"`) {
			value = gjson.Parse(value.Str)
		}
		switch {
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
	if depth == maxDepth || ms.has(fieldKey) { // a client's value may be any JSON
		return
	}
	for _, w := range nested {
		hadTerm, before := ms.has(fieldTerm), len(ms.names)
		ms.names = append(ms.names, w.name)
		ms.collect(w.object, depth+1)
		if hadTerm && lookUp(kinds, w.name) == 0 || !ms.has(fieldTerm) {
			ms.names = ms.names[:before]
		}
	}
}

func (ms *members) add(f field, value gjson.Result) {
	if f == fieldMatch && value.IsBool() { // "ack": true
		f = fieldSuccess
	}
	if f == fieldPrev && value.Type == gjson.Number {
		f = fieldPrevIndex
	}
	switch {
	case f == fieldTag && value.Type == gjson.String:
		ms.names = append(ms.names, value.Str)
	case f == fieldUnknown:
		ms.hasOtherNumber = ms.hasOtherNumber || value.Type == gjson.Number
		ms.hasOtherBool = ms.hasOtherBool || value.IsBool()
		ms.hasOtherList = ms.hasOtherList || value.IsArray()
	case !ms.has(f):
		ms.values[f] = value
	}
}

func (ms *members) addPosition(index, term field, object gjson.Result) {
	e := readObject(object)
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
		if n := numberOf(ms.values[f]); n.Known {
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

func numberOf(v gjson.Result) Number {
	if v.Type != gjson.Number || v.Num != math.Trunc(v.Num) || math.Abs(v.Num) > maxNumber {
		return Number{}
	}
	return Number{int64(v.Num), true}
}
