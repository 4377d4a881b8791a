package session

import (
	"encoding/json"
	"encoding/json/jsontext"
	"errors"
	"strings"
	"testing"
	"time"

	"maelraft/raft/internal/jsoncodec"
)

// folded has an Equal that is too lenient to judge JSON, which it leaves to the default.
type folded struct{ Text string }

func (f folded) Equal(other folded) bool { return strings.EqualFold(f.Text, other.Text) }

// oddEqual has its own JSON, and an Equal of another type.
type oddEqual struct{ N int }

func (oddEqual) MarshalJSON() ([]byte, error) { return []byte("{}"), nil }
func (oddEqual) Equal(int) bool               { return true }

// halfOwn has an Equal too, but JSON writes only its time.
type halfOwn struct {
	time.Time
	N int
}

func (*halfOwn) UnmarshalJSON([]byte) error { return nil }
func (halfOwn) Equal(halfOwn) bool          { return true }

type hiddenTime struct{ at time.Time }

type link struct{ Next *link }

func TestSameResults(t *testing.T) {
	now := time.Now()
	loop, otherLoop := &link{}, &link{}
	loop.Next, otherLoop.Next = loop, otherLoop
	for name, c := range map[string]struct {
		a, b any
		want bool
	}{
		"nil and a value":      {nil, 1, false},
		"a value and nil":      {1, nil, false},
		"nil and empty":        {[]int(nil), []int{}, true},
		"another type":         {[]int{1}, [1]int{1}, false},
		"a longer slice":       {[]int{1}, []int{1, 2}, false},
		"a function appears":   {(func())(nil), func() {}, false},
		"cycles":               {loop, otherLoop, true},
		"an empty number":      {json.Number(""), json.Number("0"), false},
		"other bytes":          {[]byte{1}, []byte{2}, false},
		"another key":          {map[int]int{1: 1}, map[int]int{2: 1}, false},
		"a promoted encoder":   {halfOwn{N: 1}, halfOwn{}, false},
		"a time":               {now, now.Round(0), true},
		"an unexported time":   {hiddenTime{now}, hiddenTime{}, false},
		"Equal without JSON":   {folded{"A"}, folded{"a"}, false},
		"Equal of other types": {oddEqual{1}, oddEqual{2}, false},
	} {
		if got := jsoncodec.IsSame(&c.a, &c.b); got != c.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}

// shouted is a string that JSON alters.
type shouted string

func (s shouted) MarshalText() ([]byte, error) { return []byte(strings.ToUpper(string(s))), nil }

func TestAlteredStringIsNoted(t *testing.T) {
	for result, want := range map[shouted]bool{"A": false, "a": true} {
		if _, isAltered := marshal(&stored[shouted]{value: result}); isAltered != want {
			t.Errorf("%q: got %t", result, isAltered)
		}
	}
}

// streamed can only be written, by a method of Go 1.27.
type streamed int

func (streamed) MarshalJSONTo(e *jsontext.Encoder) error { return e.WriteToken(jsontext.True) }

// refusing is written as null, and cannot be read.
type refusing struct{}

func (refusing) MarshalJSONTo(e *jsontext.Encoder) error { return e.WriteToken(jsontext.Null) }

func (*refusing) UnmarshalJSONFrom(*jsontext.Decoder) error { return errors.New("refused") }

// Release 12 notes this result too.
func TestUnreadableResultOfGo127IsNoted(t *testing.T) {
	if _, isAltered := marshal(&stored[streamed]{value: 1}); !isAltered {
		t.Error("it is not noted")
	}
	isForgotten(t, streamed(1))
	if _, isAltered := marshal(&stored[refusing]{}); isAltered {
		t.Error("null is noted")
	}
}

// A restore notices this loss by itself, so the snapshot needs no note.
func TestEvidentLossNeedsNoNote(t *testing.T) {
	if _, isAltered := marshal(&stored[any]{value: struct{ N int }{1}}); isAltered {
		t.Error("a struct in an interface is noted")
	}
}
