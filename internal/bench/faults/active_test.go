package faults

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"maelraft/internal/bench/cluster/protocol"
)

// started returns each fault as the phase of its start has it.
func started(phases []Phase) (all []Active) {
	seen := map[int]bool{}
	for _, p := range phases {
		for _, a := range p.Active {
			if !seen[a.ID] {
				seen[a.ID] = true
				all = append(all, a)
			}
		}
	}
	return all
}

func TestActiveKeepsOverlappingFaultsApart(t *testing.T) {
	t.Parallel()
	phases := play(t, protocol.Names(3),
		"1s 3s power-cut n0", "1.1s 2s wipe n0 n1", "1.2s end loss 7%", "1.3s end loss 7%",
		"1.4s end partition n2", "1.5s end slow n1 | n2 50ms", "1.6s end slow-disk n2 1s",
	).Record()
	var got []string
	for _, a := range started(phases) {
		got = append(got, fmt.Sprintf("%s%v%s,%s", a.Name, a.Nodes, a.Links, a.Value))
	}
	want := []string{
		"power-cut[n0],", "wipe[n0 n1],", "loss[]all links,7%", "loss[]all links,7%",
		"partition[]n2 | n0 n1,", "slow[]links n1 | n2,50ms", "slow-disk[n2],1s",
	}
	if !slices.Equal(got, want) {
		t.Errorf("the faults are\n%s", strings.Join(got, "\n"))
	}
	if last := phases[len(phases)-1].Active; len(last) != 5 || last[0].Name != Loss {
		t.Errorf("in the end, these are active: %v", last)
	}
}

func TestActiveHasTheNameOfTheStoredPlan(t *testing.T) {
	t.Parallel()
	nodes := protocol.Names(5)
	for _, name := range Names {
		n := disturb(t, nodes, func(n *Nemesis) {
			n.Play(context.Background(), Program{Drawn: []string{name}, Interval: time.Second / 3})
		})
		all, lines := started(n.Record()), n.Drawn()
		if len(all) != len(lines) {
			t.Fatalf("%s: the faults are %v, and the lines %q", name, all, lines)
		}
		for i, a := range all {
			if strings.Fields(strings.TrimPrefix(lines[i], "#"))[2] != a.Name {
				t.Errorf("%s: %q is named %s", name, lines[i], a.Name)
			}
		}
	}
}
