package systemtest

import (
	"bytes"
	"errors"
	"io"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"maelraft/maelstrom/internal/node"
	"maelraft/maelstrom/service"
	"maelraft/raft"
	"maelraft/raft/driver"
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
	o, one := Options{DataDir: filepath.Join(t.TempDir(), "{node}")}, five[:1]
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
	entries := []raft.Entry{{Index: 1}}
	for i, item := range []string{"bad", "bad", "worse", "good"} {
		e := raft.Entry{Index: raft.Index(i + 2)}
		e.Request.Node = "n1"
		e.Command = []byte(`{"client":"` + item + `","do":{"Type":"push","Item":"` + item + `"}}`)
		entries = append(entries, e)
	}
	for advice, skip := range map[string][]raft.Index{"entries 2'": nil, "entries 2,4'": {2}} {
		_, err := s.Replay(nil, entries, skip...)
		if !errors.Is(err, driver.ErrPanic) || !strings.HasSuffix(err.Error(), advice) {
			t.Errorf("skipping %v: got %v", skip, err)
		}
	}
	var write func(io.Writer) error
	var state bytes.Buffer
	if write, err = s.Replay(nil, entries, 2, 4); err == nil {
		err = write(&state)
	}
	if err != nil || !strings.HasSuffix(state.String(), `["good"]`) {
		t.Errorf("got %q, %v", state.String(), err)
	}
}
