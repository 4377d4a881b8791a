package node

import (
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"maelraft/internal/base/utf8json"
)

// storedResult is the JSON of a result, as it is written into a snapshot.
type storedResult string

const (
	// unencodable begins the stored form of a result that cannot be marshaled.
	unencodable = `{"maelraft: unencodable result":`
	// altered begins the stored form of a result that its JSON would alter. The size of that JSON
	// and the cause follow.
	altered = unencodable + "["
	// skipped is stored for a command of --skip-entries at which the service has panicked.
	skipped storedResult = unencodable + `"the command was skipped"}`
)

func store(result any) storedResult {
	text, err := json.Marshal(result)
	if err != nil {
		reason, _ := json.Marshal(err.Error())
		return storedResult(unencodable + string(reason) + "}")
	}
	return storedResult(utf8json.Uniform(result, text)) // replicas evict results by their size
}

// results converts between the results of a service and their stored form.
type results struct {
	valueType
	needsCheck bool           // encode must check that JSON does not alter a result
	usual      []any          // see Shortcuts.UsualResults
	stored     []storedResult // the forms of those
}

func newResults(t valueType, hasReply bool, shortcuts Shortcuts) *results {
	r := &results{valueType: t, usual: shortcuts.UsualResults}
	r.needsCheck = hasReply && !shortcuts.ExactResults // without Reply, the JSON is the reply
	for _, result := range r.usual {
		r.stored = append(r.stored, r.encode(result))
	}
	return r
}

func (r *results) store(result any) storedResult {
	if i := slices.Index(r.usual, result); i >= 0 {
		return r.stored[i]
	}
	return r.encode(result)
}

// encode returns the JSON of a result, or the cause if Reply would get another result from it.
func (r *results) encode(result any) storedResult {
	stored := store(result)
	if !r.needsCheck || strings.HasPrefix(string(stored), unencodable) {
		return stored
	}
	_, err := r.encodeExactly(result)
	if err == nil {
		name := omittedField(reflect.ValueOf(result))
		if name == "" {
			return stored
		}
		err = fmt.Errorf(`field %s is set, but has the tag json:"-"`, name)
	}
	cause, _ := json.Marshal(fmt.Sprintf("%.200s", err))
	return storedResult(fmt.Sprintf("%s%d,%s]}", altered, len(stored), cause))
}

func (r *results) load(s storedResult) (any, error) {
	if i := slices.Index(r.stored, s); i >= 0 {
		return r.usual[i], nil
	}
	if _, cause, isAltered := s.alteration(); isAltered {
		return nil, errors.New(cause)
	}
	if reason, failed := strings.CutPrefix(string(s), unencodable); failed {
		return nil, errors.New(strings.TrimSuffix(reason, "}"))
	}
	return r.unmarshal([]byte(s))
}

// omittedField returns the name of a field in v that is set and has the tag json:"-", or "". Of
// several names it returns the greatest, so that the order of a map does not matter.
func omittedField(v reflect.Value) (name string) {
	if !v.IsValid() || (place{typ: v.Type(), isAddressable: v.CanAddr()}).marshalsItself() {
		return ""
	}
	switch v.Kind() {
	case reflect.Pointer, reflect.Interface:
		return omittedField(v.Elem())
	case reflect.Map, reflect.Slice, reflect.Array:
		if v.Type().Elem().Kind() == reflect.Uint8 {
			return ""
		}
		for _, element := range v.Seq2() {
			name = max(name, omittedField(element))
		}
	case reflect.Struct:
		for i := range v.NumField() {
			switch f := v.Type().Field(i); {
			case v.Field(i).IsZero():
			case f.Tag.Get("json") == "-":
				name = max(name, f.Name)
			default:
				name = max(name, omittedField(v.Field(i)))
			}
		}
	}
	return name
}

// alteration returns what is stored for a result that its JSON would alter.
func (s storedResult) alteration() (size int, cause string, ok bool) {
	rest, ok := strings.CutPrefix(string(s), altered)
	if !ok {
		return 0, "", false
	}
	number, quoted, _ := strings.Cut(strings.TrimSuffix(rest, "]}"), ",")
	size, err := strconv.Atoi(number)
	var text string // not cause, which would then be allocated in every call
	ok = err == nil && size >= 0 && json.Unmarshal([]byte(quoted), &text) == nil
	return size, text, ok
}

// Size implements session.Sizer. An altered result counts as its JSON, which release 3 stored, so
// that its log evicts the same results when it is replayed.
func (s storedResult) Size() int {
	if size, _, isAltered := s.alteration(); isAltered {
		return size
	}
	return len(s)
}

func (s storedResult) MarshalJSON() ([]byte, error) { return []byte(s), nil }

func (s *storedResult) UnmarshalJSON(text []byte) error {
	*s = storedResult(text)
	return nil
}
