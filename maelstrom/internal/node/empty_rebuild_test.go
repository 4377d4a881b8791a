package node

import (
	"encoding/json"
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// sharedLog is a log that several nodes write.
type sharedLog struct {
	mu   sync.Mutex
	text strings.Builder
}

func (l *sharedLog) Write(line []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(line)
}

func (l *sharedLog) count(phrase string) int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return strings.Count(l.text.String(), phrase)
}

// Each of three members tries zero bytes, loses its state to that, and rebuilds it, while clients
// write at all of them. No write is lost or repeated, and no reply shows a state of the rebuild.
func TestRebuildUnderLoad(t *testing.T) {
	machines := map[string]bool{"wipes once hidden": false, "wipes once streams": true}
	for traits, onDisk := range machines {
		synctest.Test(t, func(t *testing.T) {
			c := newJobsCluster(t, traits, onDisk, "n1", "n2", "n3")
			for _, name := range three {
				c.start(name)
			}
			time.Sleep(2 * time.Second)
			for _, step := range []string{"a12", "bad"} {
				if err := c.take(step); err != nil {
					t.Fatal(err)
				}
			}
			const clients, writes = 6, 20
			var load sync.WaitGroup
			var lengths sync.Map
			for client := range clients {
				load.Go(func() { c.addJobs(client, writes, &lengths) })
			}
			load.Wait()
			for range clients * writes {
				c.model.Apply(addition{1})
			}
			for _, name := range three {
				if err := c.check(name, "at "+name); err != nil {
					t.Error(err)
				}
			}
			waits, rebuilds := c.log.count("keeps its log"), c.log.count("rebuilds")
			if waits != 3 || rebuilds != 3 {
				t.Errorf("%s: the nodes have logged %d waits and %d rebuilds", traits, waits, rebuilds)
			}
		})
	}
}

func TestNoRebuildWithoutASnapshot(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newJobsCluster(t, "stub hidden", false, "n1")
		c.start("n1")
		if err := c.take("a90"); err != nil {
			t.Fatal(err)
		}
		if c.log.count("Restore rejects") == 0 || c.log.count("rebuilds") > 0 {
			t.Errorf("the log is:\n%s", &c.log.text)
		}
	})
}

// addJobs writes at one member. Each reply has the length of the queue, which must be a new one.
func (c *jobsCluster) addJobs(client, writes int, lengths *sync.Map) {
	n, last := c.node(three[client%len(three)]), len(c.model.list)
	for id := range int64(writes) {
		var got addition
		reply := submit(n, fmt.Sprint("w", client), id+1, `{"type":"add","N":1}`)
		_ = json.Unmarshal(reply.Append(nil, nil), &got)
		if _, isRepeated := lengths.Swap(got.N, true); isRepeated || got.N <= last {
			c.t.Errorf("after the length %d, got %s", last, reply.Append(nil, nil))
		}
		last = got.N
	}
}
