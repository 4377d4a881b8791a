package systemtest

import (
	"bytes"
	"encoding/json"
	"errors"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"maelraft/internal/testkit/testcluster/memdir"
	"maelraft/maelstrom/internal/node"
	"maelraft/maelstrom/service"
	"maelraft/raft"
	"maelraft/raft/driver"
	"maelraft/raft/session"
)

// fragileQueue panics after it has pushed the item "bad".
type fragileQueue struct{ userQueue }

func (q *fragileQueue) Apply(c queueCommand) queueResult {
	result := q.userQueue.Apply(c)
	if string(c.Item) == `"bad"` {
		panic("bad item")
	}
	return result
}

// fragileService also panics in Digest, at the item "worse".
func fragileService() service.Service[queueCommand, queueResult] {
	s := queueService()
	s.New = func() service.Machine[queueCommand, queueResult] { return &fragileQueue{} }
	s.Digest = func(c queueCommand) uint64 {
		if string(c.Item) == `"worse"` {
			panic("worse item")
		}
		return 0
	}
	return s
}

func TestNodeGetsPastAPanicInApply(t *testing.T) {
	o, one := Options{DataDir: filepath.Join(memdir.New(t), "{node}")}, five[:1]
	withService(t, fragileService(), o, one, func(t *testing.T, c *cluster) {
		c.want(`push_ok ["a"]`, "n1", "push", `"item":"a"`)
		c.want("13", "n1", "push", `"item":"bad"`)
		if s := c.status("n1"); !strings.Contains(s.Failure, "index 3: driver: panic: bad item") {
			t.Errorf("the status is %+v", s)
		}

		o.SkipEntries = "2,3,5"
		c.restart("n1", o)
		c.initNode("n1", one)
		time.Sleep(time.Second)
		c.want("12", "n1", "push", `"item":"bad"`) // at index 5
		c.want(`list_ok ["a"]`, "n1", "list", "")
	})
}

// The entry 3 is a retry of 2, which the sessions answer once 2 has been skipped.
func TestOfflineBackupGetsPastAPanic(t *testing.T) {
	s, err := node.NewService(fragileService())
	if err != nil {
		t.Fatal(err)
	}
	entries := pushLog("bad", "bad", "worse", "good")
	for advice, skip := range map[string][]raft.Index{"entries 2'": nil, "entries 2,4'": {2}} {
		_, err := s.Replay(nil, entries, skip...)
		if !errors.Is(err, driver.ErrPanic) || !strings.HasSuffix(err.Error(), advice) {
			t.Errorf("skipping %v: got %v", skip, err)
		}
	}
	wantOnlyGood(t, s, entries, 2, 4)
}

// panickingQueue panics in a query that has an item.
type panickingQueue struct{ userQueue }

func (q *panickingQueue) Query(c queueCommand) queueResult {
	if c.Item != nil {
		panic("a query with an item")
	}
	return q.userQueue.Query(c)
}

func TestPanicInQueryFailsOnlyThatRequest(t *testing.T) {
	s := queueService()
	s.New = func() service.Machine[queueCommand, queueResult] { return &panickingQueue{} }
	withService(t, s, Options{}, five[:1], func(_ *testing.T, c *cluster) {
		c.want("13", "n1", "list", `"item":1`)
		c.want("push_ok [1]", "n1", "push", `"item":1`)
		c.want("list_ok [1]", "n1", "list", "")
	})
}

// pushLog returns a log in which the queue's commands, from index 2, push items. Equal items are
// retries of one request.
func pushLog(items ...string) []raft.Entry {
	entries := []raft.Entry{{Index: 1}}
	for i, item := range items {
		e := raft.Entry{Index: raft.Index(i + 2)}
		e.Request.Node = "n1"
		e.Command = []byte(`{"client":"` + item + `","do":{"Type":"push","Item":"` + item + `"}}`)
		entries = append(entries, e)
	}
	return entries
}

// wantOnlyGood checks that the queue has only the item "good" after a log with skipped entries.
func wantOnlyGood(t *testing.T, s node.Service, entries []raft.Entry, skip ...raft.Index) {
	t.Helper()
	var state bytes.Buffer
	write, err := s.Replay(nil, entries, skip...)
	if err == nil {
		err = write(&state)
	}
	if err != nil || !strings.HasSuffix(state.String(), `{"Items":["good"]}`) {
		t.Errorf("got %q, %v", state.String(), err)
	}
}

// pickyQueue is the queue in a version that cannot decode the item "bad", and panics at "worse".
func pickyQueue() service.Service[queueCommand, queueResult] {
	s := queueService()
	s.Ops["ping"] = service.Local
	s.Local = func(service.Request) (any, error) { return nil, nil }
	s.Codec.Decode = func(text []byte) (c session.Command[queueCommand], err error) {
		if bytes.Contains(text, []byte(`"worse"`)) {
			panic("worse item")
		}
		if bytes.Contains(text, []byte(`"bad"`)) {
			return c, errors.New("bad item")
		}
		return c, json.Unmarshal(text, &c)
	}
	return s
}

func TestClientCannotCommitAnUnreadableCommand(t *testing.T) {
	o := Options{InitialVoters: 3}
	withService(t, pickyQueue(), o, five[:4], func(_ *testing.T, c *cluster) {
		time.Sleep(2 * time.Second)
		for _, id := range five[:4] {
			c.want("12", id, "push", `"item":"bad"`)
			c.want("12", id, "push", `"item":"worse"`)
			c.want("list_ok []", id, "list", "")
		}
	})
}

func TestNodeStopsAtAnUnreadableEntry(t *testing.T) {
	o, one := Options{DataDir: filepath.Join(memdir.New(t), "{node}")}, five[:1]
	withService(t, queueService(), o, one, func(t *testing.T, c *cluster) {
		c.want(`push_ok ["bad"]`, "n1", "push", `"item":"bad"`)
		c.want(`push_ok ["bad","a"]`, "n1", "push", `"item":"a"`)

		c.run = runner(pickyQueue())
		c.restart("n1", o)
		c.initNode("n1", one)
		time.Sleep(time.Second)
		for _, typ := range []string{"push", "list", "ping", "barrier"} {
			c.want("13", "n1", typ, "")
		}
		if s := c.status("n1"); !s.Failed || !strings.HasSuffix(s.Failure, "index 2: bad item") {
			t.Errorf("the status is %+v", s)
		}

		o.SkipEntries = "2,3" // 3 can be decoded
		c.restart("n1", o)
		c.initNode("n1", one)
		c.want(`list_ok ["a"]`, "n1", "list", "")
	})
}

func TestOfflineBackupStopsAtAnUnreadableEntry(t *testing.T) {
	s, err := node.NewService(pickyQueue())
	if err != nil {
		t.Fatal(err)
	}
	entries := pushLog("bad", "worse", "good")
	for want, skip := range map[raft.Index][]raft.Index{2: nil, 3: {2}} {
		var at *driver.EntryError
		if _, err := s.Replay(nil, entries, skip...); !errors.As(err, &at) || at.Index != want {
			t.Errorf("skipping %v: got %v, want an error at %d", skip, err, want)
		}
	}
	wantOnlyGood(t, s, entries, 2, 3)
}
