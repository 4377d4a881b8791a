package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"time"
)

const keys = 1000

var value = strings.Repeat("v", 64)

// load is a closed-loop workload: each client sends one request at a time.
type load struct {
	name        string
	concurrency int
	reads       bool
	// node returns the node that client i uses, as an offset from the leader.
	node func(i int) int
}

var loads = []load{
	{"write, 1 client at the leader", 1, false, func(int) int { return 0 }},
	{"write, 1 client at a follower", 1, false, func(int) int { return 1 }},
	manyWriters,
	{"write, 64 clients at all nodes", 64, false, func(i int) int { return i }},
	{"read, 1 client at a follower", 1, true, func(int) int { return 1 }},
	manyReaders,
}

// The published loads go to the leader, where etcd is fastest.
var (
	manyWriters = load{"write, 64 clients at the leader", 64, false, func(int) int { return 0 }}
	manyReaders = load{"read, 64 clients at the leader", 64, true, func(int) int { return 0 }}
)

// fill writes every key once, so that reads find a value.
func fill(d api, c *cluster) error {
	client, err := d.open(c.nodes[0].Address)
	if err != nil {
		return err
	}
	defer client.Close()
	var failures [16]error // one for each writer
	var group sync.WaitGroup
	for i := range failures {
		group.Go(func() {
			for key := i; key < keys && failures[i] == nil; key += len(failures) {
				failures[i] = client.write(context.Background(), keyName(key), value)
			}
		})
	}
	group.Wait()
	return errors.Join(failures[:]...)
}

func keyName(n int) string { return fmt.Sprintf("key%05d", n) }

// measure runs a load against a cluster and records the results.
func (f *figures) measure(l load, d api, c *cluster) error {
	leader, err := c.leader()
	if err != nil {
		return err
	}
	clients, err := d.openAll(c)
	defer clients.close()
	if err != nil {
		return err
	}
	if _, err := l.run(clients, leader, *duration/10); err != nil { // warm up
		return err
	}
	before, err := cpuTime(c.nodes)
	if err != nil {
		return err
	}
	start := time.Now()
	latencies, err := l.run(clients, leader, *duration)
	if err != nil {
		return err
	}
	took := time.Since(start)
	after, err := cpuTime(c.nodes)
	if err != nil {
		return err
	}
	slices.Sort(latencies)
	n := len(latencies)
	f.add(perSecond, l.name, d, float64(n)/took.Seconds())
	f.add(medianLatency, l.name, d, milliseconds(latencies[n/2]))
	f.add(worstLatency, l.name, d, milliseconds(latencies[n*99/100]))
	f.add(serversTime, l.name, d, 1000*milliseconds(after-before)/float64(n))
	return nil
}

func milliseconds(d time.Duration) float64 { return float64(d) / float64(time.Millisecond) }

// run runs the load for the duration d, and returns the latency of each request.
func (l load) run(clients clients, leader int, d time.Duration) (all []time.Duration, err error) {
	ctx, cancel := context.WithTimeout(context.Background(), d+requestTimeout)
	defer cancel()
	var mu sync.Mutex
	var group sync.WaitGroup
	start := time.Now()
	for i := range l.concurrency {
		c := clients[(leader+l.node(i))%size]
		group.Go(func() {
			var own []time.Duration
			var failure error
			for failure == nil && time.Since(start) < d {
				key := keyName(rand.IntN(keys))
				sent := time.Now()
				if l.reads {
					failure = c.read(ctx, key)
				} else {
					failure = c.write(ctx, key, value)
				}
				own = append(own, time.Since(sent))
			}
			mu.Lock()
			defer mu.Unlock()
			all, err = append(all, own...), errors.Join(err, failure)
		})
	}
	group.Wait()
	return all, err
}

// measureOutage kills the leader while writes arrive at all nodes at a fixed rate, and then
// restarts it. The outage ends when the first write sent after the kill succeeds.
func (f *figures) measureOutage(d api, c *cluster) error {
	leader, err := c.leader()
	if err != nil {
		return err
	}
	clients, err := d.openAll(c)
	defer clients.close()
	if err != nil {
		return err
	}
	w := &writers{clients: clients}
	start := time.Now()
	w.until(start.Add(*duration / 4))
	c.nodes[leader].Kill()
	w.killed = time.Now()
	w.until(w.killed.Add(startTimeout))
	w.all.Wait()
	if w.served == 0 {
		return errors.New("no write succeeded after the leader was killed")
	}
	f.add(outages, "time to the next served write, ms", d, milliseconds(w.served))
	f.add(outages, "writes with unknown outcome", d, float64(w.unknown))
	if err := c.run(leader); err != nil {
		return err
	}
	return awaitNode(d, c.nodes[leader].Address)
}

// writers is an open-loop workload: it starts writes at a fixed rate, whatever their latency.
type writers struct {
	clients clients
	started int
	killed  time.Time
	all     sync.WaitGroup

	mu      sync.Mutex
	served  time.Duration // from the kill to the first success of a write sent after it
	unknown int
}

// writeInterval is the time between the starts of two writes.
const writeInterval = 5 * time.Millisecond

// until starts writes until the given time, or until a write sent after the kill has succeeded.
func (w *writers) until(then time.Time) {
	for ; time.Now().Before(then) && !w.isOver(); time.Sleep(writeInterval) {
		c, killed := w.clients[w.started%size], w.killed
		w.started++
		w.all.Go(func() { w.write(c, killed) })
	}
}

func (w *writers) isOver() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.served > 0
}

func (w *writers) write(c client, killed time.Time) {
	ctx, cancel := context.WithTimeout(context.Background(), requestTimeout)
	defer cancel()
	err := c.write(ctx, keyName(rand.IntN(keys)), value)
	w.mu.Lock()
	defer w.mu.Unlock()
	switch {
	case err == nil && !killed.IsZero() && w.served == 0:
		w.served = time.Since(killed)
	case err != nil && !errors.Is(err, errNotDone):
		w.unknown++
	}
}

// awaitNode waits until a restarted node serves a write.
func awaitNode(d api, address string) error {
	ctx, cancel := context.WithTimeout(context.Background(), startTimeout)
	defer cancel()
	client, err := d.open(address)
	if err != nil {
		return err
	}
	defer client.Close()
	for {
		err := client.write(ctx, keyName(0), value)
		if err == nil || ctx.Err() != nil {
			return err
		}
		time.Sleep(20 * time.Millisecond)
	}
}
