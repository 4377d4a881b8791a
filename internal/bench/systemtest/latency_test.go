package systemtest

import (
	"slices"
	"strings"
	"testing"
	"time"

	"maelraft/internal/bench/checker"
	"maelraft/internal/testkit/short"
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

// The test follows the advice. package diagnosis tests the limits of the rule.
func TestAdviceOnLatencyTargets(t *testing.T) {
	short.Skip(t, "each row runs 25 nodes")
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
			o := toyOptions(t, 2).With(Flags{Rate: 100, Latency: 140})
			given := []string{"--time-limit", "--latency", "--nemesis"} // without a second test
			x := take(t, "3d", o, toys(t, using(launchSketch(c.node))), given...)
			_, answer, _ := strings.Cut(x.text, "Result:")
			isMissed := x.grades.Verdict() != checker.Valid
			isAdvised := strings.Contains(answer, "hops")
			if x.err != nil || isMissed != c.missed || isAdvised != (c.advice != "") ||
				!strings.Contains(answer, c.advice) {
				t.Error(x.err, x.text)
			}
		})
	}
}
