package sim_test

import (
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"maelraft/internal/testkit/short"
	"maelraft/raft"
	"maelraft/raft/driver"
	"maelraft/raft/sim"
)

// Callbacks of every kind inject faults of every kind, also into the node that has caused them.
func TestCallbacksInjectFaults(t *testing.T) {
	build := func(s sim.Swarm) *workload {
		w, rng := newWorkload(s), rand.New(rand.NewPCG(s.Seed, 5))
		var inject func(oneIn int)
		done := func(sim.Outcome[result]) { inject(2) }
		faults := []func(raft.NodeID){
			w.Crash, w.Restart, w.Pause, w.Resume, w.Repair, w.Repair, w.Isolate,
			func(raft.NodeID) { w.Heal() },
			func(id raft.NodeID) { w.Crash(id); w.Restart(id) },
			func(id raft.NodeID) { w.Fill(id, true) },
			func(id raft.NodeID) { w.Drift(id, 1.05) },
			func(id raft.NodeID) { w.Slow(id, sim.Slowness{Sync: time.Millisecond}) },
			func(id raft.NodeID) { w.Lost(id, w.IDs[0]) },
			func(id raft.NodeID) { w.Hears(id, w.IDs[0]) },
			func(id raft.NodeID) { w.Transfer(id, "", time.Second, done) },
			func(id raft.NodeID) { w.Read(id, op{kind: "read"}, time.Second, done) },
			func(id raft.NodeID) {
				w.ops++
				w.Propose(id, op{id: w.ops, key: -1, kind: "write"}, time.Second, done)
			},
		}
		inject = func(oneIn int) {
			if !w.stopped && rng.IntN(oneIn) == 0 {
				faults[rng.IntN(len(faults))](w.IDs[rng.IntN(len(w.IDs))])
			}
		}
		w.OnSend = func(raft.Message) { inject(20) }
		w.Loses = func(raft.Message) bool { inject(20); return false }
		w.Trace = func(string) { inject(40) }
		w.Digest = func(m driver.StateMachine[op, result]) uint64 { inject(5); return digest(m) }
		return w
	}
	campaign(t, max(*seeds, short.Runs[uint64](60)), 3*time.Second, build, (*workload).run)
}

func TestCallbackCrashesItsNode(t *testing.T) {
	for _, restarts := range []bool{false, true} {
		c := sim.New(1, 3, raft.Settings{}, newRegisters)
		untilWritten(t, c, "n1")
		hasCrashed := false
		c.OnSend = func(m raft.Message) {
			if hasCrashed && !restarts && m.From == "n1" {
				t.Errorf("the crashed node sends %+v", m)
			}
		}
		c.Propose("n1", op{id: -1, key: 9, kind: "write", to: 7}, time.Second, func(sim.Outcome[result]) {
			hasCrashed = true
			if c.Crash("n1"); c.Leader() == "n1" {
				t.Error("the crashed node leads")
			}
			if restarts {
				c.Restart("n1")
			}
		})
		var got sim.Outcome[result]
		c.After(3*time.Second, func() {
			c.Read("n2", op{key: 9, kind: "read"}, time.Second, func(o sim.Outcome[result]) { got = o })
		})
		err := c.Run(5 * time.Second)
		if isUp := c.Node("n1") != nil; err != nil || isUp != restarts || got.Result.value != 7 {
			t.Errorf("restarts %t: up %t, read %+v, %v", restarts, isUp, got, err)
		}
	}
}

func TestCallbackMustNotRun(t *testing.T) {
	c := sim.New(1, 3, raft.Settings{}, newRegisters)
	c.OnSend = func(raft.Message) { _ = c.Run(time.Second) }
	if err := c.Run(time.Second); err == nil || !strings.Contains(err.Error(), "use After") {
		t.Errorf("got %v", err)
	}
}

func TestCallbackKeepsTheOrderOfFaults(t *testing.T) {
	c := sim.New(1, 3, raft.Settings{}, newRegisters)
	for _, faults := range [][]func(raft.NodeID){{c.Pause, c.Crash}, {c.Crash, c.Restart, c.Crash}} {
		c.Read("n3", op{kind: "read"}, time.Second, func(sim.Outcome[result]) {
			for _, inject := range faults {
				inject("n3")
			}
		})
		if err := c.Run(2 * time.Second); err != nil || c.Node("n3") != nil {
			t.Fatalf("n3 is up, or %v", err)
		}
		c.Restart("n3")
		untilWritten(t, c, "n3") // a crash ends a pause
	}
}

// restoreHook is a state machine that calls a function in Restore.
type restoreHook struct {
	*registers
	hook *func()
}

func (r restoreHook) Restore(state []byte) error {
	(*r.hook)()
	return r.registers.Restore(state)
}

func TestCallbackCrashesAStartingNode(t *testing.T) {
	hook := func() {}
	machine := func() driver.StateMachine[op, result] {
		return restoreHook{newRegisters().(*registers), &hook}
	}
	c := sim.New(1, 1, raft.Settings{SnapshotBytes: 1}, machine)
	untilWritten(t, c, "n1")
	if !c.RunUntil(time.Minute, func() bool { return c.Node("n1").View().Newest.Index > 0 }) {
		t.Fatal("no snapshot")
	}
	c.Crash("n1")
	hook = func() { c.Crash("n1") }
	if c.Restart("n1"); c.Node("n1") != nil || c.Err() != nil {
		t.Fatalf("n1 is up, or %v", c.Err())
	}
	hook = func() {}
	c.Restart("n1")
	untilWritten(t, c, "n1")
}

func TestCallbackNamesNoNode(t *testing.T) {
	c := sim.New(1, 3, raft.Settings{}, newRegisters)
	c.OnSend = func(raft.Message) { c.Crash(c.Leader()) } // there is no leader yet
	if err := c.Run(time.Second); err == nil || !strings.Contains(err.Error(), `unknown node ""`) {
		t.Errorf("got %v", err)
	}
}
