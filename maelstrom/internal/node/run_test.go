package node

import (
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/internal/base/jsonl"
	"maelraft/raft"
)

// fullMemory is a storage that is full until it gets room.
type fullMemory struct {
	memory
	hasRoom atomic.Bool
}

func (m *fullMemory) Write(u raft.Update) error {
	if !m.hasRoom.Load() {
		return raft.ErrFull
	}
	return m.memory.Write(u)
}

// The run's number is in a member's reply, in the answer to a comparison, and in a proxy's attempt.
func TestRunIsAnnouncedOnceDurable(t *testing.T) {
	const attempt = `{"type":"proxy","number":1,"life":0,"patience_us":1,"seen":0,"client":"c1",` +
		`"body":{"type":"get","msg_id":1}`
	synctest.Test(t, func(t *testing.T) {
		disk, sent := &fullMemory{}, make(chan string, 100)
		n := newTestNode(t, "n3", counterService(&counter{}), func(c *Config) {
			c.Storage = disk
			c.Send = func(_ string, body []byte) bool { sent <- string(body); return true }
		})
		n.Start()
		for _, isDurable := range []bool{false, true} {
			disk.hasRoom.Store(isDurable)
			time.Sleep(time.Second)
			for _, text := range []string{attempt + "}", attempt + `,"hash":{"poll":true}}`} {
				message, _ := jsonl.ParseObject([]byte(text))
				n.Receive("n1", message)
			}
			submit(n, "c1", 1, `{"type":"configuration"}`)
			var all string
			for len(sent) > 0 {
				all += <-sent
			}
			for _, mention := range []string{`"life":1`, `"run":1`, `"type":"proxy"`} {
				if strings.Contains(all, mention) != isDurable {
					t.Errorf("durable %t: %s in %s", isDurable, mention, all)
				}
			}
		}
	})
}
