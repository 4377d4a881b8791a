package workload

import (
	"math/rand/v2"
	"slices"
	"testing"
)

func TestRetiredKeysGetNoWrite(t *testing.T) {
	for seed := range uint64(100) {
		draws, keys := rand.New(rand.NewPCG(seed, 0)), NewKeys(ActiveKeys, WritesPerKey)
		var written []int
		for range 1 + draws.IntN(200) {
			key, _ := keys.DrawWrite(draws)
			written = append(written, key)
		}
		retired := keys.Retire()
		latest := written[max(len(written)-idleWrites, 0):]
		old := map[int]bool{}
		for range 1000 {
			key, _ := keys.DrawWrite(draws)
			if slices.Contains(retired, key) || slices.Contains(latest, key) {
				t.Fatalf("seed %d: key %d is written again", seed, key)
			}
			if slices.Contains(written, key) {
				old[key] = true
			}
		}
		if len(old) > 1 {
			t.Errorf("seed %d: the keys %v outlive the kill, want at most one", seed, old)
		}
	}
}
