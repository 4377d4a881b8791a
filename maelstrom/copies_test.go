package maelstrom

import (
	"math/rand/v2"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/scripts/short"
)

// Copies reduce the latency where delays vary. With constant delays, nothing is sent twice.
func TestCopies(t *testing.T) {
	if short.Step > 1 {
		t.Skip("a short run has too few requests to compare latencies")
	}
	sentTwice := 0 // in the last run
	run := func(ids []string, copies bool, delay func() time.Duration, kinds ...string) (took time.Duration, messages int) {
		synctest.Test(t, func(t *testing.T) {
			c := &cluster{network: newNetwork(t, 0, ids...), queued: delay}
			c.launch(Options{Seed: 1, Thrifty: true, Copies: copies})
			defer c.close()
			c.serves("n1")
			time.Sleep(time.Minute) // until the nodes have measured the delays
			c.network.mu.Lock()
			c.between, sentTwice = 0, 0
			sent := map[string]bool{}
			c.seen = func(_ string, line []byte) {
				if sent[string(line)] {
					sentTwice++
				}
				sent[string(line)] = true
			}
			c.network.mu.Unlock()
			began := time.Now()
			var clients sync.WaitGroup
			for _, id := range ids {
				clients.Go(func() {
					for range 40 {
						for _, kind := range kinds {
							c.ask(id, kind, `"key":1,"value":1`)
						}
					}
				})
			}
			clients.Wait()
			took = time.Since(began)
			c.network.mu.Lock()
			messages = c.between
			c.network.mu.Unlock()
		})
		return took, messages
	}
	const mean = 50 * time.Millisecond
	delays := func(draw func(*rand.Rand) float64) func() time.Duration {
		random := rand.New(rand.NewPCG(2, 2))
		return func() time.Duration { return time.Duration(draw(random) * float64(mean)) }
	}
	exponential, uniform := (*rand.Rand).ExpFloat64, func(r *rand.Rand) float64 { return 2 * r.Float64() }
	once, few := run(five, false, delays(exponential), "read", "write")
	twice, many := run(five, true, delays(exponential), "read", "write")
	if twice > once*3/4 || many > 2*few {
		t.Errorf("without copies it takes %v and %d messages, with them %v and %d", once, few, twice, many)
	}
	constant := func() time.Duration { return mean }
	if run(five, true, constant, "read", "write"); sentTwice > 0 {
		t.Errorf("with constant delays %d messages are sent twice", sentTwice)
	}
	once, few = run(three, false, delays(uniform), "read")
	if thrice, many := run(three, true, delays(uniform), "read"); thrice > once*8/10 || many > 2*few {
		t.Errorf("without copies reads of three nodes take %v and %d messages, with them %v and %d", once, few, thrice, many)
	}
	_, few = run(three, false, delays(exponential), "read")
	if _, many = run(three, true, delays(exponential), "read"); many > few*3/2 {
		t.Errorf("with exponential delays reads of three nodes take %d messages, and with copies %d", few, many)
	}
}
