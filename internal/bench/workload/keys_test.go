package workload_test

import (
	"math"
	"math/rand/v2"
	"testing"

	"maelraft/internal/bench/workload"
)

// Each active key is drawn twice as often as the one before it, however many there are.
func TestKeysAreDrawnExponentially(t *testing.T) {
	const draws = 100_000
	for _, active := range []int{1, 2, 10, 100} {
		keys, source := workload.NewKeys(active, 16), rand.New(rand.NewPCG(1, 0))
		count := map[int]int{}
		for range draws {
			count[keys.Draw(source)]++
		}
		share := 1 / (1 - math.Pow(2, -float64(active))) / 2 // of the last key
		for key := active - 1; key >= 0 && share > 0.01; key-- {
			if got := float64(count[key]) / draws; math.Abs(got-share) > 0.1*share {
				t.Errorf("%d keys: key %d is drawn in %.3f of all cases, not in %.3f",
					active, key, got, share)
			}
			share /= 2
		}
	}
}

// No value is written twice to a key, and a key is replaced once it reaches its limit of writes.
func TestKeysAreReplaced(t *testing.T) {
	keys, source := workload.NewKeys(3, 4), rand.New(rand.NewPCG(1, 0))
	last := map[int]int{}
	for range 1000 {
		key, value := keys.DrawWrite(source)
		if value != last[key]+1 || value > 4 {
			t.Fatalf("key %d: %d after %d", key, value, last[key])
		}
		last[key] = value
	}
	if keys.Used() < 250 || keys.Used() > 253 {
		t.Errorf("%d keys for 1000 writes", keys.Used())
	}
	for key := range keys.Used() - 3 {
		if last[key] == 0 {
			t.Errorf("key %d was never written", key)
		}
	}
}
