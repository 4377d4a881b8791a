package sim_test

import (
	"cmp"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"testing"
	"time"

	"maelraft/internal/testkit/short"
	"maelraft/internal/testkit/simfs"
	"maelraft/raft"
	"maelraft/raft/sim"
	"maelraft/raft/wal"
)

// files is a sim.Disk that runs the real storage, raft/wal, on a simulated file system. It can
// crash at every file system operation inside Write and Sync. Of the unsynced data, a crash may
// leave nothing, everything, a torn part, or later writes without earlier ones.
type files struct {
	sim.Hazards
	id   raft.NodeID
	fs   *simfs.FS
	log  *wal.Storage
	full bool
	// stored is the snapshot that the last recovery has found.
	stored raft.StoredState
	spools int // started so far
	// synced is the durable state, which Load returns. written holds the updates since.
	synced  raft.Saved
	written []raft.Update
	// kill, if set, replaces random crashes. pick chooses among the possible results of a crash.
	kill func(simfs.Op) bool
	pick func(n int) int
}

// walSlack is small, so that the log file is rewritten often.
const walSlack = 200

func newFiles(id raft.NodeID, h sim.Hazards) *files {
	d := &files{Hazards: h, id: id, fs: simfs.New(nil)}
	d.pick = h.Rand.IntN
	if _, err := d.open(); err != nil {
		panic(err)
	}
	d.fs.Fault = d.fault
	return d
}

func (d *files) open() (saved raft.Saved, err error) {
	d.log, err = wal.Open(wal.Options{
		FS: d.fs, Identity: wal.Identity{Node: string(d.id)}, Slack: walSlack, Log: slog.New(slog.DiscardHandler),
	})
	if err != nil {
		return saved, err
	}
	saved, err = d.log.LoadStored()
	d.stored = saved.Snapshot.Stored
	saved.Snapshot = inMemory(saved.Snapshot)
	return saved, err
}

// inMemory returns a snapshot with its state in State.
func inMemory(s raft.Snapshot) raft.Snapshot {
	state, err := io.ReadAll(s.Reader())
	if err != nil {
		panic(err)
	}
	s.State, s.Stored = state, nil
	return s
}

// LoadStored implements driver.Spooler.
func (d *files) LoadStored() (raft.Saved, error) {
	saved, err := d.Load()
	saved.Snapshot.State, saved.Snapshot.Stored = nil, d.stored
	return saved, err
}

// Spool implements driver.Spooler.
func (d *files) Spool(at raft.Snapshot) (raft.Spool, error) {
	d.spools++
	return d.log.Spool(at)
}

// fault injects faults into a file system operation.
func (d *files) fault(op simfs.Op) (written int, err error) {
	switch {
	case d.kill != nil && d.kill(op):
		d.Kill()
		return 0, simfs.ErrCrash
	case d.Crash():
		return 0, simfs.ErrCrash
	case op == simfs.Sync && d.SyncFails():
		return 0, sim.ErrSync
	case d.full && (op == simfs.Write || op == simfs.Create):
		return d.pick(40), fmt.Errorf("simulated: %w", raft.ErrFull)
	}
	return 0, nil
}

// Load implements sim.Disk.
func (d *files) Load() (raft.Saved, error) { return cloned(d.synced), nil }

// Peek implements sim.Peeker.
func (d *files) Peek() raft.Saved { return d.synced }

// cloned returns a state that does not share the memory of its log, which With overwrites.
func cloned(s raft.Saved) raft.Saved {
	s.Entries = slices.Clone(s.Entries)
	return s
}

// Write implements sim.Disk.
func (d *files) Write(c raft.Update) error {
	copied := c
	if c.Snapshot != nil {
		s := inMemory(*c.Snapshot)
		copied.Snapshot = &s
	}
	d.written = append(d.written, copied)
	return d.log.Write(c)
}

// Stage implements driver.Stager.
func (d *files) Stage(s raft.Snapshot) error { return d.log.Stage(s) }

// Sync implements sim.Disk.
func (d *files) Sync() error {
	if err := d.log.Sync(); err != nil {
		return err
	}
	for _, c := range d.written {
		d.synced = d.synced.With(c)
	}
	d.written = nil
	return nil
}

// Fill implements sim.Disk.
func (d *files) Fill(full bool) { d.full = full }

// Lose implements sim.Disk. It simulates a power failure or a process crash, and then runs
// recovery, which may itself crash at any operation. Recovery must find all synced data, followed
// only by data that was written.
func (d *files) Lose() error {
	const (
		processCrashOdds  = 4  // one in this many crashes kills only the process
		recoveryCrashOdds = 10 // one in this many operations of recovery crashes
	)
	if d.kill == nil && d.pick(processCrashOdds) == 0 {
		d.fs.Reopen()
	} else {
		d.cutPower()
	}
	for {
		if d.kill == nil {
			d.fs.Fault = func(simfs.Op) (int, error) {
				if d.pick(recoveryCrashOdds) == 0 {
					return 0, simfs.ErrCrash
				}
				return 0, nil
			}
		}
		saved, err := d.open()
		if d.fs.Down() {
			d.cutPower()
			continue
		}
		d.fs.Fault = d.fault
		if err != nil {
			return err
		}
		return d.checkRecovered(saved)
	}
}

// cutPower replaces the file system by one of the states that a power failure may leave.
func (d *files) cutPower() {
	left := d.fs.Left()
	d.fs = simfs.New(left[d.pick(len(left))])
}

// checkRecovered checks the recovered state and makes it the new synced state.
func (d *files) checkRecovered(saved raft.Saved) error {
	was := d.synced
	states := []raft.Saved{was}
	for _, c := range d.written {
		states = append(states, cloned(states[len(states)-1]).With(c))
	}
	all := raft.Update{HardState: &saved.HardState, Lives: saved.Lives, Entries: saved.Entries}
	all.Members, all.LeaseFree, all.Commit = saved.Members, &saved.LeaseFree, saved.Commit
	if saved.Snapshot.Index > 0 {
		all.Snapshot = &saved.Snapshot
	}
	d.synced, d.written = raft.Saved{}.With(all), nil
	for i, log := range states {
		for _, hard := range states[i:] { // term and vote may have survived where the entries are torn
			sameState := hard.HardState == saved.HardState && hard.Lives == saved.Lives
			if simfs.SameLog(log, saved) && sameState && hard.LeaseFree == saved.LeaseFree {
				return nil
			}
		}
	}
	return fmt.Errorf("recovered %+v; synced %+v, followed by %d unsynced updates", saved, was, len(states)-1)
}

// TestSwarmOnFiles is TestSwarm over the real storage, with crashes at any file system operation.
func TestSwarmOnFiles(t *testing.T) {
	n := cmp.Or(*seeds, 2*seedCount())
	campaign(t, n, min(*span, 5*time.Second), func(s sim.Swarm) *workload {
		return newWorkloadOn(s, func(id raft.NodeID, h sim.Hazards) sim.Disk { return newFiles(id, h) })
	}, (*workload).run)
}

// crashScenario is a scripted run of three nodes on files: sequential writes at each node in turn,
// with frequent log compaction. One node crashes at a chosen file system operation and recovers
// from a chosen crash image. The cluster must then continue, and every node must have every
// acknowledged write.
type crashScenario struct {
	*workload
	disks map[raft.NodeID]*files
	// steps counts each node's file system operations. left is the number of possible crash images.
	steps map[raft.NodeID]int
	left  int
}

const (
	scenarioWrites = 12
	scenarioLimit  = time.Minute // virtual time allowed for each write
)

// runCrashScenario crashes victim at the given operation, and recovers from the image with index
// outcome.
func runCrashScenario(victim raft.NodeID, step, outcome int) (*crashScenario, error) {
	y := &crashScenario{disks: map[raft.NodeID]*files{}, steps: map[raft.NodeID]int{}}
	settings := raft.Settings{SnapshotEntries: 4, TrailingBytes: 300, ChunkBytes: 60}
	s := sim.Swarm{Nodes: 3, Network: sim.Network{Latency: time.Millisecond}}
	y.workload = assembleOn(s, settings, nil, func(id raft.NodeID, h sim.Hazards) sim.Disk {
		d := newFiles(id, h)
		d.kill = func(simfs.Op) bool {
			y.steps[id]++
			return id == victim && y.steps[id] == step
		}
		d.pick = func(n int) int {
			y.left = n
			return outcome
		}
		y.disks[id] = d
		return d
	})
	y.Network, y.RestartAfter = s.Network, 30*time.Millisecond
	for i := range scenarioWrites {
		y.write(y.IDs[i%3])
	}
	for _, id := range y.IDs {
		y.write(id)
	}
	_ = y.Run(200 * time.Millisecond) // let every node apply the writes
	y.checkDurable(y.IDs, y.acked)
	return y, y.Err()
}

// write submits a write to a node, and retries after an error or timeout until it succeeds.
func (y *crashScenario) write(id raft.NodeID) {
	served := false
	var try func()
	try = func() {
		y.ops++
		o, open := op{id: y.ops, kind: "write", to: y.ops}, true
		end := func(out sim.Outcome[result]) {
			if !open {
				return
			}
			open = false
			if out.Err == nil {
				y.acked[o.id], served = out.Result, true
				return
			}
			y.After(10*time.Millisecond, try)
		}
		y.Propose(id, o, requestTimeout, end)
		y.After(2*requestTimeout, func() { end(sim.Outcome[result]{Err: raft.ErrUnknown}) })
	}
	try()
	if !y.RunUntil(scenarioLimit, func() bool { return served }) {
		y.Violate("everything is served", "%s served no write within %v", id, scenarioLimit)
	}
}

// TestEveryCrashPoint crashes each node at each file system operation of a run, and recovers from
// every possible crash image.
func TestEveryCrashPoint(t *testing.T) {
	baseline, err := runCrashScenario("", 0, 0)
	if err != nil {
		t.Fatal(err)
	}
	if d := baseline.disks; d["n1"].spools+d["n2"].spools+d["n3"].spools == 0 {
		t.Error("no node streams its snapshots")
	}
	slow := map[raft.NodeID]bool{"n2": true, "n3": true}
	for _, id := range baseline.IDs {
		t.Run(string(id), func(t *testing.T) {
			if slow[id] {
				short.Skip(t, "runs the cluster once for each crash point")
			}
			t.Parallel()
			points := 0
			for step := 1; step <= baseline.steps[id]; step += short.Step() {
				for outcome, left := 0, 1; outcome < left; outcome++ {
					y, err := runCrashScenario(id, step, outcome)
					if err != nil {
						t.Fatalf("step %d, outcome %d: %v", step, outcome, err)
					}
					left = y.left
					points++
				}
			}
			t.Logf("%d steps, %d crash points", baseline.steps[id], points)
			if points < 300/short.Step() {
				t.Errorf("only %d crash points", points)
			}
		})
	}
}
