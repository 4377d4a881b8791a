package node

import (
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"maelraft/maelstrom/service"
	"maelraft/raft/driver"
)

// storedResult is the JSON of a result, exactly as json.Marshal writes it into a snapshot.
type storedResult string

const (
	// unencodable begins the stored form of a result that cannot be marshaled.
	unencodable = `{"maelraft: unencodable result":`
	// altered begins the stored form of a result that its JSON would alter. The size of that JSON
	// and the cause follow. Release 3 takes it for an unencodable result.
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
	return storedResult(text)
}

// storeFor returns the function that stores the results of a service whose defaults are not filled
// in. It stores the cause in place of a result that its JSON would alter, unless the service has no
// Reply: the JSON is then the reply itself.
func storeFor[C, R any](s service.Service[C, R], shortcuts Shortcuts[R]) func(R) storedResult {
	if s.Reply == nil || shortcuts.ExactResults {
		return func(result R) storedResult { return store(result) }
	}
	encode := driver.JSON[R]().Encode
	return func(result R) storedResult {
		stored := store(result)
		if strings.HasPrefix(string(stored), unencodable) {
			return stored
		}
		_, err := encode(result)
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
}

// results converts between the results of a service and their stored form.
type results[R any] struct {
	encode func(R) storedResult
	usual  []R            // see Shortcuts.UsualResults
	stored []storedResult // the forms of those
}

func newResults[R any](encode func(R) storedResult, usual []R) *results[R] {
	r := &results[R]{encode: encode, usual: usual}
	for _, result := range usual {
		r.stored = append(r.stored, encode(result))
	}
	return r
}

func (r *results[R]) store(result R) storedResult {
	for i, usual := range r.usual {
		if any(result) == any(usual) {
			return r.stored[i]
		}
	}
	return r.encode(result)
}

func (r *results[R]) load(s storedResult) (R, error) {
	if i := slices.Index(r.stored, s); i >= 0 {
		return r.usual[i], nil
	}
	var result R
	err := s.load(&result)
	return result, err
}

// omittedField returns the name of a field in v that is set and has the tag json:"-", or "". Of
// several names it returns the greatest, so that the order of a map does not matter.
func omittedField(v reflect.Value) (name string) {
	if !v.IsValid() || marshalsItself(v.Type()) {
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

func (s storedResult) load(result any) error {
	if _, cause, isAltered := s.alteration(); isAltered {
		return errors.New(cause)
	}
	if reason, failed := strings.CutPrefix(string(s), unencodable); failed {
		return errors.New(strings.TrimSuffix(reason, "}"))
	}
	return json.Unmarshal([]byte(s), result)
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

// Size implements session.Sizer. An altered result counts as its JSON, which release 3
// stores, so that both versions evict the same results.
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
