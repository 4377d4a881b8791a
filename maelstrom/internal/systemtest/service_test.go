package systemtest

import (
	"errors"
	"fmt"
	"io"
	"math"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/internal/testkit/testcluster/memdir"
	"maelraft/maelstrom"
	"maelraft/maelstrom/service"
	"maelraft/raft/wal"
)

// A retry gets the first result at a member, through a proxy, at a node that has caught up by a
// snapshot, and after a restart, although the memory of that result has changed since.
func TestServiceExecutesRetriesOnce(t *testing.T) {
	t.Parallel()
	o := Options{InitialVoters: 3, SnapshotEntries: 5, DataDir: filepath.Join(memdir.New(t), "{node}")}
	four := five[:4]
	withService(t, queueService(), o, four, func(t *testing.T, c *cluster) {
		retryAll := func(node string) {
			t.Helper()
			c.retry(`push_ok ["a"]`, node, 1001, "push", `"item":"a"`)
			c.retry(`push_ok ["a","b"]`, node, 1002, "push", `"item":"b"`)
			c.retry(`pop_ok ["b"]`, node, 1003, "pop", "")
			c.retry("12", node, 1002, "push", `"item":"other"`)
			c.want(`list_ok ["b"]`, node, "list", "")
		}
		c.isolate("n3", true)
		time.Sleep(2 * time.Second)
		retryAll("n1")
		retryAll("n4")
		c.want("pop_ok []", "n1", "pop", "")
		for range 40 { // enough bytes to push the first commands out of the log
			c.want("pop_ok []", "n1", "pop", `"item":"`+strings.Repeat("x", 8<<10)+`"`)
		}
		c.want(`push_ok ["b"]`, "n1", "push", `"item":"b"`)
		c.isolate("n3", false)
		time.Sleep(3 * time.Second)
		if s := c.status("n3"); s.Snapshot == 0 {
			t.Errorf("n3 has no snapshot: %+v", s)
		}
		retryAll("n3")

		for _, id := range four {
			c.restart(id, o)
			c.initNode(id, four)
		}
		time.Sleep(3 * time.Second)
		for _, id := range four {
			retryAll(id)
		}
	})
}

// A failure in one of the service's functions fails one request. The error is definite only if the
// command was not executed.
func TestServiceFailuresAffectOneRequest(t *testing.T) {
	replies := map[string]func() (any, error){
		`"panic"`:    func() (any, error) { panic("a bug") },
		`"error"`:    func() (any, error) { return nil, errors.New("plain") },
		`"code 0"`:   func() (any, error) { return nil, service.NewError(0, "no code") },
		`"no JSON"`:  func() (any, error) { return math.NaN(), nil },
		`"number"`:   func() (any, error) { return 7, nil },
		`"reserved"`: func() (any, error) { return map[string]int{"in_reply_to": 1}, nil },
		`"raw"`:      func() (any, error) { return service.RawField{Name: "value", JSON: "{"}, nil },
	}
	s := queueService()
	s.Ops["local"] = service.Local
	s.Local = func(r service.Request) (any, error) { return replies[string(r.Field("item"))]() }
	s.Decode = func(r service.Request) (queueCommand, error) {
		switch string(r.Field("decode")) {
		case `"panic"`:
			panic("a bug")
		case `"error"`:
			return queueCommand{}, errors.New("plain")
		case `"abort"`:
			return queueCommand{}, service.NewError(service.Abort, "aborted")
		case `"no JSON"`:
			return queueCommand{Type: r.Type, Item: []byte("{")}, nil
		}
		return queueCommand{r.Type, r.Field("item")}, nil
	}
	s.Reply = func(c queueCommand, r queueResult) (any, error) {
		if reply := replies[string(c.Item)]; reply != nil {
			return reply()
		}
		return map[string]int{"value": len(r.Items)}, nil
	}
	withService(t, s, Options{}, []string{"n1"}, func(_ *testing.T, c *cluster) {
		for failure, code := range map[string]string{
			"panic": "13", "error": "12", "abort": "14", "no JSON": "12",
		} {
			c.want(code, "n1", "push", `"item":1,"decode":`+quote(failure))
		}
		c.want("list_ok 0", "n1", "list", "")
		for item := range replies {
			c.want("13", "n1", "push", `"item":`+item)
			c.want("13", "n1", "local", `"item":`+item)
			if got := c.ask("n1", "list", `"item":`+item); got != "13" && got != "11" {
				c.t.Errorf("a read with the reply %s: %s", item, got)
			}
		}
		c.want(fmt.Sprint("list_ok ", len(replies)), "n1", "list", "")
	})
}

// inverse is a state machine whose result for 0, infinity, cannot be marshaled.
type inverse struct{}

type operand struct {
	Value float64 `json:"value"`
}

func (*inverse) Apply(x operand) operand { return operand{1 / x.Value} }
func (*inverse) Query(x operand) operand { return operand{1 / x.Value} }

func TestResultWithoutJSONIsAnUnknownOutcome(t *testing.T) {
	s := service.Service[operand, operand]{
		Name: "inverse", Ops: map[string]service.Kind{"invert": service.Write},
		New: func() service.Machine[operand, operand] { return &inverse{} },
	}
	o := Options{SnapshotEntries: 2, DataDir: memdir.New(t)}
	withService(t, s, o, []string{"n1"}, func(t *testing.T, c *cluster) {
		for range 2 {
			c.retry("13", "n1", 1000, "invert", `"value":0`)
			for range 5 {
				c.want("invert_ok 0.5", "n1", "invert", `"value":2`)
			}
			synctest.Wait() // the snapshot is written in the background
			if s := c.status("n1"); s.Snapshot == 0 || s.Failed {
				t.Errorf("status %+v", s)
			}
			c.restart("n1", o)
			c.initNode("n1", c.ids)
		}
	})
}

func TestInvalidServicesAreRejected(t *testing.T) {
	type queue = service.Service[queueCommand, queueResult]
	changes := map[string]func(*queue){
		"field Name":     func(s *queue) { s.Name = "my queue" },
		"field Ops":      func(s *queue) { s.Ops = nil },
		"field New":      func(s *queue) { s.New = nil },
		"field Local":    func(s *queue) { s.Ops["echo"] = service.Local },
		`"peek" must be`: func(s *queue) { s.Ops["peek"] = 0 },
	}
	for _, typ := range []string{
		"", "init", "error", "status", "remove", "propose", "proxy", "relay", "packed", "x_ok",
		"set_addresses",
	} {
		changes[quote(typ)+" is reserved"] = func(s *queue) { s.Ops[typ] = service.Write }
	}
	for want, change := range changes {
		s := queueService()
		change(&s)
		err := maelstrom.RunNode(t.Context(), s, nil, nil, nil, Options{})
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}

func TestDataDirOfAnotherServiceIsRefused(t *testing.T) {
	named := func(name string) nodeFunc {
		s := queueService()
		s.Name = name
		return runner(s)
	}
	services := []nodeFunc{maelstrom.ServeUntil, named("queue"), named("lin-kv")}
	for owner := range services {
		o := Options{Seed: 1, DataDir: memdir.New(t)}
		start := func(i int) error {
			return services[i](t.Context(), strings.NewReader(initLine), io.Discard, io.Discard, o)
		}
		if err := start(owner); err != nil {
			t.Fatal(err)
		}
		for i := range services {
			err := start(i)
			if i == owner && err != nil || i != owner && !errors.As(err, new(*wal.IdentityError)) {
				t.Errorf("service %d in the directory of service %d: %v", i, owner, err)
			}
		}
	}
}
