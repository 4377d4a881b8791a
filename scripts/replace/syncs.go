package main

import (
	"context"
	"fmt"
	"math"
	"net/http"
	"sync"
	"time"

	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"
)

const (
	syncMetric = "maelraft_disk_sync_duration_seconds"
	// scrapeEvery is short, because a node that is killed takes its last syncs with it.
	scrapeEvery = 100 * time.Millisecond
)

// syncWatch finds the slowest sync of the nodes' logs, as exactly as their histograms allow.
type syncWatch struct {
	mu      sync.Mutex
	slowest bucket
}

// bucket is a range of durations, in seconds.
type bucket struct{ above, upTo float64 }

// watch scrapes the node at an address until the context ends. It ignores earlier syncs.
func (w *syncWatch) watch(ctx context.Context, address string) {
	last, _ := scrapeSyncs(ctx, address) // a node that has not started has none
	for ticks := time.Tick(scrapeEvery); ctx.Err() == nil; <-ticks {
		if counts, err := scrapeSyncs(ctx, address); err == nil {
			w.record(last, counts)
			last = counts
		}
	}
}

// record notes the slowest bucket that has grown between two scrapes.
func (w *syncWatch) record(before, after map[bucket]uint64) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for b, count := range after {
		if count > before[b] && b.upTo > w.slowest.upTo {
			w.slowest = b
		}
	}
}

// String describes the slowest sync.
func (w *syncWatch) String() string {
	w.mu.Lock()
	defer w.mu.Unlock()
	switch b := w.slowest; {
	case b.upTo == 0:
		return "unknown, because no node has reported one"
	case math.IsInf(b.upTo, 1):
		return fmt.Sprintf("over %.1f ms", 1000*b.above)
	default:
		return fmt.Sprintf("between %.1f and %.1f ms", 1000*b.above, 1000*b.upTo)
	}
}

// scrapeSyncs returns how many of a node's syncs have fallen into each bucket.
func scrapeSyncs(ctx context.Context, address string) (map[bucket]uint64, error) {
	url := "http://" + address + "/metrics"
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return nil, err
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	parser := expfmt.NewTextParser(model.UTF8Validation)
	families, err := parser.TextToMetricFamilies(response.Body)
	counts := map[bucket]uint64{}
	for _, metric := range families[syncMetric].GetMetric() {
		above, faster := 0.0, uint64(0)
		for _, b := range metric.GetHistogram().GetBucket() {
			counts[bucket{above, b.GetUpperBound()}] = b.GetCumulativeCount() - faster
			above, faster = b.GetUpperBound(), b.GetCumulativeCount()
		}
	}
	return counts, err
}
