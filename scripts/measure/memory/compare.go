package main

import (
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"time"

	"maelraft/scripts/internal/stats"
	"maelraft/scripts/rig"
)

const (
	// repeats is how often each figure about comparisons is measured.
	repeats = 7
	// window is the time over which one rate of writes is measured.
	window = 3 * time.Second
)

// measureComparison measures the comparison of states in a cluster of three that hold all keys.
func measureComparison(dir string) error {
	r := rig.New(dir)
	defer r.Close()
	leader, _, err := startFull(newCluster(r, *bin, 3), 3)
	if err != nil {
		return err
	}
	if err := measureIdleComparison(leader); err != nil {
		return err
	}
	lost, err := timeLostPerComparison(leader)
	if err != nil {
		return err
	}
	interval, err := comparisonInterval(leader)
	if err != nil {
		return err
	}
	fmt.Printf("under load: a comparison costs %.3f s of writes (%.3f to %.3f), every %.0f s: "+
		"%.2f %% of the writes\n", stats.Median(lost), slices.Min(lost), slices.Max(lost),
		interval.Seconds(), 100*stats.Median(lost)/interval.Seconds())
	return nil
}

func measureIdleComparison(leader node) error {
	clearRefs := filepath.Join("/proc", fmt.Sprint(leader.PID()), "clear_refs")
	if err := os.WriteFile(clearRefs, []byte("5"), 0); err != nil { // resets the peak
		return err
	}
	before := leader.peak()
	var seconds []float64
	for range repeats {
		began := time.Now()
		if err := leader.compare(); err != nil {
			return err
		}
		seconds = append(seconds, time.Since(began).Seconds())
	}
	took, peak := stats.Median(seconds), leader.peak()
	fmt.Printf("comparison of %d keys: %.3f s, %.0f ns per key\n",
		*keys, took, 1e9*took/float64(*keys))
	fmt.Printf("the leader's memory: %d MiB before, at most %d MiB, %d bytes per key\n",
		before/mib, peak/mib, peak/int64(*keys))
	return nil
}

// timeLostPerComparison returns, for several rounds, the seconds of writes that a comparison costs.
// Regular comparisons cost less than the rate varies, so it measures them back to back.
func timeLostPerComparison(leader node) (lost []float64, err error) {
	for range repeats {
		alone, _, err := writeRate(leader, func() error { time.Sleep(window); return nil })
		if err != nil {
			return nil, err
		}
		beside, each, err := writeRate(leader, leader.compare)
		if err != nil {
			return nil, err
		}
		lost = append(lost, (1-beside/alone)*each.Seconds())
	}
	return lost, nil
}

// writeRate repeats a step for a window. It returns the writes per second, and the time of a step.
func writeRate(leader node, step func() error) (rate float64, each time.Duration, err error) {
	began, steps := time.Now(), 0
	writes, err := underLoad(leader, clientsWindow, func() (err error) {
		for ; err == nil && time.Since(began) < window; steps++ {
			err = step()
		}
		return err
	})
	took := time.Since(began)
	return float64(writes.ok) / took.Seconds(), took / time.Duration(max(steps, 1)), err
}

// comparisonInterval returns the time between two regular comparisons under load.
func comparisonInterval(leader node) (interval time.Duration, err error) {
	_, err = underLoad(leader, clientsWindow, func() error {
		for range 2 {
			last, err := leader.status()
			began := time.Now()
			if err = errors.Join(err, leader.waitFor("a comparison", func(s status) bool {
				return s.Comparison.Index > last.Comparison.Index
			})); err != nil {
				return err
			}
			interval = time.Since(began)
		}
		return nil
	})
	return interval, err
}

// compare has the leader compare the members, and fails unless they are the same.
func (n node) compare() error {
	response, err := client.Post("http://"+n.Address+"/compare", "", http.NoBody)
	if err != nil {
		return err
	}
	response.Body.Close()
	s, err := n.status()
	if err == nil && (response.StatusCode != http.StatusOK || s.Comparison.Verdict != "same") {
		err = fmt.Errorf("a comparison: %s, verdict %q", response.Status, s.Comparison.Verdict)
	}
	return err
}
