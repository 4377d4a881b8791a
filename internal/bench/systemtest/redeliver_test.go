package systemtest

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"sync"
	"testing"
)

// restartLog is an echo node that records what its processes read up to init.
type restartLog struct {
	mu          sync.Mutex
	initClients map[string]int // how many inits each client has sent
	maxEarly    int            // the most messages that one process read before init
}

func (l *restartLog) node(_ []string, _ *gate, in io.Reader, out io.WriteCloser, _ io.Writer) int {
	initialized := false
	for read, lines := 0, bufio.NewScanner(in); lines.Scan(); read++ {
		var m struct {
			Src, Dest string
			Body      map[string]any
		}
		if err := json.Unmarshal(lines.Bytes(), &m); err != nil {
			return 1
		}
		reply := map[string]any{"type": fmt.Sprint(m.Body["type"], "_ok"), "in_reply_to": m.Body["msg_id"]}
		switch {
		case m.Body["type"] == "init":
			initialized = true
			l.mu.Lock()
			l.initClients[m.Src]++
			l.maxEarly = max(l.maxEarly, read)
			l.mu.Unlock()
		case initialized:
			reply["echo"] = m.Body["echo"]
		default:
			continue
		}
		_ = json.NewEncoder(out).Encode(map[string]any{"src": m.Dest, "dest": m.Src, "body": reply})
	}
	return 0
}

// A restarted node gets init from a new client; with --redeliver, ten old messages come first.
func TestRestartWithRedelivery(t *testing.T) {
	t.Parallel()
	for redeliver, wantEarly := range map[bool]int{false: 0, true: 10} {
		o := toyOptions(t, 3)
		o.Workload, o.NodeCount, o.Concurrency, o.Rate = "echo", 1, "30", 50
		o.Nemesis, o.NemesisInterval, o.Redeliver = "kill", 0.5, redeliver
		log := &restartLog{initClients: map[string]int{}}
		r, _, err := run(t, "none", o, using(launch(log.node)))
		if err != nil || r.ViolationCount > 0 {
			t.Fatalf("redeliver %t: %v %v", redeliver, err, r.Reasons)
		}
		if log.maxEarly != wantEarly || len(log.initClients) < 2 {
			t.Errorf("redeliver %t: %d messages before init, inits from %v",
				redeliver, log.maxEarly, log.initClients)
		}
		for client, inits := range log.initClients {
			if inits != 1 {
				t.Errorf("redeliver %t: %s sent %d inits", redeliver, client, inits)
			}
		}
	}
}
