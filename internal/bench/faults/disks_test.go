package faults

import (
	"strings"
	"testing"
)

func TestPlansActOnDisks(t *testing.T) {
	t.Parallel()
	for plan, want := range map[string]string{
		"1s 2s power-cut n0":             "kill n0, cut the power of n0, restart n0",
		"1s 3s kill n0\n2s 2.5s wipe n0": "kill n0, wipe n0, restart n0",
		"1s 3s slow-disk n0 1s\n2s 2.5s slow-disk n0 2s": "delay n0 by 1s, delay n0 by 2s, " +
			"delay n0 by 1s, delay n0 by 0s",
		"1s end slow-disk n0 1s\n2s 3s pause n0": "delay n0 by 1s, delay n0 by 0s, delay n0 by 1s",
		"1s end slow-disk n0 1s\n2s 3s kill n0": "delay n0 by 1s, kill n0, restart n0, " +
			"delay n0 by 0s, delay n0 by 1s",
	} {
		n := play(t, []string{"n0", "n1"}, plan)
		if got := strings.Join(n.Target.(*fakeCluster).deeds, ", "); got != want {
			t.Errorf("%s\ngot  %s\nwant %s", plan, got, want)
		}
	}
}
