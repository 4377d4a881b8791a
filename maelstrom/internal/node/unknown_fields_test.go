package node

import (
	"fmt"
	"strings"
	"testing"

	"maelraft/maelstrom/service"
)

func TestServiceRefusesUnknownFields(t *testing.T) {
	type command struct {
		Item    string
		Exact   int                  `json:"exact,case:strict"`
		Payment struct{ Amount int } `json:",embed"`
	}
	unmarshal := func(r service.Request) (c command, err error) {
		err = r.Unmarshal(&c)
		return c, err
	}
	const accepted = "<nil>"
	for _, test := range []struct {
		decode     func(service.Request) (command, error)
		body, want string
	}{
		{nil, `{"type":"push","msg_id":1,"item":"a","value":""}`, accepted},
		{nil, `{"type":"push","value":"a"}`, `push has no field "value"`},
		{nil, `{"type":"find","item":"a","trace":"b"}`, accepted},
		{nil, `{"type":"find","itme":"a"}`, `find has no field "itme"`},
		{unmarshal, `{"type":"push","msg_id":1,"item":"a","value":""}`, accepted},
		{unmarshal, `{"type":"push","value":"a"}`, `push has no field "value"`},
		{nil, `{"type":"push","exact":1,"amount":2}`, accepted},
		{nil, `{"type":"push","Exact":1}`, `push has no field "Exact"`},
		{unmarshal, `{"type":"push","payment":{"amount":2}}`, `push has no field "payment"`},
		{unmarshal, `{"type":"push","item":7}`, "cannot unmarshal"},
	} {
		s, err := NewService(service.Service[command, int]{
			Name: "queue", Decode: test.decode,
			New: func() service.Machine[command, int] { return nil },
			Ops: map[string]service.Kind{"push": service.Write, "find": service.Read},
		})
		if err != nil {
			t.Fatal(err)
		}
		_, _, err = s.EncodeEntry("n1", []byte(test.body), 1)
		if !strings.Contains(fmt.Sprint(err), test.want) {
			t.Errorf("%s: got %v, want %s", test.body, err, test.want)
		}
	}
}
