package jsoncodec_test

import (
	"encoding/json"
	"math"
	"reflect"
	"testing"
	"time"

	"maelraft/raft/internal/jsoncodec"
)

type nesting[T any] struct {
	Direct  T
	Pointer *T
	List    []T
	Map     map[int]T
}

func nest[T any](v T) nesting[T] { return nesting[T]{v, &v, []T{v, v}, map[int]T{7: v}} }

func TestOnlyAnAddedFieldThatIsSetStopsAnOlderVersion(t *testing.T) {
	type older struct{ Key string }
	type Embedded struct{ Since time.Time }
	type newer struct {
		Expiry time.Time `json:"exp"`
		Key    string
		Hash   [2]byte
		Quoted int `json:",string"`
		Nested struct{ At time.Time }
		Embedded
	}
	for sent, isSet := range map[newer]bool{
		{Key: "<k>"}:                    false,
		{Expiry: time.Unix(1, 0).UTC()}: true,
		{Hash: [2]byte{0, 1}}:           true,
		{Quoted: 1}:                     true,
	} {
		text, err := encode(nest(sent))
		got, _ := jsoncodec.Decode[nesting[newer]](text)
		if err != nil || !reflect.DeepEqual(got, nest(sent)) {
			t.Errorf("%s is decoded as %+v: %v", text, got, err)
		}
		if _, err := jsoncodec.Decode[nesting[older]](text); (err != nil) != isSet {
			t.Errorf("the older version decodes %s: %v", text, err)
		}
	}
}

func TestJSONKeepsZeroFieldsThatDecodeNeeds(t *testing.T) {
	type Embedded struct{ At time.Time }
	type command struct {
		*Embedded
		Any any
	}
	for want, sent := range map[string]command{
		`{"At":"0001-01-01T00:00:00Z","Any":null}`: {Embedded: &Embedded{}},
		`{"Any":{"At":"0001-01-01T00:00:00Z"}}`:    {Any: Embedded{}},
	} {
		if got, err := encode(sent); string(got) != want {
			t.Errorf("got %s, %v; want %s", got, err, want)
		}
	}
}

// onOff is written as a word, even if it is zero.
type onOff bool

func (o onOff) MarshalText() ([]byte, error) {
	return []byte(map[onOff]string{false: "off", true: "on"}[o]), nil
}

func (o *onOff) UnmarshalText(text []byte) error {
	*o = string(text) == "on"
	return nil
}

type lamp struct{ Light onOff }

// ownLamp is a lamp with its own JSON method.
type ownLamp lamp

func (o ownLamp) MarshalJSON() ([]byte, error) { return json.Marshal(lamp(o)) }

// textOf returns what the default codec makes of a value, or its error.
func textOf[C any](value C) string {
	text, err := encode(value)
	if err != nil {
		return err.Error()
	}
	return string(text)
}

func TestJSONLeavesOutZerosIfOneMayLookSet(t *testing.T) {
	type quoted struct {
		N int `json:",string"`
	}
	type mixed struct {
		lamp
		X float64
		P *lamp
	}
	type lenient struct {
		lamp
		N positive
	}
	type fragile struct {
		lamp
		Inner struct{ *positive }
	}
	type boxing struct {
		lamp
		Any any
	}
	negativeZero := math.Copysign(0, -1)
	for name, c := range map[string]struct{ got, want string }{
		"own text":        {textOf(lamp{}), `{}`},
		"quoted":          {textOf(quoted{}), `{}`},
		"empty zeros":     {textOf(mixed{}), `{}`},
		"negative zero":   {textOf(mixed{X: negativeZero}), `{"Light":"off","X":-0,"P":null}`},
		"none looks set":  {textOf(struct{ N int }{}), `{"N":0}`},
		"lenient IsZero":  {textOf(lenient{N: -1}), `{"Light":"off","N":-1}`},
		"IsZero panics":   {textOf(fragile{}), `{"Light":"off","Inner":{}}`},
		"in an interface": {textOf(boxing{Any: lamp{}}), `{"Any":{"Light":"off"}}`},
		"array":           {textOf(struct{ A [1]int }{}), `{}`},
		"own JSON":        {textOf(ownLamp{}), `{"Light":"off"}`},
		"string key":      {textOf(map[string]lamp{"k": {}}), `{"k":{}}`},
		"unsigned key":    {textOf(map[uint]lamp{7: {}}), `{"7":{}}`},
		"key with a text": {textOf(map[onOff]lamp{true: {}}), `{"on":{}}`},
	} {
		if c.got != c.want {
			t.Errorf("%s: got %s, want %s", name, c.got, c.want)
		}
	}
}
