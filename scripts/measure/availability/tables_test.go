package availability

import (
	"errors"
	"strings"
	"testing"
)

func TestTables(t *testing.T) {
	got := tables([]result{{
		scenario: scenario{nodes: 3, about: "x", rows: []row{
			{figure: longestFailover, floor: floor(detection, 6, 10*ms)},
		}},
		ours: []outcome{
			{due: 10, missed: 2, served: 8, reads: []float64{1, 2}, firstWrite: never},
			{due: 90, served: 92, messages: 500, bytes: 7000, reads: []float64{9}},
		},
		peer: []outcome{
			{
				due: 100, missed: 2, served: 10, messages: 49, bytes: 800, firstWrite: never,
				invalid: errors.New(""),
			},
		},
	}})
	for _, want := range []string{
		"- 3, 0 ms, x: 1 of 1",
		"| failover, longest, ms | none | none | 160 |",
		"| 2.00 | 2.00 | **5.0** | 4.9 | 70 | 80 | 2 / 9 | none / none |",
	} {
		if !strings.Contains(got, want) {
			t.Errorf("%q is missing from:\n%s", want, got)
		}
	}
}
