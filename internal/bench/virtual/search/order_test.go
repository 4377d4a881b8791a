package search

import (
	"math/rand/v2"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

func TestInOrderTakesResultsByNumber(t *testing.T) {
	const count = 20
	for workers := 1; workers <= 5; workers++ {
		for _, last := range []int{1, 7, count + 1} {
			synctest.Test(t, func(t *testing.T) {
				delays := rand.New(rand.NewPCG(uint64(workers), uint64(last))).Perm(count + 1)
				var taken, want []int
				inOrder(t.Context(), make([]struct{}, workers), count, func(_ struct{}, n int) int {
					time.Sleep(time.Duration(delays[n]) * time.Second)
					return n
				}, func(n int) bool {
					taken = append(taken, n)
					return n != last
				})
				for n := range min(last, count) {
					want = append(want, n+1)
				}
				if !slices.Equal(taken, want) {
					t.Errorf("%d workers: took %v, want %v", workers, taken, want)
				}
			})
		}
	}
}
