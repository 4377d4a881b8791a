package jsonl

import (
	"fmt"
	"strconv"

	"github.com/tidwall/gjson"
)

// Fields reads the required members of an object. After reading them all, the caller checks Err,
// which names the first member that was missing or had the wrong type.
type Fields struct {
	Object
	Err error
}

// Name returns a member that is a non-empty string.
func (f *Fields) Name(name string) string {
	s, _ := f.String(name)
	if s == "" {
		f.fail(name, "a non-empty string")
	}
	return s
}

// Names returns a member that is an array of strings.
func (f *Fields) Names(name string) []string {
	var names []string
	list := gjson.Parse(view(f.Get(name)))
	ok := list.IsArray()
	list.ForEach(func(_, element gjson.Result) bool {
		s, isString := Unquote([]byte(element.Raw))
		names, ok = append(names, s), ok && isString
		return ok
	})
	if !ok {
		f.fail(name, "a list of strings")
		return nil
	}
	return names
}

// Uint returns a member that is an integer from 0 to 2^63-1, the range that Maelstrom keeps exact.
func (f *Fields) Uint(name string) uint64 {
	n, err := strconv.ParseUint(view(f.Get(name)), 10, 63)
	if err != nil {
		f.fail(name, "an integer from 0 to 2^63-1")
		return 0
	}
	return n
}

// Nested returns a member that is an object.
func (f *Fields) Nested(name string) Object {
	o, err := Split(f.Get(name))
	if err != nil {
		f.fail(name, "an object")
	}
	return o
}

func (f *Fields) fail(name, want string) {
	switch {
	case f.Err != nil:
	case f.Get(name) == nil:
		f.Err = fmt.Errorf("field %q is missing", name)
	default:
		f.Err = fmt.Errorf("field %q is not %s", name, want)
	}
}
