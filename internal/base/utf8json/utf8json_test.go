package utf8json_test

import (
	"encoding/hex"
	"encoding/json"
	"encoding/json/jsontext"
	"testing"
	"unicode/utf8"

	"maelraft/internal/base/utf8json"
)

// hexed has a text that is always UTF-8, and verbatim has the text of its bytes.
type (
	hexed    string
	verbatim []byte
)

func (h hexed) MarshalText() ([]byte, error)    { return hex.AppendEncode(nil, []byte(h)), nil }
func (v verbatim) MarshalText() ([]byte, error) { return v, nil }

// ring is part of a cycle. It writes only its name, and does that with json.Marshal.
type ring struct {
	name  string
	next  *ring
	all   map[int]any
	loops []any
	sum   [1]byte
}

func (r *ring) MarshalJSON() ([]byte, error) { return json.Marshal(r.name) }

func newRing(name string) *ring {
	r := &ring{name: name, all: map[int]any{}, loops: make([]any, 1), sum: [1]byte{0x80}}
	r.next = r
	r.all[0] = r.all
	r.loops[0] = r.loops
	return r
}

// encoded writes its string as base64.
type encoded struct{ s string }

func (e encoded) MarshalJSON() ([]byte, error) { return json.Marshal([]byte(e.s)) }

// quoted writes its bytes as a string.
type quoted []byte

func (q quoted) MarshalJSON() ([]byte, error) { return json.Marshal(string(q)) }

// fixed writes an array as a string.
type fixed [16]byte

func (f fixed) MarshalJSON() ([]byte, error) { return json.Marshal(string(f[:])) }

func newFixed(s string) (f fixed) {
	if !utf8.ValidString(s) {
		f[len(f)-1] = 0x80
	}
	return f
}

// aliased has the usual method that adds nothing, and both a text and binary data.
type aliased struct {
	Text  string
	Data  []byte
	cache string
}

func (a aliased) MarshalJSON() ([]byte, error) {
	type plain aliased
	return json.Marshal(plain(a))
}

// These types have the methods of Go 1.27.
type (
	streamed    []byte
	streamedHex string
	appended    []byte
	appendedHex string
)

func (s streamed) MarshalJSONTo(e *jsontext.Encoder) error {
	return e.WriteToken(jsontext.String(string(s)))
}

func (s streamedHex) MarshalJSONTo(e *jsontext.Encoder) error {
	return e.WriteToken(jsontext.String(hex.EncodeToString([]byte(s))))
}

func (a appended) AppendText(b []byte) ([]byte, error) { return append(b, a...), nil }

func (a appendedHex) AppendText(b []byte) ([]byte, error) {
	return hex.AppendEncode(b, []byte(a)), nil
}

type named struct{ Name string }

// Each value is checked beside a real U+FFFD too, which must not change the result.
func FuzzCheck(f *testing.F) {
	for _, s := range []string{"", "a", "\x80", "\ufffd", `\ufffd`, "\ufffd\xff", "\xef\xbf"} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, s string) {
		type hiding struct {
			Tagged string `json:"-"`
			hidden string
		}
		for name, c := range map[string]struct {
			value     any
			isWritten bool // s reaches the JSON as a string
		}{
			"string":               {s, true},
			"pointer":              {&s, true},
			"array":                {[2]string{1: s}, true},
			"longer slice":         {prefixAndWhole([]string{"", s}), true},
			"key":                  {map[string]int{s: 1}, true},
			"element":              {map[int]any{1: s}, true},
			"field":                {named{s}, true},
			"embedded":             {struct{ *named }{&named{s}}, true},
			"text":                 {verbatim(s), true},
			"own JSON":             {newRing(s), true},
			"quoted bytes":         {quoted(s), true},
			"quoted array":         {newFixed(s), true},
			"own, with a real one": {aliased{Text: "\ufffd" + s}, true},
			"own, with data":       {aliased{"\ufffd", []byte(s), s}, false},
			"streamed":             {[]streamed{streamed(s)}, true},
			"appended":             {appended(s), true},
			"streamed as hex":      {streamedHex(s), false},
			"appended as hex":      {appendedHex(s), false},
			"bytes":                {[]byte(s), false},
			"left out":             {hiding{s, s}, false},
			"escaping text":        {hexed(s), false},
			"escaping JSON":        {encoded{s}, false},
			"nil":                  {map[int]any{0: nil, 1: (*ring)(nil)}, false},
			"array of bytes":       {[1]byte{0x80}, false},
		} {
			for _, value := range []any{c.value, []any{"\ufffd", c.value}} {
				text, err := json.Marshal(value)
				if err != nil {
					t.Fatal(err)
				}
				isAltered := c.isWritten && !utf8.ValidString(s)
				if err := utf8json.Check(value, text); (err != nil) != isAltered {
					t.Errorf("%s: %+q is written as %s, and gets %v", name, s, text, err)
				}
			}
		}
	})
}

// The running version of Go writes only one of these texts.
func TestBothSpellingsOfAReplacedByte(t *testing.T) {
	for _, text := range []string{`"\ufffd"`, "\"\ufffd\""} {
		if utf8json.Check("\x80", []byte(text)) == nil {
			t.Errorf("%s is accepted", text)
		}
	}
}

// A key that is a string is written as it is, even if it has a MarshalText method.
func TestKeyThatIsAString(t *testing.T) {
	if utf8json.Check(map[hexed]int{"\x80": 1}, []byte(`{"\ufffd":1}`)) == nil {
		t.Error("the key is accepted")
	}
}

func TestUniformEscapesOnlyInAnAlteredValue(t *testing.T) {
	for value, want := range map[string]string{
		"a\x80": `"a\ufffd"`, "\x80\ufffd": `"\ufffd\ufffd"`, "\ufffd": "\"\ufffd\"",
	} {
		text, _ := json.Marshal(value)
		if got := utf8json.Uniform(value, text); string(got) != want {
			t.Errorf("%+q: got %s, want %s", value, got, want)
		}
	}
}

// The size of a stored result decides its eviction, so it must be that of release 12.
func TestUniformIgnoresTheMethodsOfGo127(t *testing.T) {
	for want, value := range map[string]any{
		"\"a\ufffd\"":     streamed("a\x80"),
		"\"b\ufffd\"":     appended("b\x80"),
		`["\ufffd","80"]`: []any{"\ufffd", streamedHex("\x80")},
	} {
		text, _ := json.Marshal(value)
		if got := utf8json.Uniform(value, text); string(got) != want {
			t.Errorf("%+q: got %s, want %s", value, got, want)
		}
	}
}

// prefixAndWhole returns two slices that start at the same address.
func prefixAndWhole(all []string) [][]string { return [][]string{all[:1], all} }
