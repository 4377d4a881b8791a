package jsonl

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"
	"unicode/utf8"

	"pgregory.net/rapid"

	"maelraft/internal/testkit/testseed"
)

// compareWithEncodingJSON returns an error if ParseObject and encoding/json disagree about a text.
func compareWithEncodingJSON(text []byte) error {
	o, err := ParseObject(text)
	if errors.Is(err, ErrTooDeep) || errors.Is(err, ErrTooManyFields) {
		return nil
	}
	var want map[string]json.RawMessage
	isObject := utf8.Valid(text) && json.Unmarshal(text, &want) == nil && want != nil
	if isObject != (err == nil) {
		return fmt.Errorf("%q: ParseObject returns %v", text, err)
	}
	if err != nil {
		return nil
	}
	for name, value := range want {
		// The libraries replace unpaired surrogates differently. No name of the protocol has one.
		if strings.ContainsRune(name, utf8.RuneError) {
			continue
		}
		if got := o.Get(name); !bytes.Equal(got, value) {
			return fmt.Errorf("%q: member %q is %s, want %s", text, name, got, value)
		}
	}
	for name := range o.All {
		if want[name] == nil && !strings.ContainsRune(name, utf8.RuneError) {
			return fmt.Errorf("%q has no member %q", text, name)
		}
	}
	return nil
}

func TestObjectsAgreeWithEncodingJSON(t *testing.T) {
	testseed.Check(t, func(t *rapid.T) {
		text, _ := json.Marshal(map[string]any{
			"a": drawJSON(t, 3), `b"\`: drawJSON(t, 2), "": drawJSON(t, 1), "é<": 0,
		})
		if err := compareWithEncodingJSON(text); err != nil {
			t.Fatal(err)
		}
	})
}

func FuzzParseObject(f *testing.F) {
	for _, text := range []string{
		` { "a" : -1.5e3 , "a":[ {} ] ,"\u0062":"\\\"" , "c":null}`, `{"a":1,}`, `{"a":01}`, `[]`, `null`,
		`{"a":"\x"}`, "{\"a\":\"\t\"}", "{\"\xff\":1}", `{}{}`, `{"a":tru}`, `{"\ud83d\ude00":1}`,
	} {
		f.Add([]byte(text))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		if err := compareWithEncodingJSON(text); err != nil {
			t.Fatal(err)
		}
	})
}

func TestParseEnforcesLimits(t *testing.T) {
	message := func(members string) string { return `{"dest":"n1","body":{` + members + `}}` }
	nested := func(n int) string { return `"a":` + strings.Repeat("[", n) + strings.Repeat("]", n) }
	members := func(n int) string { return strings.Repeat(`"a":1,`, n-1) + `"b":1` }
	for line, want := range map[string]error{
		message(nested(MaxDepth - 2)):                        nil,
		message(nested(MaxDepth - 1)):                        ErrTooDeep,
		message(`"a":"\"` + strings.Repeat("[", 1000) + `"`): nil,
		message(members(MaxFields)):                          nil,
		message(members(MaxFields + 1)):                      ErrTooManyFields,
		message("\"\xff\":1"):                                ErrNotUTF8,
		message(`"a"`):                                       ErrNotJSON,
		`[]`:                                                 ErrEnvelope,
		`{"DEST":"n1","body":{}}`:                            ErrEnvelope,
		`{"dest":"n1","body":[]}`:                            ErrEnvelope,
	} {
		if _, err := Parse([]byte(line)); !errors.Is(err, want) {
			t.Errorf("%.60q: got %v, want %v", line, err, want)
		}
	}
}

func TestWithKeepsOtherValuesAsWritten(t *testing.T) {
	o, _ := ParseObject([]byte(`{"id":1,"a":[1.50,"<"],"id":2}`))
	if got := o.With("id", []byte("3")); string(got) != `{"a":[1.50,"<"],"id":3}` {
		t.Errorf("set: %s", got)
	}
	if got := o.With("id", nil); string(got) != `{"a":[1.50,"<"]}` {
		t.Errorf("removed: %s", got)
	}
}

func TestFieldsReportsTheFirstBadMember(t *testing.T) {
	o, _ := ParseObject([]byte(`{"empty":"","mixed":["a",1],"big":9223372036854775808,"n":7}`))
	for want, read := range map[string]func(*Fields){
		`"N" is missing`:                   func(f *Fields) { f.Uint("N") },
		`"empty" is not a non-empty`:       func(f *Fields) { f.Name("empty") },
		`"mixed" is not a list of strings`: func(f *Fields) { f.Names("mixed") },
		`"big" is not an integer`:          func(f *Fields) { f.Uint("big") },
		`"n" is not an object`:             func(f *Fields) { f.Nested("n") },
	} {
		f := &Fields{Object: o}
		read(f)
		f.Name("later")
		if f.Err == nil || !strings.Contains(f.Err.Error(), want) {
			t.Errorf("got %v, want %s", f.Err, want)
		}
	}
}

// A clone does not depend on the original text, and takes no second parse.
func TestCloneCopiesOnlyTheText(t *testing.T) {
	text := []byte(` { "a" : [1] , "\u0062":"x", "":2 } `)
	original, err := ParseObject(text)
	if err != nil {
		t.Fatal(err)
	}
	var clone Object
	if n := testing.AllocsPerRun(10, func() { clone = original.Clone() }); n != 1 {
		t.Errorf("a clone takes %v allocations", n)
	}
	clear(text)
	for name, want := range map[string]string{"a": "[1]", "b": `"x"`, "": "2"} {
		if got := string(clone.Get(name)); got != want {
			t.Errorf("member %q is %q, want %q", name, got, want)
		}
	}
}
