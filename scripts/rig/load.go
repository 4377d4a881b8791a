package rig

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"sync"
	"time"
)

const (
	// thinkTime is the pause of a client between its requests.
	thinkTime = 10 * time.Millisecond
	// operationsPerRegister keeps the search of the checker short.
	operationsPerRegister = 40
	// registerValues is small, so that compare-and-set often succeeds.
	registerValues = 5
)

// Load has two clients for each node. One writes a new key each time, so that any lost write
// shows. The other reads, writes and compares shared registers, and records a history.
type Load struct {
	client  *Client
	ctx     context.Context
	cancel  context.CancelFunc
	clients sync.WaitGroup
	started time.Time

	mu           sync.Mutex
	acknowledged map[string]string
	writesAt     map[string]int // acknowledged, by address
	lastWrite    time.Time
	longestGap   time.Duration
	history      bytes.Buffer
	operations   int
}

// StartLoad starts clients for the nodes at some addresses.
func StartLoad(client *Client, addresses ...string) *Load {
	l := &Load{
		client: client, started: time.Now(), lastWrite: time.Now(),
		acknowledged: map[string]string{}, writesAt: map[string]int{},
	}
	l.ctx, l.cancel = context.WithCancel(context.Background())
	for _, address := range addresses {
		l.Add(address)
	}
	return l
}

// Add starts the clients of one more address. They keep trying while no node is there.
func (l *Load) Add(address string) {
	l.repeat(func(n int) { l.writeNewKey(address, n) })
	l.repeat(func(int) { l.useRegister(address) })
}

func (l *Load) repeat(request func(n int)) {
	l.clients.Go(func() {
		for n := 0; l.ctx.Err() == nil; n++ {
			request(n)
			time.Sleep(thinkTime)
		}
	})
}

// Stop stops the clients, and waits for their last replies.
func (l *Load) Stop() {
	l.cancel()
	l.clients.Wait()
}

func (l *Load) writeNewKey(address string, n int) {
	key, value := fmt.Sprintf("%s/%d", address, n), fmt.Sprintf("<value %d & é>", n)
	reply := l.client.Ask(address, Request{"type": "write", "key": key, "value": value})
	if reply.Type != "write_ok" {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.acknowledged[key] = value
	l.writesAt[address]++
	l.longestGap, l.lastWrite = max(l.longestGap, time.Since(l.lastWrite)), time.Now()
}

// Acknowledged returns the new keys whose writes have been acknowledged so far, with their values.
func (l *Load) Acknowledged() map[string]string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return maps.Clone(l.acknowledged)
}

// LongestGap returns the longest time between two acknowledged writes, at any nodes.
func (l *Load) LongestGap() time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.longestGap
}

// WaitWrites waits until the node at an address has acknowledged n more writes.
func (l *Load) WaitWrites(address string, n int) error {
	count := func() int {
		l.mu.Lock()
		defer l.mu.Unlock()
		return l.writesAt[address]
	}
	before := count()
	return Until(func() error {
		if got := count() - before; got < n {
			return fmt.Errorf("%s has acknowledged %d of %d writes", address, got, n)
		}
		return nil
	})
}

// event is a line of a history in Jepsen's form.
type event struct {
	Process int           `json:"process"`
	Time    time.Duration `json:"time"`
	Type    string        `json:"type"`
	F       string        `json:"f"`
	Value   [2]any        `json:"value"` // the key, and the argument or result
}

// useRegister performs one operation, as a process of its own.
func (l *Load) useRegister(address string) {
	l.mu.Lock()
	process := l.operations
	l.operations++
	l.mu.Unlock()

	random := rand.New(rand.NewPCG(uint64(process), 0)) // every run has the same operations
	key := process / operationsPerRegister
	from, to := random.IntN(registerValues), random.IntN(registerValues)
	f := []string{"read", "write", "cas"}[random.IntN(3)]
	e := event{Process: process, Type: "invoke", F: f}
	e.Value[0] = key
	request := Request{"type": e.F, "key": key}
	switch e.F {
	case "write":
		request["value"], e.Value[1] = to, to
	case "cas":
		request["from"], request["to"], e.Value[1] = from, to, []int{from, to}
	}
	l.record(e)
	switch reply := l.client.Ask(address, request); {
	case e.F == "read" && (reply.Err() == nil || reply.Code == codeNoKey):
		e.Type, e.Value[1] = "ok", reply.Value
	case reply.Err() == nil:
		e.Type = "ok"
	case reply.isIndefinite():
		e.Type = "info"
	default:
		e.Type = "fail"
	}
	l.record(e)
}

func (l *Load) record(e event) {
	l.mu.Lock()
	defer l.mu.Unlock()
	e.Time = time.Since(l.started)
	_ = json.NewEncoder(&l.history).Encode(e) // of values that were decoded from JSON
}

// CheckHistory has the program bin check that the history of a stopped load is linearizable.
func (l *Load) CheckHistory(r *Rig, bin string) error {
	const file = "history.json"
	if err := os.WriteFile(filepath.Join(r.Dir, file), l.history.Bytes(), 0o644); err != nil {
		return err
	}
	_, err := r.Run(bin, "check", "--workload", "lin-kv", "--conventions", "jepsen", file)
	return err
}
