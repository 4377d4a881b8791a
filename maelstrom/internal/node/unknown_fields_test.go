package node

import (
	"fmt"
	"strings"
	"testing"

	"maelraft/internal/base/jsonl"
	"maelraft/maelstrom/internal/backend"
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
	perType := func(r service.Request) (command, error) {
		var push struct{ Item string }
		err := r.Unmarshal(&push)
		return command{Item: push.Item}, err
	}
	const accepted = "<nil>"
	for _, test := range []struct {
		decode     func(service.Request) (command, error)
		body, want string
	}{
		{nil, `{"type":"push","msg_id":1,"item":"a","exact":0,"code":0}`, accepted},
		{nil, `{"type":"push","overwrite":false}`, `push has no field "overwrite"`},
		{perType, `{"type":"push","item":"a","exact":0,"AMOUNT":null}`, accepted},
		{perType, `{"type":"push","exact":1}`, `push has no field "exact"`},
		{perType, `{"type":"push","if_version":0}`, `push has no field "if_version"`},
		{nil, `{"type":"push","value":"a"}`, `push has no field "value"`},
		{nil, `{"type":"find","item":"a","trace":"b"}`, accepted},
		{nil, `{"type":"find","itme":"a"}`, `find has no field "itme"`},
		{unmarshal, `{"type":"push","msg_id":1,"item":"a","text":""}`, accepted},
		{unmarshal, `{"type":"push","value":""}`, `push has no field "value"`},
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

func TestMembershipChangeAllowsOnlyZerosOfTheService(t *testing.T) {
	n := newCounterNode(t, "n1", lose)
	for more, isValid := range map[string]bool{`"n":0,"voters":[]`: true, `"force":false`: false} {
		body, _ := jsonl.ParseObject([]byte(`{"type":"remove","node":"n2",` + more + `}`))
		_, err := n.parseChange(n.newRequest(backend.Request{Body: body}))
		if (err == nil) != isValid {
			t.Errorf("%s: got %v", more, err)
		}
	}
}
