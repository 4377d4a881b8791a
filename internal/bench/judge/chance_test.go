package judge

import (
	"math"
	"testing"
)

func TestWhichFailuresMayBeChance(t *testing.T) {
	t.Parallel()
	refusing := often("write, write unavailable, write unavailable")
	for script, want := range map[string]bool{
		"write, cas unavailable":                          true,
		"write," + often("cas unavailable"):               false,
		"write, cas unsupported":                          false,
		"write, cas malformed":                            false,
		"write, cas timeout":                              true, // before the first election
		often("write") + "cas timeout":                    false,
		often("write") + "cas timeout, cas mismatch":      true,
		"cas unavailable":                                 false,
		"cas unavailable, cas mismatch":                   true,
		"cas unavailable, read final":                     true, // the first leader came late
		"cas unavailable, cas timeout, read final":        false,
		often("cas unavailable") + "read final":           false,
		"cas unavailable, write unavailable":              false,
		refusing + often("cas mismatch, cas unavailable"): true,
		refusing + often("cas unavailable"):               false,

		often("write") + often("cas mismatch, cas unavailable"):         false,
		"read," + often("write unavailable") + often("cas unavailable"): false,
	} {
		h := historyOf(script)
		h.Workload = "lin-kv"
		if got := mayBeChance(withoutSuccess(h.Ops)[0], h); got != want {
			t.Errorf("%.80s: got %v", script, got)
		}
	}
	for _, script := range []string{"write, cas timeout", "cas unavailable, read final"} {
		if h := historyOf(script); mayBeChance(withoutSuccess(h.Ops)[0], h) {
			t.Errorf("%s: a workload without elections is excused", script)
		}
	}
}

func TestTailBoundIsAboveTheBinomialTail(t *testing.T) {
	t.Parallel()
	const n, p = 20, 0.3
	tail, term := 0.0, math.Pow(p, n)
	for k := n; k > 0; k-- {
		tail += term
		if bound := tailBound(k, n, p); bound < tail*0.999 || bound > min(1, tail*10) {
			t.Errorf("%d: the bound is %g, and the tail %g", k, bound, tail)
		}
		term *= float64(k) / float64(n-k+1) * (1 - p) / p
	}
}
