package jsoncodec_test

import (
	"bytes"
	"encoding/json"
	"encoding/json/jsontext"
	jsonv2 "encoding/json/v2"
	"errors"
	"fmt"
	"math"
	"math/big"
	"net/netip"
	"reflect"
	"strconv"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"maelraft/raft/internal/jsoncodec"
)

var errUnreadable = errors.New("unreadable")

func encode[C any](value C) ([]byte, error) { return jsoncodec.Encoder[C](errUnreadable)(value) }

func encodeError[C any](value C) error {
	_, err := encode(value)
	return err
}

type (
	hidden struct {
		Shown  int
		secret int
	}
	stamped struct { // has the encoding methods of time.Time
		time.Time
		Amount int
	}
	event[T any] struct { // likewise, so JSON drops its value
		time.Time
		Value T
	}
	shadowed struct {
		hidden
		Shown int
	}
	parity   int             // all even keys have the same text
	level    int             // can only be written
	computed struct{ A int } // writes a field that it does not have
	boxed    struct{ n int } // is written only if it is addressable
	chain    struct{ Next []chain }
	ordinal  int    // counts from 1 in JSON, but is written so only if it is addressable
	positive int    // counts as zero if it is negative
	folded   string // is read in lower case
)

func (p positive) IsZero() bool { return p <= 0 }

func (o *ordinal) MarshalJSON() ([]byte, error) { return json.Marshal(int(*o) + 1) }

func (o *ordinal) UnmarshalJSON(text []byte) error {
	n, err := strconv.Atoi(string(text))
	*o = ordinal(n - 1)
	return err
}

func (f *folded) UnmarshalText(text []byte) error {
	*f = folded(bytes.ToLower(text))
	return nil
}

func (p parity) MarshalText() ([]byte, error) { return []byte{'0' + byte(p%2)}, nil }
func (level) MarshalText() ([]byte, error)    { return []byte("high"), nil }
func (b *boxed) MarshalJSON() ([]byte, error) { return json.Marshal(map[string]int{"n": b.n}) }

// Equal must not excuse what JSON loses.
func (boxed) Equal(boxed) bool { return true }

func (b *boxed) UnmarshalJSON(text []byte) error {
	var fields map[string]int
	err := json.Unmarshal(text, &fields)
	b.n = fields["n"]
	return err
}

func (c computed) MarshalJSON() ([]byte, error) {
	return json.Marshal(map[string]int{"A": c.A, "Twice": 2 * c.A})
}

func TestJSONRefusesWhatItWouldAlter(t *testing.T) {
	now := time.Now()
	var none *int
	var deep chain
	for range 6000 {
		deep = chain{[]chain{deep}}
	}
	type conflict struct {
		A int
		B int `json:"A"`
	}
	type tagFirst struct {
		B int `json:"A"`
		A int
	}
	type Base struct{ A int }
	type derived struct {
		Base
		A int
	}
	type omitted struct {
		N positive `json:",omitzero"`
	}
	type measured struct {
		At time.Time
		X  float64
	}
	for name, c := range map[string]struct {
		err  error
		want string
	}{
		"string":             {encodeError("id\x80"), "not UTF-8"},
		"string in a slice":  {encodeError([]string{`\ufffd`, "\xff"}), "not UTF-8"},
		"map key":            {encodeError(map[string]int{"\x80": 1}), "not UTF-8"},
		"string in any":      {encodeError[any]("\x80"), "not UTF-8"},
		"unexported":         {encodeError(hidden{1, 2}), "field secret"},
		"unexported in any":  {encodeError([]any{&hidden{1, 2}}), "field secret"},
		"unexported in map":  {encodeError(map[int]hidden{7: {1, 2}}), "key 7: field secret"},
		"shadowed":           {encodeError(shadowed{hidden{Shown: 1}, 2}), "field Shown"},
		"conflicting names":  {encodeError(conflict{1, 2}), "field A"},
		"promoted marshaler": {encodeError(stamped{time.Unix(1, 0), 5}), "field Amount"},
		"dropped any":        {encodeError(event[any]{Value: 5}), "field Value"},
		"under a time":       {encodeError(map[time.Time]hidden{time.Now(): {1, 2}}), "secret"},
		"dropped marshaler":  {encodeError(event[json.Marshaler]{Value: computed{}}), "Value"},
		"dropped number":     {encodeError(event[json.Number]{Value: "5"}), "field Value"},
		"dropped bytes":      {encodeError(event[[]byte]{Value: []byte{5}}), "field Value"},
		"dropped array":      {encodeError(event[[1]byte]{Value: [1]byte{5}}), "field Value"},
		"conflicting tag":    {encodeError(tagFirst{1, 2}), "field A"},
		"exported, shadowed": {encodeError(derived{Base{1}, 2}), "field A"},
		"omitzero":           {encodeError(omitted{-1}), "field N"},
		"changed zero":       {encodeError(ordinal(0)), "changed"},
		"unexported time":    {encodeError(struct{ at time.Time }{time.Unix(1, 0)}), "at: it is"},
		"embedded integer":   {encodeError(struct{ int }{1}), "not exported"},
		"first integer":      {encodeError[any]([]uint64{math.MaxUint64, 1}), "rounded"},
		"NaN beside a time":  {encodeError(measured{X: math.NaN()}), "NaN"},
		"not addressable":    {encodeError(boxed{1}), "field n"},
		"pointer to nil":     {encodeError(&none), "dropped"},
		"colliding keys":     {encodeError(map[parity]int{0: 1, 2: 1}), "same text"},
		"nil in a map":       {encodeError(map[int]*[]int{1: new([]int)}), "dropped"},
		"colliding times":    {encodeError(map[time.Time]int{now: 1, now.Round(0): 2}), "same text"},
		"large integer":      {encodeError(map[string]any{"n": int64(1<<53 + 1)}), "rounded"},
		"nested integer":     {encodeError[any]([][]uint64{{math.MaxUint64}}), "rounded"},
		"big.Int in any":     {encodeError[any](big.NewInt(1<<60 + 1)), "rounded"},
		"NaN":                {encodeError(math.NaN()), "NaN"},
		"cannot be read":     {encodeError(level(1)), errUnreadable.Error()},
		"too deep":           {encodeError(deep), "exceeded max depth"},
	} {
		if c.err == nil || !strings.Contains(c.err.Error(), c.want) {
			t.Errorf("%s: got %v, want %q", name, c.err, c.want)
		}
	}
}

func TestJSONAcceptsWhatItCarries(t *testing.T) {
	type omitting struct {
		Local string `json:"-"`
		cache *int   `json:"-"`
		List  []int  `json:",omitempty"`
		N     json.Number
	}
	for name, err := range map[string]error{
		"U+FFFD":          encodeError("\ufffd " + `\ufffd`),
		"raw JSON":        encodeError(json.RawMessage(`{"b": "\ufffd", "a": 1e400}`)),
		"bytes":           encodeError(struct{ B *[]byte }{&[]byte{0x80}}),
		"large integers":  encodeError(struct{ N *uint64 }{&[]uint64{math.MaxUint64}[0]}),
		"zero unexported": encodeError(hidden{Shown: 1}),
		"embedded":        encodeError(struct{ hidden }{hidden{Shown: 1}}),
		"omitted":         encodeError(omitting{Local: "x", cache: new(int), List: []int{}}),
		"own encodings":   encodeError([]any{time.Now(), netip.Addr{}, big.NewInt(7), level(1)}),
		"time":            encodeError(map[time.Time]time.Time{time.Now(): time.Now()}),
		"only a time":     encodeError(stamped{Time: time.Now()}),
		"addressable":     encodeError(&boxed{1}),
		"computed field":  encodeError(computed{2}),
		"nil":             encodeError[any](nil),
		"empty number":    encodeError(new(json.Number)),
		"normalized key":  encodeError(map[folded]int{"K": 1}),
		"only written":    encodeError[any]([]fmt.Stringer{time.Second}),
		"in any": encodeError(map[string]any{
			"int": 5, "exact": int64(1 << 60), "float": 1.2345678901234567e20,
			"small": float32(0.1),
			"list":  []string{"a"}, "struct": hidden{Shown: 1},
			"nil": (*int)(nil), "bytes": []byte{0x80},
		}),
	} {
		if err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// These types have the tags and the methods of Go 1.27.
type (
	inlined[T, E any] struct {
		ID    T
		Inner E `json:",embed"`
	}
	withID[T any] struct{ ID T }
	money         struct{ cents int }
	binaryKey     struct{ text string }
	wrapper       struct{ inner withID[int] } // passes the decoder's options on
)

func (m money) MarshalJSONTo(e *jsontext.Encoder) error { return jsonv2.MarshalEncode(e, m.cents) }
func (k binaryKey) AppendText(b []byte) ([]byte, error) { return append(b, k.text...), nil }

func (m *money) UnmarshalJSONFrom(d *jsontext.Decoder) error {
	return jsonv2.UnmarshalDecode(d, &m.cents)
}

func (k *binaryKey) UnmarshalText(text []byte) error {
	k.text = string(text)
	return nil
}

func (w wrapper) MarshalJSONTo(e *jsontext.Encoder) error {
	return jsonv2.MarshalEncode(e, w.inner)
}

func (w *wrapper) UnmarshalJSONFrom(d *jsontext.Decoder) error {
	return jsonv2.UnmarshalDecode(d, &w.inner)
}

type writeOnly struct{ n int }

func (w writeOnly) MarshalJSON() ([]byte, error) { return json.Marshal(map[string]int{"n": w.n}) }

func embed[E any](inner E) error { return encodeError([]inlined[int, E]{{Inner: inner}}) }

func TestJSONKnowsGo127(t *testing.T) {
	type priced struct {
		money
		Item string
	}
	type outranked struct {
		money
		binaryKey
	}
	otherZero := time.Time{}.In(time.FixedZone("", 0))
	const accepted, dropped = "<nil>", "dropped"
	for name, c := range map[string]struct {
		err  error
		want string
	}{
		"methods":           {encodeError(map[string][]money{"a": {{1}}}), accepted},
		"promoted methods":  {encodeError(priced{money{1}, "a"}), "field Item"},
		"appended key":      {encodeError(map[binaryKey]int{{"a"}: 1}), accepted},
		"binary key":        {encodeError(map[binaryKey]int{{"\x80"}: 1}), "not UTF-8"},
		"embedded struct":   {embed(hidden{Shown: 1}), accepted},
		"hidden number":     {embed(withID[int]{1}), "field ID"},
		"hidden time":       {embed(withID[time.Time]{time.Unix(1, 0)}), "field ID"},
		"hidden money":      {embed(&withID[money]{money{1}}), dropped},
		"embedded map":      {embed(map[string]int{"a": 1}), accepted},
		"key of a field":    {embed(map[string]int{"id": 1}), dropped},
		"embedded JSON":     {embed(jsontext.Value(`{"a": 1}`)), accepted},
		"member of a field": {embed(jsontext.Value(`{"a":1,"ID":1}`)), dropped},
		"inlined money":     {embed(money{1}), "field cents"},
		"outranked":         {encodeError(outranked{binaryKey: binaryKey{"a"}}), dropped},
		"normalized":        {encodeError(withID[folded]{"K"}), accepted},
		"not addressable":   {encodeError(withID[boxed]{boxed{1}}), "field n"},
		"only written":      {encodeError[any](withID[writeOnly]{writeOnly{1}}), accepted},
		"hidden JSON":       {embed(withID[jsontext.Value]{jsontext.Value(`1`)}), "field ID"},
		"other zero":        {encodeError(withID[time.Time]{otherZero}), accepted},
	} {
		if !strings.Contains(fmt.Sprint(c.err), c.want) {
			t.Errorf("%s: got %v, want %q", name, c.err, c.want)
		}
	}
}

func TestJSONDoesNotEscapeRawJSON(t *testing.T) {
	const sent = `"<a&b>"`
	got, err := encode(json.RawMessage(sent))
	if string(got) != sent {
		t.Errorf("got %s, %v", got, err)
	}
}

func TestJSONUnknownFields(t *testing.T) {
	type item struct{ N int }
	type command struct {
		Key   string
		Items []item
		ITEMS int
		Exact int `json:"exact,case:strict"`
		Own   wrapper
		Pair  [1]int
		Rate  float64 `json:",omitempty"`
	}
	for text, unknown := range map[string]string{
		`{"Key":"k"}`: "", // from an older version
		`{"key":"k","A":0,"B":"","C":null,"D":false,"E":[],"F":{"G":0}} `: "",
		`{"Key":"k","EXACT":0,"Pair":[1,2]}`:                              "",
		`{"Key":"k","Rate":0.0}`:                                          "",
		`{"Key":"k","EXACT":5}`:                                           "EXACT",
		`{"Key":"k","Own":{"X":5}}`:                                       "X",
		`{"Key":"k","TTL":5}`:                                             "TTL",
		`{"Key":"k","If":{"Version":1}}`:                                  "If",
		`{"Key":"k","Items":[{"N":1},{"N":1,"X":[0]}]}`:                   "X",
	} {
		got, err := jsoncodec.Decode[command]([]byte(text))
		switch {
		case unknown == "" && (err != nil || got.Key != "k"):
			t.Errorf("%s: got %+v, %v", text, got, err)
		case unknown != "" && (err == nil || !strings.Contains(err.Error(), `"`+unknown+`"`)):
			t.Errorf("%s: got %v", text, err)
		}
	}
}

// Decode accepts only what json.Unmarshal accepts, with the same result. Encode refuses exactly the
// strings that are not UTF-8.
func FuzzJSON(f *testing.F) {
	seeds := []string{`{"S":"a","X":0}`, `{"S":"a"}{}`, "\x80", `\ufffd`, `{"L":[{"y":1}]}`}
	for _, seed := range seeds {
		f.Add(seed)
	}
	type command struct {
		S string
		L []map[string]any
	}
	f.Fuzz(func(t *testing.T, s string) {
		var want command
		wantErr := json.Unmarshal([]byte(s), &want)
		got, err := jsoncodec.Decode[command]([]byte(s))
		if err == nil && (wantErr != nil || !reflect.DeepEqual(got, want)) {
			t.Errorf("decoded %+v; want %+v, %v", got, want, wantErr)
		}
		if _, err := encode(command{S: s}); (err == nil) != utf8.ValidString(s) {
			t.Errorf("Encode: %v", err)
		}
	})
}
