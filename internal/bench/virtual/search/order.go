package search

import (
	"context"
	"sync"
)

// inOrder calls play for the numbers 1 to count, on all workers at once, and hands the results to
// take in the order of their numbers, until take returns false. So what take sees depends neither
// on the number of workers nor on their speed. Calls of take do not overlap. When inOrder returns,
// so have all calls of play.
func inOrder[W, R any](
	ctx context.Context, workers []W, count int, play func(W, int) R, take func(R) bool,
) {
	var (
		mu             sync.Mutex
		started, taken int
		isDone         bool
		early          = map[int]R{} // results that wait for those of lower numbers
	)
	start := func() (number int, ok bool) {
		mu.Lock()
		defer mu.Unlock()
		started++
		return started, started <= count && !isDone && ctx.Err() == nil
	}
	finish := func(number int, result R) {
		mu.Lock()
		defer mu.Unlock()
		early[number] = result
		for next, ok := early[taken+1]; ok && !isDone; next, ok = early[taken+1] {
			taken++
			delete(early, taken)
			isDone = !take(next)
		}
	}
	var running sync.WaitGroup
	for _, worker := range workers {
		running.Go(func() {
			for number, ok := start(); ok; number, ok = start() {
				finish(number, play(worker, number))
			}
		})
	}
	running.Wait()
}
