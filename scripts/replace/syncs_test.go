package main

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"
)

// A slow sync from before the load does not count.
func TestSlowestSync(t *testing.T) {
	scrape := func(fast, medium, slow int) map[bucket]uint64 {
		node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			fmt.Fprintf(w, "# TYPE %[1]s histogram\n"+
				"%[1]s_bucket{le=\"0.001\"} %[2]d\n%[1]s_bucket{le=\"0.002\"} %[3]d\n"+
				"%[1]s_bucket{le=\"+Inf\"} %[4]d\n%[1]s_sum 9\n%[1]s_count %[4]d\n",
				syncMetric, fast, fast+medium, fast+medium+slow)
		}))
		defer node.Close()
		counts, err := scrapeSyncs(t.Context(), node.Listener.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		return counts
	}
	var w syncWatch
	before := scrape(5, 0, 1)
	for _, c := range []struct {
		counts map[bucket]uint64
		want   string
	}{
		{before, "unknown, because no node has reported one"},
		{scrape(9, 1, 1), "between 1.0 and 2.0 ms"},
		{scrape(9, 1, 2), "over 2.0 ms"},
	} {
		if w.record(before, c.counts); w.String() != c.want {
			t.Errorf("got %q, want %q", w.String(), c.want)
		}
	}
}
