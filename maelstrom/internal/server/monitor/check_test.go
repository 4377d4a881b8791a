package monitor

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

func TestSlowCheckDelaysNoScrape(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		results := make(chan error, 1)
		registry := prometheus.NewRegistry()
		registry.MustRegister(NewCheck(func() error { return <-results }).Gauge("passes", ""))
		const missing = -1
		want := func(when string, value float64, wait time.Duration) {
			t.Helper()
			began, got := time.Now(), float64(missing)
			if families, _ := registry.Gather(); len(families) > 0 {
				got = families[0].Metric[0].Gauge.GetValue()
			}
			if took := time.Since(began); got != value || took != wait {
				t.Errorf("%s: got %v after %v, want %v after %v", when, got, took, value, wait)
			}
		}
		want("before the first result", missing, checkWait)
		want("during the same run", missing, checkWait)
		results <- nil
		synctest.Wait()
		want("during the second run", 1, checkWait)
		results <- nil
		synctest.Wait()
		results <- errors.New("fails")
		want("with a quick run", 0, 0)
	})
}

func TestFreshIgnoresARunInProgress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		results := make(chan error, 2)
		results <- nil
		results <- errors.New("fails")
		check := NewCheck(func() error {
			time.Sleep(time.Second)
			return <-results
		})
		if isKnown, _ := check.Fresh(time.Millisecond); isKnown {
			t.Error("the result is known before the run has ended")
		}
		if isKnown, err := check.Fresh(time.Minute); !isKnown || err == nil {
			t.Errorf("got %v and %v, want the failure of the second run", isKnown, err)
		}
	})
}
