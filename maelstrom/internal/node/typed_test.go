package node

import (
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"

	"maelraft/maelstrom/service"
	"maelraft/raft/session"
)

// stateless is a machine that does nothing. Tests embed it, and override what they need.
type stateless[C, R any] struct{ noState }

func (stateless[C, R]) Apply(C) (zero R) { return zero }
func (stateless[C, R]) Query(C) (zero R) { return zero }

func echoService[C any]() service.Service[C, C] {
	return service.Service[C, C]{
		Name: "echo", New: func() service.Machine[C, C] { return echo[C]{} },
		Ops: map[string]service.Kind{"put": service.Write, "get": service.Read},
	}
}

func TestTypeParametersEndInOneFile(t *testing.T) {
	generic := regexp.MustCompile(`(?m)^(func|type) \w+\[`)
	files, _ := filepath.Glob("*.go") // the pattern is well formed
	for _, file := range files {
		source, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		isTest := strings.HasSuffix(file, "_test.go")
		if found := generic.Find(source); found != nil && !isTest && file != "typed.go" {
			t.Errorf("%s has %s...], which each service would compile again", file, found)
		}
	}
}

// decodingsOfARead returns how often a node calls a service's codec to copy one query.
func decodingsOfARead[C any](t *testing.T) (calls int) {
	s := echoService[C]()
	s.Codec.Decode = func(text []byte) (c session.Command[C], err error) {
		calls++
		err = json.Unmarshal(text, &c)
		return c, err
	}
	synctest.Test(t, func(t *testing.T) {
		n := newSoleMember(t, s, &memory{})
		n.Start()
		if reply := submit(n, "c1", 1, `{"type":"get"}`); reply.IsError() {
			t.Fatal(reply)
		}
	})
	return calls
}

// An assignment would let the machine share a slice with the service's Decode and Reply.
func TestOnlyPlainCommandsAreCopiedByAssignment(t *testing.T) {
	if calls := decodingsOfARead[struct{ Item string }](t); calls != 0 {
		t.Errorf("a plain command is decoded %d times", calls)
	}
	if calls := decodingsOfARead[struct{ Items []string }](t); calls != 1 {
		t.Errorf("a command with a slice is decoded %d times", calls)
	}
}

func TestCommandsAndResultsMayBeNilInterfaces(t *testing.T) {
	s := echoService[any]()
	s.Decode = func(service.Request) (any, error) { return nil, nil }
	s.Reply = func(op, result any) (any, error) {
		return map[string]bool{"nil": op == nil && result == nil}, nil
	}
	synctest.Test(t, func(t *testing.T) {
		n := newSoleMember(t, s, &memory{})
		n.Start()
		for i, body := range []string{`{"type":"put"}`, `{"type":"get"}`} {
			reply := string(submit(n, "c1", int64(i+1), body).Append(nil, nil))
			if !strings.Contains(reply, `"nil":true`) {
				t.Errorf("%s gets %s", body, reply)
			}
		}
	})
}
