package session

import (
	"cmp"
	"encoding/json"
	"fmt"
	"reflect"

	"maelraft/internal/base/jsontype"
)

// A snapshot holds results as JSON, which cannot bring every Go value back. A node must start from
// its own snapshot all the same. So a result that cannot be restored is lost: its command still
// counts as executed, and a retry gets Forgotten. A retry changes no state whatever its status, and
// a lost result keeps its size (Sizer), so the replicas stay equal.

// stored is the result of an answer.
type stored[R any] struct {
	value R
	lost  *lostResult // if set, value is zero
}

// lostResult is what remains of a result that could not be restored.
type lostResult struct {
	text string // its JSON, for the next snapshot
	size int    // see Sizer
	// isNoted says that only the snapshot's note shows the loss, or the size.
	isNoted bool
}

// forRetry returns what a retry of the command gets.
func (s *stored[R]) forRetry() Result[R] {
	if s.lost != nil {
		return Result[R]{Status: Forgotten}
	}
	return Result[R]{Status: Executed, Result: s.value}
}

func (s *stored[R]) size() int {
	if s.lost != nil {
		return s.lost.size
	}
	if sizer, ok := any(&s.value).(Sizer); ok {
		return sizer.Size()
	}
	return 0
}

// rawResult is the JSON of a result as a snapshot has it. The form of a snapshot is checked with
// these, because a result type that has gained a field marshals to another text.
type rawResult string

func (r *rawResult) UnmarshalJSON(text []byte) error {
	*r = rawResult(text)
	return nil
}

// readTexts reads the JSON of the results of a snapshot.
func readTexts(r *reader) (texts []string) {
	for range r.items {
		texts = append(texts, string(r.bytes(r.number())))
	}
	return texts
}

// decodeResults returns the results that the texts of a snapshot stand for.
func decodeResults[R comparable](r *reader, texts []string) []stored[R] {
	results := make([]stored[R], len(texts))
	for i := 0; i < len(texts) && r.err == nil; i++ {
		results[i], r.err = restoreResult[R]([]byte(texts[i]))
	}
	return results
}

// restoreResult returns the result that a text stands for, which may be lost. It fails if no value
// of the type R can have had that text.
func restoreResult[R comparable](text []byte) (stored[R], error) {
	var s stored[R]
	err := withoutPanic(func() error { return json.Unmarshal(text, &s.value) })
	// Size may not expect that JSON has lost a part of the result.
	var size int
	err = cmp.Or(err, withoutPanic(func() error { size = s.size(); return nil }))
	// If an interface now holds a map or a slice, it may have held a struct or an array. A caller
	// that asserts that type, or compares the result, would panic.
	if err == nil && isComparable(s.value) {
		return s, nil
	}
	if !json.Valid(text) {
		return s, err
	}
	in := inspection{jsontype.MethodsOf, map[reflect.Type]bool{}}
	if string(text) != noJSON && in.alwaysDecodes(reflect.TypeFor[R]()) {
		return s, err
	}
	return stored[R]{lost: &lostResult{text: string(text), size: size}}, nil
}

// isComparable reports whether a value can be the key of a map. It cannot if one of its interfaces
// holds a map or a slice.
func isComparable[R comparable](value R) (is bool) {
	defer func() { is = recover() == nil }()
	_ = map[R]bool(nil)[value]
	return true
}

func withoutPanic(f func() error) (err error) {
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("panic: %v", p)
		}
	}()
	return f()
}
