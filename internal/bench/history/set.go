package history

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math"
	"strconv"
)

// Set is the content of a set as a node returned it. Integers are stored as ranges, so that tens of
// thousands of reads of a growing set take little memory.
type Set struct {
	Elements Ranges
	Twice    Ranges // the elements that the node listed more than once
	// Foreign holds the first few elements that are not integers, as JSON.
	Foreign []string
	// Given is set if the node returned a list rather than null.
	Given bool
}

const (
	maxForeign = 8   // non-integer elements kept per set
	maxText    = 100 // bytes kept per non-integer element
	// maxInteger bounds the values that count as integers, so that no sum of two overflows.
	maxInteger = math.MaxInt / 2
)

// UnmarshalJSON reads a list as nodes send it.
func (s *Set) UnmarshalJSON(text []byte) error {
	*s = Set{}
	if string(text) == "null" {
		return nil
	}
	s.Given = true
	parts, ok := integers(text)
	if !ok {
		var elements []json.RawMessage
		if err := json.Unmarshal(text, &elements); err != nil {
			return err
		}
		parts = parts[:0]
		for _, e := range elements {
			if n, err := strconv.Atoi(string(e)); err == nil && -maxInteger < n && n < maxInteger {
				parts = parts.append(Range{n, n})
			} else {
				s.addForeign(string(e))
			}
		}
	}
	s.Elements, s.Twice = parts.normalize()
	return nil
}

func (s *Set) addForeign(text string) {
	if len(s.Foreign) < maxForeign {
		s.Foreign = append(s.Foreign, text[:min(len(text), maxText)])
	}
}

// integers is the fast path for the common case, a list of short integers. It matters because long
// lists are read hundreds of times per second.
func integers(text []byte) (parts Ranges, ok bool) {
	if string(text) == "[]" {
		return nil, true
	}
	for mark := byte('['); len(text) > 0 && text[0] == mark; mark = ',' {
		n, size := leadingInteger(text[1:])
		if size == 0 {
			return parts, false
		}
		parts, text = parts.append(Range{n, n}), text[1+size:]
	}
	return parts, string(text) == "]"
}

// leadingInteger parses an integer of up to 18 digits. size is the number of bytes consumed,
// including leading spaces, or 0 if text does not start with such an integer.
func leadingInteger(text []byte) (n, size int) {
	i, sign := 0, 1
	for i < len(text) && text[i] == ' ' {
		i++
	}
	if i < len(text) && text[i] == '-' {
		i, sign = i+1, -1
	}
	begin := i
	for ; i < len(text) && isDigit(text[i]); i++ {
		n = n*10 + int(text[i]-'0')
	}
	if i == begin || i-begin > 18 {
		return 0, 0
	}
	return sign * n, i
}

// Compact is a Set in the encoding of history.jsonl: a list in which an integer stands for itself,
// [0,41] for the integers 0 to 41, and ["text"] for a non-integer element. Elements that the node
// listed more than once appear twice.
type Compact Set

// MarshalJSON writes the set.
func (c *Compact) MarshalJSON() ([]byte, error) {
	if !c.Given {
		return []byte("null"), nil
	}
	text := []byte{'['}
	for _, parts := range []Ranges{c.Elements, c.Twice} {
		for _, part := range parts {
			if part.From == part.To {
				text = fmt.Appendf(text, "%d,", part.From)
			} else {
				text = fmt.Appendf(text, "[%d,%d],", part.From, part.To)
			}
		}
	}
	for _, foreign := range c.Foreign {
		quoted, _ := json.Marshal(foreign) // strings always marshal
		text = fmt.Appendf(text, "[%s],", quoted)
	}
	if last := len(text) - 1; text[last] == ',' {
		text = text[:last]
	}
	return append(text, ']'), nil
}

// UnmarshalJSON reads the set.
func (c *Compact) UnmarshalJSON(text []byte) error {
	*c = Compact{}
	if string(text) == "null" {
		return nil
	}
	c.Given = true
	var items []json.RawMessage
	if err := json.Unmarshal(text, &items); err != nil {
		return err
	}
	var parts Ranges
	for _, item := range items {
		part, foreign, err := readItem(item)
		switch {
		case err != nil:
			return err
		case foreign != "":
			(*Set)(c).addForeign(foreign)
		default:
			parts = parts.append(part)
		}
	}
	c.Elements, c.Twice = parts.normalize()
	return nil
}

// readItem decodes one item of a Compact: an integer, a range or a non-integer element.
func readItem(item json.RawMessage) (part Range, foreign string, err error) {
	var ends []int
	var text []string
	switch {
	case bytes.IndexByte(item, '"') >= 0 && json.Unmarshal(item, &text) == nil &&
		len(text) == 1 && text[0] != "":
		return part, text[0], nil
	case bytes.Contains(item, []byte("null")): // it would be decoded as 0
		part = Range{1, 0}
	case json.Unmarshal(item, &part.From) == nil:
		part.To = part.From
	case json.Unmarshal(item, &ends) == nil && len(ends) == 2:
		part = Range{ends[0], ends[1]}
	default:
		part = Range{1, 0}
	}
	if part.From > part.To || part.From <= -maxInteger || part.To >= maxInteger {
		err = fmt.Errorf("%.100s is not a set element or a range", item)
	}
	return part, "", err
}
