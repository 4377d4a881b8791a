package programs_test

import (
	"encoding/json"
	"fmt"
	"hash/fnv"
	"testing"
	"time"

	"maelraft/maelstrom/service"
	"maelraft/maelstrom/service/servicetest"
)

type push struct {
	Item string
	Time time.Time
}

type size struct{ Size int }

type queue []string

func (q *queue) Apply(p push) size      { *q = append(*q, p.Item); return size{len(*q)} }
func (q *queue) Query(push) size        { return size{len(*q)} }
func (q *queue) Snapshot() []byte       { b, _ := json.Marshal(q); return b }
func (q *queue) Restore(b []byte) error { *q = nil; return json.Unmarshal(b, q) }

// A property test calls Check for many lists of requests. If Check waited for a new stamp, each of
// its calls would span two seconds of the clock. Any one call that does not is proof enough.
func TestRelease9ChecksAServiceWithoutWaiting(t *testing.T) {
	for _, precision := range []time.Duration{time.Nanosecond, time.Second} {
		var seconds map[int64]bool // in which Decode has run
		queueService := service.Service[push, size]{
			Name: "queue",
			New:  func() service.Machine[push, size] { return &queue{} },
			Ops:  map[string]service.Kind{"push": service.Write, "size": service.Read},
			Decode: func(r service.Request) (p push, err error) {
				err = json.Unmarshal(r.Body, &p)
				p.Time = time.Now().UTC().Truncate(precision)
				seconds[p.Time.Unix()] = true
				return p, err
			},
			Digest: func(p push) uint64 {
				h := fnv.New64a()
				fmt.Fprint(h, p.Item)
				return h.Sum64()
			},
		}
		for calls := 0; len(seconds) != 1; calls++ {
			if calls == 15 {
				t.Fatalf("with stamps of %v, every call lasted until the next second", precision)
			}
			seconds = map[int64]bool{}
			servicetest.Check(t, queueService, `{"type":"push","item":"a"}`, `{"type":"size"}`)
		}
	}
}
