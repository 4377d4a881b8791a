package main

import (
	"errors"
	"os"
	"strings"
	"testing"
)

func TestSelectRows(t *testing.T) {
	for list, want := range map[string]string{
		"api-1":       "api-1",
		"memory, api": "api-1 api-64 api-1024 memory",
		"p99 p99":     "p99-read p99-write",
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

func TestVerdicts(t *testing.T) {
	for _, c := range []struct {
		row     string
		figures pair
		err     error
		want    string
	}{
		{"api-1", pair{300, 100}, nil, "| 300 | 100 | 3.00 | at least 3 | yes |"},
		{"api-1", pair{299, 100}, nil, "| 2.99 | at least 3 | no |"},
		{"p99-read", pair{50, 50}, nil, "| 50.0 | 50.0 | 1.00 | at most 1 | yes |"},
		{"p99-read", pair{51, 50}, nil, "| 1.02 | at most 1 | no |"},
		{"p99-read", pair{0, 50}, nil, "| failed |"},
		{"node", pair{50, 0}, nil, "| failed |"},
		{"node", pair{}, errNoPeerNode, "| skipped: PEER_NODE is not set |"},
		{"memory", pair{399, 0}, nil, "| none | 399 |  |  | under 400 | yes |"},
		{"memory", pair{400, 0}, nil, "| under 400 | no |"},
	} {
		selected, _ := selectRows(c.row)
		got := table([]result{newResult(selected[0], c.figures, c.err)})
		if !strings.HasSuffix(got, c.want+"\n") {
			t.Errorf("%s with %v: want %s at the end of\n%s", c.row, c.figures, c.want, got)
		}
	}
}

func TestMeasureRunsEachSourceOnceAndContinues(t *testing.T) {
	broken, runs := errors.New("broken"), 0
	fails := &measurement{run: func() (figures, error) { return nil, broken }}
	skips := &measurement{run: func() (figures, error) { return nil, errNoPeerNode }}
	shared := &measurement{run: func() (figures, error) {
		runs++
		return figures{"a": {Ours: 1}, "b": {Ours: 2}}, nil
	}}
	results, err := measure([]row{
		{source: fails}, {source: skips}, {name: "a", source: shared}, {name: "b", source: shared},
	})
	if !errors.Is(err, broken) || errors.Is(err, errNoPeerNode) || runs != 1 || results[3].Ours != 2 {
		t.Errorf("got %v and %v after %d runs", results, err, runs)
	}
}

func TestPageKeepsItsMethod(t *testing.T) {
	old, err := os.ReadFile("../../" + pagePath)
	if err != nil {
		t.Fatal(err)
	}
	_, method, _ := strings.Cut(string(old), "## Method")
	page := string(old)
	for _, ours := range []float64{123456789, 987654321} {
		if page, err = withFigures(page, []result{{row: rows[0], pair: pair{ours, 1}}}); err != nil {
			t.Fatal(err)
		}
	}
	if strings.Contains(page, "123456789") || !strings.Contains(page, "987654321") ||
		!strings.HasSuffix(page, "\n\n## Method"+method) {
		t.Errorf("want only the newest figures, and the method:\n%s", page)
	}
	for _, options := range []string{saturationOptions, partitionsOptions} {
		if options, _, _ = strings.Cut(options, " --time-limit"); !strings.Contains(method, options) {
			t.Errorf("the method does not name %s", options)
		}
	}
}
