package workbench

import (
	"slices"
	"strings"
	"testing"
	"time"
)

// viaHub makes n0 the only neighbor of every other node.
func viaHub(s *setNode) []string {
	if s.id == "n0" {
		return s.peers
	}
	return []string{"n0"}
}

func viaTopology(s *setNode) []string { return s.neighbors }

// spreading returns a node that passes each new message on after a delay.
func spreading(links func(*setNode) []string, delay time.Duration) func(*sketch) {
	return flooding(func(s *setNode) {
		s.spread = func(message int, from string) {
			isSender := func(id string) bool { return id == from }
			to := slices.DeleteFunc(slices.Clone(links(s)), isSender)
			s.after(delay, func() { s.gossip(message, to...) })
		}
	})
}

// The test follows the advice. internal/diagnosis tests the limits of the rule.
func TestAdviceOnLatencyTargets(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name   string
		node   func(*sketch)
		missed bool
		advice string
	}{
		{"grid", spreading(viaTopology, 0), true, "at least 8 hops of 140 ms"},
		{"advice followed", spreading(viaHub, 0), false, ""},
		{"slow batches", spreading(viaHub, time.Second), true, ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			o := with(toyOptions(t, 2), Options{Rate: 100, Latency: 140})
			given := []string{"--time-limit", "--latency", "--nemesis"} // without a second test
			out := &strings.Builder{}
			x := toyRunner(t, o, given, using(launchSketch(c.node)), func(b *bench) {
				b.opts.caller.narrate = nil // run requires the page to have the test's own verdict
			})
			code, err := x.runChallenges(t.Context(), "3d", out)
			_, answer, _ := strings.Cut(out.String(), "Result:")
			isAdvised := strings.Contains(answer, "hops")
			if err != nil || (code != ExitValid) != c.missed || isAdvised != (c.advice != "") ||
				!strings.Contains(answer, c.advice) {
				t.Error(err, out)
			}
		})
	}
}
