package registers

import "sync"

// This file divides the steps of a check among its keys, so that a hard key cannot starve others.
// What a key gets depends neither on the number of workers nor on the order in which they finish.

// job works within a quota, and reports whether it has finished. Otherwise it may be run again.
type job func(*quota) (finished bool)

// schedule runs jobs in rounds, each with an equal share of what is left. An unfinished job starts
// again from its beginning, so another round follows only if it at least doubles the share.
func schedule(jobs []job, workers int, q *quota) {
	for previous := int64(-1); len(jobs) > 0; {
		share := max(q.left, 0) / int64(len(jobs))
		if share <= 2*previous {
			return
		}
		var used int64
		jobs, used = runRound(jobs, workers, share)
		q.use(used)
		previous = share
	}
}

// runRound runs each job once. It returns the unfinished ones, and the steps that all have used.
func runRound(jobs []job, workers int, share int64) (unfinished []job, used int64) {
	finished, left := make([]bool, len(jobs)), make([]int64, len(jobs))
	slots := make(chan struct{}, workers)
	var wg sync.WaitGroup
	for i, run := range jobs {
		slots <- struct{}{}
		wg.Go(func() {
			defer func() { <-slots }()
			own := &quota{left: share}
			finished[i] = run(own)
			left[i] = own.left
		})
	}
	wg.Wait()
	for i, run := range jobs {
		used += share - left[i]
		if !finished[i] {
			unfinished = append(unfinished, run)
		}
	}
	return unfinished, used
}
