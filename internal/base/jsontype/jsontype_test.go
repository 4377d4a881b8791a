package jsontype

import (
	"encoding/json"
	"encoding/json/jsontext"
	"math/big"
	"reflect"
	"testing"
	"time"
)

type (
	streamed  struct{}
	appended  struct{}
	readOnly  struct{}
	misshapen struct{}
	// overriding has the text methods of a time too, which package json does not call.
	overriding struct{ time.Time }
	// outranked declares a method, but package json prefers that of its field.
	outranked struct{ streamed }
	halfOwn   struct{ time.Time }
)

func (streamed) MarshalJSONTo(*jsontext.Encoder) error      { return nil }
func (*streamed) UnmarshalJSONFrom(*jsontext.Decoder) error { return nil }
func (appended) AppendText(b []byte) ([]byte, error)        { return b, nil }
func (*readOnly) UnmarshalText([]byte) error                { return nil }
func (misshapen) MarshalText() string                       { return "" }
func (overriding) MarshalJSON() ([]byte, error)             { return nil, nil }
func (*overriding) UnmarshalJSON([]byte) error              { return nil }
func (outranked) MarshalJSON() ([]byte, error)              { return nil, nil }
func (halfOwn) MarshalJSON() ([]byte, error)                { return nil, nil }

func TestIsCanonical(t *testing.T) {
	type tree struct {
		At       time.Time
		Sum      *big.Int
		Raw      json.RawMessage
		Children map[string][]tree
	}
	for typ, want := range map[reflect.Type]bool{
		reflect.TypeFor[*tree]():                  true,
		reflect.TypeFor[*streamed]():              false,
		reflect.TypeFor[map[appended]int]():       false,
		reflect.TypeFor[map[int][]**streamed]():   false,
		reflect.TypeFor[struct{ S overriding }](): false,
	} {
		if IsCanonical(typ) != want {
			t.Errorf("%v: want %t", typ, want)
		}
	}
}

func TestMethodsOf(t *testing.T) {
	own := Methods{Encodes: true, Decodes: true, IsDeclared: true}
	promoted := Methods{Encodes: true, Decodes: true, IsPromoted: true, IsEncoderPromoted: true}
	for typ, want := range map[reflect.Type]Methods{
		reflect.TypeFor[int]():                 {},
		reflect.TypeFor[misshapen]():           {},
		reflect.TypeFor[json.Number]():         {},
		reflect.TypeFor[*time.Time]():          {},
		reflect.TypeFor[json.Marshaler]():      {},
		reflect.TypeFor[time.Time]():           own,
		reflect.TypeFor[json.RawMessage]():     own,
		reflect.TypeFor[streamed]():            own,
		reflect.TypeFor[overriding]():          own,
		reflect.TypeFor[outranked]():           promoted,
		reflect.TypeFor[struct{ time.Time }](): promoted,
		reflect.TypeFor[struct{ *big.Int }]():  promoted,

		reflect.TypeFor[appended](): {Encodes: true, IsDeclared: true},
		reflect.TypeFor[readOnly](): {Decodes: true, IsDeclared: true},
		reflect.TypeFor[big.Int](): {
			Encodes: true, Decodes: true, IsDeclared: true, NeedsAddress: true,
		},
		reflect.TypeFor[halfOwn](): {
			Encodes: true, Decodes: true, IsDeclared: true, IsPromoted: true,
		},
	} {
		got := MethodsOf(typ)
		if got != want || got.Any() != (want != Methods{}) {
			t.Errorf("%v: got %+v, want %+v", typ, got, want)
		}
	}
}

func TestLegacyMethodsOf(t *testing.T) {
	for typ, want := range map[reflect.Type]Methods{
		reflect.TypeFor[streamed]():  {},
		reflect.TypeFor[appended]():  {},
		reflect.TypeFor[readOnly]():  {Decodes: true, IsDeclared: true},
		reflect.TypeFor[outranked](): {Encodes: true, IsDeclared: true},
	} {
		if got := LegacyMethodsOf(typ); got != want {
			t.Errorf("%v: got %+v, want %+v", typ, got, want)
		}
	}
}

func TestIsInlined(t *testing.T) {
	type fields struct {
		misshapen
		Tagged   *streamed      `json:",embed"`
		Named    streamed       `json:"named,embed"`
		Map      map[string]int `json:",embed"`
		Ordinary streamed
	}
	parent := reflect.TypeFor[fields]()
	for f := range parent.Fields() {
		if got := IsInlined(parent, f); got != (f.Index[0] < 2) {
			t.Errorf("%s: got %t", f.Name, got)
		}
	}
	if parent := reflect.TypeFor[outranked](); IsInlined(parent, parent.Field(0)) {
		t.Error("a field whose methods are promoted is inlined")
	}
}
