package series

import (
	"context"
	"io"
	"strings"
	"testing"

	"maelraft/internal/bench/options"
	"maelraft/internal/bench/store"
)

func TestCampaignRefusesOptions(t *testing.T) {
	t.Parallel()
	for args, want := range map[string]string{
		"--parallel 2":                                    "needs a range",
		"--seeds 1..2 --parallel 0":                       "between 1 and",
		"--seeds 1..2 --seed 4":                           "combined with --seed",
		"--seeds 1..2 --test-count 4":                     "combined with --test-count",
		"--seeds 1..2 --challenge 1":                      "combined with --challenge",
		"--seeds 1..2 --parallel 2 --cluster a:1":         "disturb each other",
		"--seeds 1..2 -w g-set --cluster a:1":             "new --cluster",
		"--seeds 1..2 -- --state=/data/{node}":            "share the data directory",
		"--seeds 1..2 --parallel 2 -- --data-dir /shared": "share the data directory",
	} {
		j, err := parser()(strings.Fields(args))
		if err == nil {
			err = j.validateCampaign()
		}
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", args, err)
		}
	}
}

func TestBusyCampaignAdvisesFewerTestsAtATime(t *testing.T) {
	t.Parallel()
	advice := ""
	j := Job{Request: plain(), Seeds: "1..1", Parallel: 8}
	j.Runner = func(_ context.Context, o options.Request, _ io.Writer) (store.Result, error) {
		advice = o.Added.BusyAdvice
		return store.Result{}, io.EOF
	}
	if _, _ = j.Run(t.Context(), io.Discard); advice != "lower --parallel, which is 8" {
		t.Errorf("the advice is %q", advice)
	}
}
