package main

import (
	"errors"
	"math"
	"os"
	"runtime"
	"strings"
	"testing"
	"time"

	"maelraft/scripts/internal/pages"
)

func TestSelectRows(t *testing.T) {
	for list, want := range map[string]string{
		"api-1":       "api-1",
		"memory, api": "api-1 api-64 api-1024 memory",
		"core core":   "core-driver-1 core-bare-1",
		"core,ap":     "", // an error
	} {
		selected, err := selectRows(list)
		var names []string
		for _, r := range selected {
			names = append(names, r.name)
		}
		if got := strings.Join(names, " "); got != want || (err != nil) != (want == "") {
			t.Errorf("%q selects %q, %v; want %q", list, got, err, want)
		}
	}
}

func TestCells(t *testing.T) {
	const failed = "| failed |  |  |  |  |  | higher |"
	for _, c := range []struct {
		row   string
		pairs []pair
		want  string
	}{
		{"api-64", []pair{{300, 100, 1, 2}}, "| 3.0 | 3.0 | 3.0 to 3.0 | 0.50 | higher |"},
		{"api-64", []pair{{299, 100, 1, 2}}, "| 2.9 | 2.9 | 2.9 to 2.9 | 0.50 | higher |"},
		{ // the median of the ratios, which is not the ratio of the medians
			"node-rate",
			[]pair{{12345, 12345, 1, 4}, {3000, 2000, 3, 4}, {4000, 1000, 9, 4}},
			"| 4000 | 2000 | 1.50 | 1.50 | 1.00 to 4.0 | 0.75 | higher |",
		},
		{"node-cpu", []pair{{1001, 1000, 1001, 1000}}, "| 1.01 to 1.01 | 1.01 | lower |"},
		{"node-cpu", []pair{{50, 50, 1, 1}}, "| 1.00 | 1.00 | 1.00 to 1.00 | 1.00 | lower |"},
		{"node-rate", []pair{{50, 50, 1, 1}, {0, 50, 1, 1}}, failed},
		{"node-rate", []pair{{50, 0, 1, 1}}, failed},
		{"node-rate", []pair{{50, 50, 0, 1}}, failed},
		{"node-rate", []pair{{50, 50, 1, math.Inf(1)}}, failed},
		{"node-rate", []pair{{50, 50, 1, math.NaN()}}, failed},
		{"node-rate", nil, failed},
		{"memory", []pair{{Ours: 349}}, "| none | 349 |  |  |  |  |  | lower |"},
	} {
		selected, _ := selectRows(c.row)
		r := result{row: selected[0]}
		r.add(c.pairs, nil)
		got := table([]result{r})
		if !strings.HasSuffix(got, c.want+"\n") {
			t.Errorf("%s with %v: want %s at the end of\n%s", c.row, c.pairs, c.want, got)
		}
	}
}

// One lucky run does not decide the ratio, and the median of all pairs together would be 1.90.
func TestRatioIsTheMedianOfTheRuns(t *testing.T) {
	left := [][]float64{{190, 195, 199}, {130, 140, 191}, {120, 150, 192}}
	source := &measurement{run: func() (figures, error) {
		var pairs []pair
		for _, ours := range left[0] {
			pairs = append(pairs, pair{ours, 100, 1, 1})
		}
		left = left[1:]
		return figures{"a": pairs}, nil
	}}
	results, err := measure([]row{{name: "a", peer: "b", better: higher, source: source}}, 3)
	const want = "| 150 | 100 | 1.50 | 1.95, 1.40, 1.50 | 1.20 to 1.99 |"
	if got := table(results); err != nil || !strings.Contains(got, want) {
		t.Errorf("want %s in\n%s%v", want, got, err)
	}
}

func TestPeerGetsItsBetterFigureAndTheCPUTimeOfOneThread(t *testing.T) {
	of := func(seconds float64, cpu time.Duration) testFigures {
		f := testFigures{Seconds: seconds, cpu: cpu * time.Microsecond}
		f.Operations.Served = 1
		return f
	}
	rounds := []round{{of(5, 10), of(6, 20), of(7, 30)}}
	got := againstBetter(rounds, func(f testFigures) float64 { return f.Seconds })
	if want := (pair{5, 7, 10, 20}); got[0] != want {
		t.Errorf("got %v, want %v", got[0], want)
	}
}

func TestChildTimeLeavesOutTheProgram(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("needs /proc")
	}
	const work = "i=0; while [ $i -lt 50000 ]; do i=$((i+1)); done"
	for script, inChild := range map[string]bool{work: false, "(" + work + "); true": true} {
		_, cpu, err := outputAndChildTime("sh", "-c", script)
		if err != nil || (cpu > 0) != inChild {
			t.Errorf("%s: the children took %v, %v", script, cpu, err)
		}
	}
}

func TestMeasureRunsEachSourceOnceAndContinues(t *testing.T) {
	broken, runs := errors.New("broken"), 0
	fails := &measurement{run: func() (figures, error) { return nil, broken }}
	shared := &measurement{run: func() (figures, error) {
		runs++
		return figures{"a": {{Ours: 1}}, "b": {{Ours: 2}}}, nil
	}}
	results, err := measure([]row{
		{source: fails}, {name: "a", source: shared}, {name: "b", source: shared},
	}, 3)
	if !errors.Is(err, broken) || runs != 1 || results[2].runs[0][0].Ours != 2 {
		t.Errorf("got %v and %v after %d runs", results, err, runs)
	}
}

func TestPageKeepsItsMethod(t *testing.T) {
	old, err := os.ReadFile("../../../" + pagePath)
	if err != nil {
		t.Fatal(err)
	}
	_, method, _ := strings.Cut(string(old), "## Method")
	page := string(old)
	for _, ours := range []float64{120000000, 980000000} {
		results := []result{{row: rows[0], runs: [][]pair{{{ours, 1, 1, 1}}}}}
		section := figuresSection(results, "commit 0123abcd")
		if page, err = pages.Replace(page, figuresHeading, section); err != nil {
			t.Fatal(err)
		}
	}
	if strings.Contains(page, "120000000") || !strings.Contains(page, "980000000") ||
		!strings.Contains(page, "commit 0123abcd") ||
		!strings.HasSuffix(page, "\n\n## Method"+method) {
		t.Errorf("want only the newest figures, their commit, and the method:\n%s", page)
	}
	options, _, _ := strings.Cut(saturationOptions, " --time-limit")
	if !strings.Contains(method, options) {
		t.Errorf("the method does not name %s", options)
	}
}
