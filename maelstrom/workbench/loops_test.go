package workbench

import (
	"encoding/json"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"maelraft/maelstrom/workbench/checker"
	"maelraft/maelstrom/workbench/process"
	"maelraft/scripts/short"
)

// gossiper is a broadcast node that forwards messages around a ring. With echoes, it also forwards
// messages that it has already seen, which is the bug. Without, it is correct but resends one
// message every 5 ms.
type gossiper struct {
	mu     sync.Mutex
	out    io.Writer
	id     string
	next   string
	has    []int
	echoes bool // forward duplicates too
}

func (g *gossiper) send(dest string, body map[string]any) {
	line, _ := json.Marshal(map[string]any{"src": g.id, "dest": dest, "body": body})
	fmt.Fprintln(g.out, string(line))
}

func (g *gossiper) handle(src string, b map[string]any) {
	g.mu.Lock()
	defer g.mu.Unlock()
	reply := map[string]any{"type": fmt.Sprint(b["type"], "_ok"), "in_reply_to": b["msg_id"]}
	switch b["type"] {
	case "init":
		g.id = b["node_id"].(string)
		ids := b["node_ids"].([]any)
		g.next = ids[(slices.Index(ids, any(g.id))+1)%len(ids)].(string)
	case "read":
		reply["messages"] = g.has
	case "broadcast", "gossip":
		message := int(b["message"].(float64))
		known := slices.Contains(g.has, message)
		if !known {
			g.has = append(g.has, message)
		}
		if !known || g.echoes {
			g.send(g.next, map[string]any{"type": "gossip", "message": message})
		}
	}
	if b["msg_id"] != nil {
		g.send(src, reply)
	}
}

func launchGossiper(echoes bool) process.Launcher {
	return launch(func(_ []string, _ *gate, in io.Reader, out io.WriteCloser, _ io.Writer) int {
		g := &gossiper{out: out, has: []int{}, echoes: echoes}
		ended := make(chan struct{})
		defer close(ended)
		go func() {
			for !echoes {
				select {
				case <-ended:
					return
				case <-time.After(5 * time.Millisecond):
				}
				g.mu.Lock()
				if len(g.has) > 0 {
					g.send(g.next, map[string]any{"type": "gossip", "message": g.has[0]})
				}
				g.mu.Unlock()
			}
		}()
		lines := json.NewDecoder(in)
		for {
			var m struct {
				Src  string
				Body map[string]any
			}
			if lines.Decode(&m) != nil {
				return 0
			}
			g.handle(m.Src, m.Body)
		}
	})
}

// A forwarding loop is invalid although all replies are correct. Frequent periodic messages are
// valid.
func TestForwardingLoopIsDetected(t *testing.T) {
	for _, echoes := range short.Some([]bool{true, false}) {
		o := toyOptions(t, 1)
		o.Workload, o.Topology, o.Rate, o.Latency = "broadcast", "grid", 10, 10
		r, _, err := runIn(t, "echoes", o, func(b *bench) { b.launch = launchGossiper(echoes) })
		if err != nil || r.Official != checker.Valid || (r.Strict == checker.Invalid) != echoes ||
			(r.Checked.Strict.Counts[checker.Flood] > 0) != echoes {
			t.Errorf("echoes %v: %s, %s, %v, %v", echoes, r.Official, r.Strict, r.Reasons, err)
		}
		h, _, err := readHistory(filepath.Join(r.Store, historyFile), CheckOptions{})
		if err != nil || fmt.Sprint(h.Talk()) != "map[n0:[n1] n1:[n2] n2:[n0]]" {
			t.Errorf("links recorded in the history: %v, %v", h.Talk(), err)
		}
	}
}
