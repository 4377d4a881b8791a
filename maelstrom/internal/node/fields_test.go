package node

import (
	"encoding/json/jsontext"
	jsonv2 "encoding/json/v2"
	"reflect"
	"strings"
	"testing"
	"time"

	"maelraft/maelstrom/service"
)

// These types have the methods of Go 1.27.
type (
	money   struct{ cents int }
	ticket  struct{ code byte }
	account struct{ number int } // is written only if it is addressable
	// sealed writes a field that has the tag json:"-".
	sealed struct {
		N int `json:"-"`
	}
)

func (m money) MarshalJSONTo(e *jsontext.Encoder) error  { return jsonv2.MarshalEncode(e, m.cents) }
func (t ticket) AppendText(b []byte) ([]byte, error)     { return append(b, t.code), nil }
func (s sealed) MarshalJSONTo(e *jsontext.Encoder) error { return jsonv2.MarshalEncode(e, s.N) }

func (s *sealed) UnmarshalJSONFrom(d *jsontext.Decoder) error {
	return jsonv2.UnmarshalDecode(d, &s.N)
}

func (a *account) MarshalJSONTo(e *jsontext.Encoder) error {
	return jsonv2.MarshalEncode(e, a.number)
}

func TestResultWithAMethodOfGo127ReachesReply(t *testing.T) {
	r := newResults(typeOf[[]sealed](), true, Shortcuts{})
	sent := []sealed{{7}}
	if got, err := r.load(r.encode(sent)); !reflect.DeepEqual(got, sent) {
		t.Errorf("got %v, %v", got, err)
	}
}

func TestFieldsThatJSONWouldLoseAreRejected(t *testing.T) {
	type hidden struct{ amount int }
	type tree struct{ Children []*tree }
	for _, c := range []struct {
		value any
		valid bool
	}{
		{hidden{amount: 1}, false},
		{struct{ List map[string][]*hidden }{}, false},
		{struct{ hidden }{}, false},
		{struct{ tree }{}, true},
		{struct{ At time.Time }{}, true},
		{map[string]money{}, true},
		{struct{ Ticket ticket }{}, true},
		{struct{ money }{}, true},
		{struct {
			money
			hidden
		}{}, false},
		{[]struct{ From [1]account }{}, true},
		{struct{ From [1]account }{}, false},
		{&map[string]account{}, false},
		{struct {
			Price *money `json:",embed"`
		}{}, false},
		{struct {
			Cache hidden `json:"-"`
		}{}, true},
	} {
		err := checkExported(reflect.TypeOf(c.value))
		if (err == nil) != c.valid {
			t.Errorf("%T: got %v, want valid = %t", c.value, err, c.valid)
		}
	}
}

func TestServiceWithUnexportedFieldsIsInvalid(t *testing.T) {
	type hidden struct{ amount int }
	for name, err := range map[string]error{
		"command": validateWith(hidden{amount: 1}, 0),
		"result":  validateWith(0, hidden{amount: 1}),
	} {
		if err == nil || !strings.Contains(err.Error(), "amount") {
			t.Errorf("%s: got %v, want an error that names the field", name, err)
		}
	}
}

// validateWith validates a service whose commands and results have the types of its arguments.
func validateWith[C, R any](C, R) error {
	_, err := NewService(service.Service[C, R]{
		Name: "bank",
		New:  func() service.Machine[C, R] { return stateless[C, R]{} },
		Ops:  map[string]service.Kind{"deposit": service.Write},
	})
	return err
}
