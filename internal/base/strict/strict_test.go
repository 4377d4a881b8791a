package strict

import (
	"bytes"
	"encoding/json"
	"encoding/json/jsontext"
	"fmt"
	"net/netip"
	"reflect"
	"strings"
	"testing"
	"time"

	"maelraft/internal/base/jsonl"
)

// expect checks that an error names a field, or that there is none if the name is empty.
func expect(t *testing.T, body string, err error, name string) {
	t.Helper()
	if name == "" && err == nil {
		return
	}
	if name == "" || !strings.Contains(fmt.Sprint(err), `field "`+name+`"`) {
		t.Errorf("%s: got %v, want the field %q", body, err, name)
	}
}

func TestOnlyAllowsZerosInFieldsOfTheService(t *testing.T) {
	check := func(value, want string) {
		text := `{"type":"put","msg_id":1,"in_reply_to":2,"key":3,"ttl": ` + value + ` }`
		body, err := jsonl.ParseObject([]byte(text))
		if err != nil {
			t.Fatal(err)
		}
		expect(t, text, Only(body, Named("ttl"), "key"), want)
		expect(t, text, Only(body, Named("other"), "key"), "ttl")
	}
	for _, zero := range []string{
		`null`, `false`, `0`, `-0`, `0.00`, `0e7`, `0.0E-1`, `""`, `[]`, `[ ]`, `{}`,
		`{"a": 0, "b": {"c": []}}`, `1,"ttl":0`, zeroTime,
	} {
		check(zero, "")
	}
	deep := strings.Repeat(`{"a":`, maxZeroDepth+1) + "0" + strings.Repeat("}", maxZeroDepth+1)
	for _, set := range []string{
		`true`, `1`, `-1`, `10`, `0.01`, `1e-999`, `"0"`, `" "`, `[0]`, `[[]]`,
		`{"a":0,"b":{"c":1}}`, `0,"ttl":1`, deep,
	} {
		check(set, "ttl")
	}
}

type (
	line struct{ Price int }
	tree []tree
	left struct {
		Both, Left, Shadowed int
		Tagged               line `json:"Won"`
	}
	Right struct {
		Both, Right, Won int
		*Right2
	}
	Right2 struct {
		Deep int
		*Right
	}
	named   struct{ Inner int }
	lenient struct{ Known int }
	order   struct {
		left
		*Right
		named    `json:"named"`
		Shadowed line
		Renamed  int  `json:"new_name,omitempty"`
		Cache    int  `json:"-"`
		Dash     int  `json:"-,"`  //lint:ignore SA5008 package json accepts it
		Invalid  int  `json:"a'b"` //lint:ignore SA5008 package json accepts it
		Lower    line `json:"case"`
		Upper    any  `json:"CASE"`
		Lines    []line
		ByName   map[string]*line
		Pair     [2]int
		Next     *order
		Tree     tree
		Raw      json.RawMessage
		Bytes    []byte
		Time     time.Time
		Address  netip.Addr
		Own      []lenient
		Exact    int                   `json:"exact,case:strict"`
		Payment  *struct{ Amount int } `json:",embed"`
		Streamed streamed
		Open     struct {
			ID   int
			Rest map[string]line `json:",embed"`
		}
		Verbatim struct {
			Rest jsontext.Value `json:",embed"`
		}
	}
	streamed struct{ Known int }
	// untouchable must not be decoded.
	untouchable struct{}
)

func (*streamed) UnmarshalJSONFrom(d *jsontext.Decoder) error { return d.SkipValue() }

var touched bool

func (*untouchable) UnmarshalJSON([]byte) error {
	touched = true
	return nil
}

func (*lenient) UnmarshalJSON([]byte) error { return nil }

// orders has bodies for an order, and the field that each would lose.
var orders = map[string]string{
	`{"type":"put","msg_id":1,"left":1,"RIGHT":1,"deep":1,"new_name":1,"-":1,"a":1}`: "",

	`{"named":{"inner":1},"shadowed":{"price":1},"won":{"price":1},"\u004ceft":1}`:   "",
	`{"CASE":{"x":1},"raw":{"x":1},"own":[{"x":1}],"tree":[[],[[]]],"bytes":"AA=="}`: "",
	`{"time":"2020-01-01T00:00:00Z","address":"::1","pair":[1,2],"next":null}`:       "",
	` { "lines" : [ { "price" : 1 } ] , "byname" : { "a" : null } } `:                "",

	`{"code":0,"text":"","x":0}`:       "x",
	`{"code":1}`:                       "code",
	`{"lines":[{"x":false}]}`:          "lines[0].x",
	`{"named":{"code":0}}`:             "named.code",
	`{"pair":[1,2,0]}`:                 "pair[2]",
	`{"EXACT":0}`:                      "EXACT",
	`{"code":0,"y":1}`:                 "y",
	`{"client":"alice"}`:               "client",
	`{"invalid":1}`:                    "invalid",
	`{"both":1}`:                       "both",
	`{"renamed":1}`:                    "renamed",
	`{"cache":1}`:                      "cache",
	`{"inner":1}`:                      "inner",
	`{"Case":{"x":1}}`:                 "Case.x",
	`{"won":{"x":1}}`:                  "won.x",
	`{"shadowed":{"x":1}}`:             "shadowed.x",
	`{"lines":[ {}, {"prize":1} ]}`:    "lines[1].prize",
	`{"byname":{"a":{"prize":1}}}`:     "byname.a.prize",
	`{"pair":[1,2,3]}`:                 "pair[2]",
	`{"next":{"next":{"type":"put"}}}`: "next.next.type",
	`{"named":{"x":1}}`:                "named.x",

	`{"exact":1,"AMOUNT":1,"streamed":{"x":1},"open":{"id":1,"x":{"price":1}}}`: "",
	`{"verbatim":{"x":{"y":1}},"a":1}`:                                          "",

	`{"Exact":1}`:                       "Exact",
	`{"payment":{"amount":1}}`:          "payment",
	`{"lines":[{}],"next":{"eXact":1}}`: "next.eXact",
	`{"open":{"x":{"prize":1}}}`:        "open.x.prize",
}

func TestCheckNamesTheDroppedField(t *testing.T) {
	for body, want := range orders {
		if err := json.Unmarshal([]byte(body), new(order)); err != nil {
			t.Fatal(body, err)
		}
		expect(t, body, Check("put", []byte(body), reflect.TypeFor[*order](), nil), want)
	}
}

func TestCheckTrustsTypesThatTakeAnyField(t *testing.T) {
	const body = `{"type":"put","x":{"y":1}}`
	for _, into := range []reflect.Type{
		reflect.TypeFor[any](), reflect.TypeFor[map[string]any](), reflect.TypeFor[lenient](),
		reflect.TypeFor[json.RawMessage](), reflect.TypeFor[struct{ *lenient }](),
	} {
		expect(t, into.String(), Check("put", []byte(body), into, nil), "")
	}
}

// json.Unmarshal fills an unexported embedded pointer only if its caller has set it.
func TestCheckKnowsTheFieldsBehindAnUnexportedPointer(t *testing.T) {
	type request struct {
		*line
		*named `json:"named"`
	}
	const body = `{"price":1,"named":{"inner":1},"x":1}`
	expect(t, body, Check("put", []byte(body), reflect.TypeFor[request](), nil), "x")
}

func TestCheckCallsNoMethodOfTheUser(t *testing.T) {
	const body = `{"field":1}`
	err := Check("put", []byte(body), reflect.TypeFor[struct{ Field untouchable }](), nil)
	if err != nil || touched {
		t.Errorf("got %v; the method was called: %t", err, touched)
	}
}

// Allocations stand for work here: reading a name with an escape takes one.
func TestOnlyReadsARepeatedFieldOnce(t *testing.T) {
	allocations := func(repeats int) float64 {
		zeros := "{" + strings.Repeat(`"\u0061a":0,`, 1000) + `"b":0}`
		text := `{"type":"put",` + strings.Repeat(`"\u0078x":0,`, repeats) + `"xx":` + zeros + "}"
		body, err := jsonl.ParseObject([]byte(text))
		if err != nil || Only(body, Named("xx")) != nil {
			t.Fatal(err, Only(body, Named("xx")))
		}
		return testing.AllocsPerRun(1, func() { _ = Only(body, Named("xx")) })
	}
	if once, repeated := allocations(0), allocations(250); repeated > 2*once {
		t.Errorf("%v allocations with the field once, and %v with it repeated", once, repeated)
	}
}

func TestCheckSpellingCostsLittleForEachUnknownName(t *testing.T) {
	type command struct {
		First  int `json:"first,case:strict"`
		Second int `json:"second,case:strict"`
	}
	const count = 1000
	body := []byte(`{"first":1`)
	for i := range count {
		body = fmt.Appendf(body, `,"x%04d":1`, i)
	}
	body = append(body, '}')
	allocations := testing.AllocsPerRun(1, func() {
		expect(t, "", CheckSpelling("get", body, reflect.TypeFor[command]()), "")
	})
	if allocations > 3*count {
		t.Errorf("got %v allocations", allocations)
	}
}

func TestCheckSpellingRefusesOnlyTypos(t *testing.T) {
	for body, want := range map[string]string{
		`{"trace":"a","liens":null}`: "",
		`{"liens":[{}]}`:             "liens",
		`{"by_name":{"a":7}}`:        "by_name",
		`{"lines":[{"Prize":1}]}`:    "lines[0].Prize",
		`{"Exact":1}`:                "Exact",
		`{"amuont":1}`:               "amuont",
		`{"pair":[1,2,3]}`:           "pair[2]",
	} {
		expect(t, body, CheckSpelling("get", []byte(body), reflect.TypeFor[order]()), want)
	}
}

// FuzzCheck compares Check with Decoder.DisallowUnknownFields. They may differ only in the fields
// of the protocol, and the excess elements of an array.
func FuzzCheck(f *testing.F) {
	for body := range orders {
		f.Add([]byte(body))
	}
	f.Fuzz(func(t *testing.T, body []byte) {
		if jsonl.Validate(body, jsonl.MaxDepth) != nil || json.Unmarshal(body, new(order)) != nil {
			return
		}
		decoder := json.NewDecoder(bytes.NewReader(body))
		decoder.DisallowUnknownFields()
		want := decoder.Decode(new(order))
		got := Check("put", body, reflect.TypeFor[order](), nil)
		if got != nil && want == nil && !strings.Contains(got.Error(), `]"`) {
			t.Errorf("%s: %v", body, got)
		}
		if got == nil && want != nil && !hasExemptField(body) {
			t.Errorf("%s is accepted: %v", body, want)
		}
	})
}

func hasExemptField(value []byte) bool {
	for name, member := range jsonl.Members(value) {
		if isProtocolField(name) || Fields(nil).isUnused(name, member) || hasExemptField(member) {
			return true
		}
	}
	for _, element := range jsonl.Elements(value) {
		if hasExemptField(element) {
			return true
		}
	}
	return false
}
