package availability

import (
	"slices"
	"strings"
	"testing"
)

func twentyTallies() []tally {
	all := slices.Repeat([]tally{{Requests: 100, Served: 90, Due: 100, Missed: 10}}, 20)
	for i := range all {
		all[i].Seed = uint64(i)
	}
	return all
}

func TestVerdictNeedsMoreThanOneScenario(t *testing.T) {
	before, one, all := twentyTallies(), twentyTallies(), twentyTallies()
	one[0].Missed = 100
	for i := range all {
		all[i].Missed++
	}
	for want, p := range map[string]pairs{
		"| missed, % | 14.50 | 10.00 | 1.45 | +4.50 ± 8.77 |  |":          {one, before, ""},
		"| missed, % | 11.00 | 10.00 | 1.10 | +1.00 ± 0.00 | **worse** |": {all, before, ""},
		"| missed, % | 10.00 | 11.00 | 0.91 | -1.00 ± 0.00 | better |":    {before, all, ""},
		"| missed, % | 11.00 | 10.00 | 1.10 | +1.00 ± 0.00 |  |":          {all[:1], before[:1], ""},
	} {
		if got := p.totalsTable(); !strings.Contains(got, want) {
			t.Errorf("%q is missing from:\n%s", want, got)
		}
	}
}

func TestWorstScenariosWeighTheirRequests(t *testing.T) {
	before, now := twentyTallies(), twentyTallies()
	now[1].Missed, now[2].Missed, now[3].Missed = 20, 30, 0
	now[4].Missed, now[4].Due = 1, 1
	want := "| missed, % | 2 |  | 30.00 | 10.00 |\n|  | 1 |  | 20.00 | 10.00 |\n"
	if got := (pairs{now, before, ""}).worstTable(2); !strings.HasSuffix(got, "|\n"+want) {
		t.Errorf("got:\n%s\nwant only the rows:\n%s", got, want)
	}
}
