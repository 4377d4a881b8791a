package sim_test

import (
	"errors"
	"flag"
	"fmt"
	"testing"
	"time"

	"maelraft/raft/sim"
)

// A test that takes -seeds must also obey -with and -without, or refuse them. Otherwise its success
// would be taken for one under those faults.

// chosen holds the faults of -with and -without.
var chosen choice

func init() {
	parseInto := func(faults *sim.Faults) func(string) error {
		return func(text string) (err error) {
			*faults, err = sim.ParseFaults(text)
			return err
		}
	}
	flag.Func("with", "comma-separated faults to enable in every run", parseInto(&chosen.with))
	flag.Func("without", "comma-separated faults to disable", parseInto(&chosen.without))
}

// choice is the faults that every run has, and those that no run has.
type choice struct{ with, without sim.Faults }

// and combines two choices. A fault that either disables is not drawn.
func (c choice) and(other choice) choice {
	return choice{c.with | other.with, c.without | other.without}
}

func (c choice) draw(seed uint64, span time.Duration) sim.Swarm {
	return sim.DrawFrom(everyFault, seed, span, c.with, c.without)
}

// check returns an error unless the faults that a run really has agree with the choice.
func (c choice) check(faults sim.Faults) error {
	if missing := c.with &^ faults; missing != 0 {
		return fmt.Errorf("this test cannot run -with %v", missing)
	}
	if unwanted := c.without & faults; unwanted != 0 {
		return fmt.Errorf("this test cannot run -without %v", unwanted)
	}
	return nil
}

// checkUnused is check for a test that draws no swarm.
func (c choice) checkUnused() error {
	if c != (choice{}) {
		return errors.New("this test has faults of its own, and takes neither -with nor -without")
	}
	return nil
}

func TestChosenFaultsAreNotDropped(t *testing.T) {
	defer func(usual choice) { chosen = usual }(chosen)
	own := choice{with: sim.Loss, without: sim.Kills}
	for _, c := range []struct {
		name      string
		build     func(sim.Swarm) *workload
		flags     choice
		isRefused bool
	}{
		{"leases with members", newLeased, choice{with: sim.Members}, false},
		{"leases with stops", newLeased, choice{with: sim.Stops}, true},
		{"swarm with stops", newWorkload, choice{with: sim.Stops}, false},
		{"swarm without loss", newWorkload, choice{without: sim.Loss}, false},
		{"a fault that the test excludes", newWorkload, choice{with: sim.Kills}, true},
		{"swarm with and without", newWorkload, choice{sim.Ring, sim.Ring}, true},
	} {
		chosen = c.flags
		for seed := range uint64(20) {
			w := c.build(chosen.and(own).draw(seed, time.Second))
			if err := chosen.check(w.swarm.Faults); (err != nil) != c.isRefused {
				t.Errorf("%s, seed %d: got %v with %v", c.name, seed, err, w.swarm.Faults)
			}
		}
	}
}
