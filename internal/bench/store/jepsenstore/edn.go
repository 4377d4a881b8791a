package jepsenstore

import (
	"bytes"
	"fmt"
	"strconv"
	"strings"

	"github.com/tidwall/gjson"
)

// The EDN values of the results map. A value may also be a string, an int, a float32, a float64, a
// bool or nil.
type (
	// literal is a value that is already written in EDN, such as a keyword.
	literal string
	list    []any
	vector  []any
	set     []any
	// table is a map that keeps the order of its entries.
	table []entry
	entry struct{ key, value any }
)

// with returns the table with one more entry, whose key is the keyword of that name.
func (t table) with(name string, value any) table {
	return append(t, entry{literal(":" + name), value})
}

func listOf[T any](items []T) list {
	all := make(list, len(items))
	for i, item := range items {
		all[i] = item
	}
	return all
}

// lineWidth is the width at which Maelstrom breaks a collection into lines.
const lineWidth = 70

// appendPretty appends a value in Maelstrom's layout: a collection that does not fit on the current
// line gets one line for each element.
func appendPretty(b []byte, value any) []byte {
	start := len(b)
	column := start - bytes.LastIndexByte(b, '\n') - 1
	if b = appendValue(b, value, " ", appendFlat); column+len(b)-start <= lineWidth {
		return b
	}
	return appendValue(b[:start], value, "\n"+strings.Repeat(" ", column+1), appendPretty)
}

func appendFlat(b []byte, value any) []byte { return appendValue(b, value, " ", appendFlat) }

// appendValue appends a value. The elements of a collection are written by each, with gap between
// them.
func appendValue(b []byte, value any, gap string, each func([]byte, any) []byte) []byte {
	sequence := func(open byte, items []any, gap string, end byte) []byte {
		b = append(b, open)
		for i, item := range items {
			if i > 0 {
				b = append(b, gap...)
			}
			b = each(b, item)
		}
		return append(b, end)
	}
	switch v := value.(type) {
	case list:
		return sequence('(', v, gap, ')')
	case vector:
		return sequence('[', v, gap, ']')
	case set:
		b = append(b, '#')
		return sequence('{', v, strings.Replace(gap, "\n", "\n ", 1), '}')
	case table:
		return sequence('{', listOf(v), ","+gap, '}')
	case entry:
		return each(append(appendFlat(b, v.key), ' '), v.value)
	}
	return appendAtom(b, value)
}

func appendAtom(b []byte, value any) []byte {
	switch v := value.(type) {
	case nil:
		return append(b, "nil"...)
	case string:
		return appendString(b, v)
	case float32:
		return appendFloat(b, float64(v), 32)
	case float64:
		return appendFloat(b, v, 64)
	}
	return fmt.Append(b, value)
}

// appendFloat always writes a decimal point, because 1 and 1.0 are different values in EDN.
func appendFloat(b []byte, v float64, bits int) []byte {
	text := strconv.FormatFloat(v, 'f', -1, bits)
	if !strings.Contains(text, ".") {
		text += ".0"
	}
	return append(b, text...)
}

// appendString quotes a string. It escapes all control characters, since nodes choose the text and
// it may be shown in a terminal.
func appendString(b []byte, text string) []byte {
	b = append(b, '"')
	for _, r := range text {
		switch {
		case r == '"' || r == '\\':
			b = append(b, '\\', byte(r))
		case r == '\n':
			b = append(b, `\n`...)
		case r < ' ' || (r >= 0x7f && r < 0xa0):
			b = fmt.Appendf(b, `\u%04x`, r)
		default:
			b = append(b, string(r)...)
		}
	}
	return append(b, '"')
}

// appendJSON appends a JSON value as EDN.
func appendJSON(b []byte, v gjson.Result) []byte {
	switch v.Type {
	case gjson.Null:
		return append(b, "nil"...)
	case gjson.String:
		return appendString(b, v.Str)
	case gjson.JSON:
		return appendElements(b, v, appendJSON)
	}
	return append(b, v.Raw...)
}

// appendElements appends a JSON array or object as EDN. Its values are written by each.
func appendElements(b []byte, v gjson.Result, each func([]byte, gjson.Result) []byte) []byte {
	open, gap, end := "[", " ", "]"
	if v.IsObject() {
		open, gap, end = "{", ", ", "}"
	}
	b = append(b, open...)
	start := len(b)
	v.ForEach(func(key, value gjson.Result) bool {
		if len(b) > start {
			b = append(b, gap...)
		}
		if key.Type == gjson.String {
			b = append(appendString(b, key.Str), ' ')
		}
		b = each(b, value)
		return true
	})
	return append(b, end...)
}
