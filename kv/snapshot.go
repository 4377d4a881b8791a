package kv

import (
	"bufio"
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"math"
	"strconv"

	"maelraft/internal/base/canonical"
	"maelraft/internal/base/capture"
)

// bufferBytes is how much of a snapshot is written or read at a time.
const bufferBytes = 16 << 10

// Snapshot returns the whole state as one JSON text, an array of pairs [key, value] sorted by
// canonical key. Values are as they were written, keys are canonical. If the store's limit is not
// MaxBytes, it precedes the pairs. The same state gives the same bytes; the caller owns them.
func (s *Store) Snapshot() []byte { return s.Capture()(nil) }

// Capture freezes the current state in constant time, and returns a function that appends its
// snapshot. Another goroutine may call that function while the store continues to change.
func (s *Store) Capture() func(to []byte) []byte {
	captured := s.capture()
	return func(to []byte) []byte {
		size := len(to) + len("[9223372036854775807]")
		for key, value := range captured.values.all {
			size += len(",[,]") + len(key) + len(value.raw)
		}
		// This avoids slices.Grow, which clears its memory without preemption. A garbage collection
		// that started meanwhile would stall every goroutine.
		out := bytes.NewBuffer(append(make([]byte, 0, size), to...))
		_ = captured.write(out) // writing to memory cannot fail
		return out.Bytes()
	}
}

// CaptureStream is Capture for a state that is too large to copy: its function writes the snapshot
// piece by piece.
func (s *Store) CaptureStream() func(w io.Writer) error { return s.capture().write }

// WrappedSource tells the packages of this module that the captures of a Store may overlap. Other
// programs have no use for it.
func (*Store) WrappedSource() *capture.Source { return nil }

func (s *Store) capture() *Store { return &Store{values: s.values.capture(), limit: s.limit} }

func (s *Store) write(w io.Writer) error {
	out, comma := []byte("["), ""
	if s.limit != MaxBytes {
		out, comma = strconv.AppendInt(out, s.limit, 10), ","
	}
	for key, value := range s.values.all {
		out = append(append(append(out, comma...), '['), key...)
		out = append(append(append(out, ','), value.raw...), ']')
		comma = ","
		if len(out) >= bufferBytes {
			if _, err := w.Write(out); err != nil {
				return err
			}
			out = out[:0]
		}
	}
	_, err := w.Write(append(out, ']'))
	return err
}

var (
	errForm     = errors.New("not in the form that Snapshot writes")
	errSpelling = errors.New("not spelled as Snapshot writes it")
)

// Restore replaces the whole state with one that Snapshot wrote, in this release or an earlier one.
// For any other input it returns an error and leaves the state unchanged. It does not retain the
// bytes.
func (s *Store) Restore(snapshot []byte) error { return s.RestoreStream(bytes.NewReader(snapshot)) }

// RestoreStream is Restore for a snapshot that it reads piece by piece, up to io.EOF.
func (s *Store) RestoreStream(r io.Reader) error {
	restoring := restorer{limit: MaxBytes}
	err := readElements(r, restoring.add)
	if err == nil {
		err = restoring.finish(s)
	}
	if err != nil {
		return fmt.Errorf("kv: snapshot: %w", err)
	}
	return nil
}

// restorer builds a store from the elements of a snapshot.
type restorer struct {
	size, limit int64
	elements    int
	sorted      loader
	lastText    []byte // the last key, as the snapshot spells it
	lastKey     string // the greatest key so far
	// unsorted holds the pairs that the canonical form of format 2 has sorted differently.
	unsorted [][2]Value
}

func (r *restorer) add(element []byte) error {
	if r.elements++; r.elements == 1 && !bytes.HasPrefix(element, []byte("[")) {
		limit, ok := parseLimit(string(element))
		if !ok || limit == MaxBytes {
			return errForm
		}
		r.limit = limit
		return nil
	}
	keyText, valueText, ok := splitPair(element)
	if !ok || bytes.Compare(keyText, r.lastText) <= 0 {
		return errForm
	}
	key, value, err := parsePair(keyText, valueText)
	if err != nil {
		key, value, err = parsePairFormat2(keyText, valueText)
	}
	if err != nil {
		return fmt.Errorf("entry %d: %w", r.elements-1, err)
	}
	r.lastText = append(r.lastText[:0], keyText...)
	r.size += sizeOf(key.canon, value)
	if key.canon <= r.lastKey {
		r.unsorted = append(r.unsorted, [2]Value{key, value})
		return nil
	}
	r.lastKey = key.canon
	r.sorted.add(key.canon, value)
	return nil
}

// finish replaces the state of a store, unless a key has occurred twice.
func (r *restorer) finish(s *Store) error {
	values := r.sorted.table()
	for _, pair := range r.unsorted {
		if !values.get(pair[0].canon).IsZero() {
			return errForm
		}
		values.set(pair[0].canon, pair[1])
	}
	*s = Store{values: values, size: r.size, limit: r.limit}
	return nil
}

// parsePair reads a key and its value as Snapshot writes them.
func parsePair(keyText, valueText []byte) (key, value Value, err error) {
	key, keyErr := ParseValue(keyText)
	value, valueErr := ParseValue(valueText)
	if err := errors.Join(keyErr, valueErr); err != nil {
		return key, value, err
	}
	if key.canon != string(keyText) || value.raw != string(valueText) {
		return key, value, errSpelling
	}
	return key, value, nil
}

// splitPair returns the two texts in [key,value], which it does not validate.
func splitPair(element []byte) (key, value []byte, ok bool) {
	if len(element) < 2 || element[0] != '[' || element[len(element)-1] != ']' {
		return nil, nil, false
	}
	inside := element[1 : len(element)-1]
	comma := elementEnd(inside)
	if comma < 0 || inside[comma] != ',' {
		return nil, nil, false
	}
	return inside[:comma], inside[comma+1:], true
}

// readElements calls add with each element of the JSON array that is all of r. It does not validate
// the elements, whose bytes are valid only during the call.
func readElements(r io.Reader, add func(element []byte) error) error {
	tokens := bufio.NewScanner(r)
	tokens.Buffer(make([]byte, bufferBytes), math.MaxInt)
	opened := false
	// The tokens are the opening bracket, and then each element with the byte that follows it.
	tokens.Split(func(data []byte, atEOF bool) (int, []byte, error) {
		end := min(0, len(data)-1)
		if opened {
			end = elementEnd(data)
		}
		switch {
		case end >= 0:
			opened = true
			return end + 1, data[:end+1], nil
		case atEOF && len(data) > 0:
			return 0, nil, errForm
		}
		return 0, nil, nil
	})
	if !tokens.Scan() || tokens.Text() != "[" {
		return cmp.Or(tokens.Err(), errForm)
	}
	for first := true; tokens.Scan(); first = false {
		token := tokens.Bytes()
		element, after := token[:len(token)-1], token[len(token)-1]
		if isEmptyArray := first && string(token) == "]"; !isEmptyArray {
			if err := add(element); err != nil {
				return err
			}
		}
		if after == ']' {
			if tokens.Scan() {
				return errForm
			}
			return tokens.Err()
		}
	}
	return cmp.Or(tokens.Err(), errForm)
}

// elementEnd returns the offset of the comma or bracket that ends the array element at the start of
// a text, or -1 if the text ends first.
func elementEnd(text []byte) int {
	depth := 0
	for i := 0; i < len(text); i++ {
		switch c := text[i]; {
		case c == '"':
			i = canonical.StringEnd(text, i) - 1
		case depth == 0 && (c == ',' || c == ']'):
			return i
		case c == '[' || c == '{':
			depth++
		case c == ']' || c == '}':
			depth--
		}
	}
	return -1
}
