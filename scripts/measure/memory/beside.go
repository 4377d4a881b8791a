package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"maelraft/scripts/internal/stats"
	"maelraft/scripts/rig"
)

// besideWindow is long enough for a cluster's first regular comparison.
const besideWindow = 10 * time.Second

// measureBeside compares the rates of writes of two programs.
func measureBeside(dir, peer string) error {
	var ratios []float64
	for range repeats {
		ratio, err := ratioOfRates(filepath.Join(dir, "beside"), [2]string{*bin, peer})
		if err != nil {
			return err
		}
		ratios = append(ratios, ratio)
	}
	fmt.Printf("writes per second, beside %s: %.3f (%.3f to %.3f)\n",
		filepath.Base(peer), stats.Median(ratios), slices.Min(ratios), slices.Max(ratios))
	return nil
}

// ratioOfRates loads a new cluster of each program. They run at the same time, because the speed of
// a shared machine changes by a tenth from one run to the next.
func ratioOfRates(dir string, programs [2]string) (float64, error) {
	defer os.RemoveAll(dir)
	var leaders [2]node
	for i, program := range programs {
		r := rig.New(filepath.Join(dir, fmt.Sprint(i)))
		defer r.Close()
		var err error
		if leaders[i], _, err = startFull(newCluster(r, program, 3), 3); err != nil {
			return 0, err
		}
	}
	var rates [2]float64
	var errs [2]error
	var loads sync.WaitGroup
	for i, leader := range leaders {
		loads.Go(func() {
			wait := func() error { time.Sleep(besideWindow); return nil }
			rates[i], _, errs[i] = writeRate(leader, wait)
		})
	}
	loads.Wait()
	return rates[0] / rates[1], errors.Join(errs[:]...)
}
