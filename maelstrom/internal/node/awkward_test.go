package node

import (
	"bytes"
	"encoding/json"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/internal/testkit/short"
	"maelraft/internal/testkit/testcluster/memdir"
	"maelraft/maelstrom/internal/backend"
	"maelraft/maelstrom/internal/node/backup"
	"maelraft/maelstrom/service"
	"maelraft/raft/wal"
)

// Each seed shuffles writes, comparisons, backups, restarts, pauses, a join and a stop during a
// command. Every value must be right, no node may raise an alarm, and none may experiment on its
// machine.
func TestAwkwardMachines(t *testing.T) {
	for name, newMachine := range awkwardMachines {
		t.Run(name, func(t *testing.T) { testAwkwardMachine(t, newMachine) })
	}
}

func testAwkwardMachine(t *testing.T, newMachine func(*testing.T) counterMachine) {
	// A streamed run costs much more, because each start and snapshot writes a log file.
	for streams, seeds := range map[bool]uint64{false: 10, true: 3} {
		for seed := range short.Runs(seeds) {
			t.Run(fmt.Sprintf("seed %d, streamed %t", seed, streams), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					newAwkwardCluster(t, newMachine, seed, streams).play()
				})
			})
		}
	}
}

type awkwardCluster struct {
	servedNodes
	service      service.Service[addition, addition]
	newMachine   func() counterMachine
	made         []counterMachine // by service.New
	starts       int
	compactAfter int // entries
	random       *rand.Rand
	members      []string
	sum          int
	pending      sync.WaitGroup // comparisons and transfers of backups, which run beside the steps
}

// streamedDisk is a storage that streams its snapshots.
type streamedDisk struct {
	*wal.Storage
	closeOnce func() error // the test's cleanup closes a restarted node again
}

func (d streamedDisk) Close() error { return d.closeOnce() }

func (streamedDisk) DataBytes() int64 { return 0 }

func openStreamedDisk(t *testing.T, root, node string) streamedDisk {
	dir, err := wal.Dir(filepath.Join(root, node))
	if err != nil {
		t.Fatal(err)
	}
	disk, err := wal.Open(wal.Options{FS: dir, Identity: wal.Identity{Node: node}})
	if err != nil {
		t.Fatal(err)
	}
	return streamedDisk{disk, sync.OnceValue(disk.Close)}
}

// alarms fails a test for each warning about the state.
type alarms struct{ t *testing.T }

func alarmLog(t *testing.T) *slog.Logger {
	return slog.New(slog.NewTextHandler(alarms{t}, &slog.HandlerOptions{Level: slog.LevelWarn}))
}

func (a alarms) Write(line []byte) (int, error) {
	if bytes.Contains(line, []byte("state")) || bytes.Contains(line, []byte("snapshot")) {
		a.t.Errorf("false alarm: %s", line)
	}
	return len(line), nil
}

func newAwkwardCluster(
	t *testing.T, newMachine func(*testing.T) counterMachine, seed uint64, streams bool,
) *awkwardCluster {
	t.Cleanup(func() { time.Sleep(time.Second) }) // the links end after their last delay
	c := &awkwardCluster{
		service: counterService(nil), random: rand.New(rand.NewPCG(seed, 0)),
		members: slices.Clone(three), compactAfter: 7,
	}
	c.t = t
	c.newMachine = func() counterMachine {
		m := newMachine(t)
		if calls := callsOf(m); calls != nil {
			calls.self = calls
		}
		return m
	}
	c.service.New = func() counterMachine {
		c.made = append(c.made, c.newMachine())
		return c.made[len(c.made)-1]
	}
	_, isSlow := c.newMachine().(*slowCommand)
	memories, root := map[string]*memory{}, memdir.New(t)
	c.configure = func(cfg *Config) {
		c.starts++
		if memories[cfg.ID] == nil {
			memories[cfg.ID] = &memory{}
		}
		cfg.Nodes, cfg.Storage = []string{"n1", "n2", "n3", "n4"}, memories[cfg.ID]
		cfg.Settings.SnapshotEntries, cfg.Settings.TrailingBytes = c.compactAfter, 1
		cfg.Log = alarmLog(t)
		if isSlow {
			cfg.Log = slog.New(slog.DiscardHandler) // the node rightly names the call
		}
		if streams {
			cfg.Storage = openStreamedDisk(t, root, cfg.ID)
		}
	}
	for _, name := range c.members {
		c.run(name, c.service)
	}
	return c
}

func (c *awkwardCluster) play() {
	c.checkQuietBeginning()
	steps := slices.Repeat([]func(){c.write, c.write, c.compare, c.backUp, c.restart, c.pause}, 3)
	steps = append(steps, c.join, c.stopDuringCommand)
	c.random.Shuffle(len(steps), func(i, j int) { steps[i], steps[j] = steps[j], steps[i] })
	for _, step := range steps {
		step()
	}
	c.pending.Wait()
	time.Sleep(10 * time.Second)
	c.checkFinalComparison()
	c.compactAfter = 1000 // so that the last starts need no snapshot
	for _, name := range c.members {
		if s := c.node(name).Status(); s.Snapshot == 0 {
			c.t.Errorf("%s has no snapshot", name)
		}
		c.run(name, c.service)
		c.wantSum(name, `{"type":"get"}`)
		c.wantOnlyRestores(c.made[len(c.made)-1], 1)
	}
	if len(c.made) != c.starts {
		c.t.Errorf("%d starts called New %d times", c.starts, len(c.made))
	}
	if calls := callsOnCopies.Swap(0); calls != 0 {
		c.t.Errorf("%d snapshots or restores were of a machine that New has not made", calls)
	}
}

// checkQuietBeginning writes and restarts while the log is too short for a snapshot.
func (c *awkwardCluster) checkQuietBeginning() {
	c.sum++
	c.wantSum("n1", `{"type":"add","N":1}`)
	c.restart()
	time.Sleep(time.Second)
	for _, m := range c.made {
		c.wantOnlyRestores(m, 0)
	}
}

func (c *awkwardCluster) wantOnlyRestores(m counterMachine, want int64) {
	calls := callsOf(m)
	if calls == nil {
		return
	}
	_, isMeasured := m.(*largeStream) // a node watches whether a large state shrinks
	if got := calls.snapshots.Load(); got != 0 && !isMeasured {
		c.t.Errorf("%d snapshots that nothing needs", got)
	}
	if got := calls.restores.Load(); got != want {
		c.t.Errorf("%d restores, want %d", got, want)
	}
}

func (c *awkwardCluster) anyMember() string { return c.members[c.random.IntN(len(c.members))] }

// request retries a request, which an election or a slow snapshot may fail.
func (c *awkwardCluster) request(name, body string) (reply backend.Reply) {
	id := c.requests.Add(1)
	for range 30 {
		if reply = submit(c.node(name), "c1", id, body); !reply.IsError() {
			return reply
		}
		time.Sleep(100 * time.Millisecond)
	}
	c.t.Errorf("%s at %s: %+v", body, name, reply)
	return reply
}

func (c *awkwardCluster) wantSum(name, body string) {
	var got addition
	if _ = json.Unmarshal(c.request(name, body).Append(nil, nil), &got); got.N != c.sum {
		c.t.Errorf("%s at %s: got %d, want %d", body, name, got.N, c.sum)
	}
}

func (c *awkwardCluster) write() {
	for range 3 + c.random.IntN(8) {
		n := 1 + c.random.IntN(9)
		if c.random.IntN(2) == 0 {
			n = drained - c.sum
		}
		c.sum += n
		c.wantSum(c.anyMember(), fmt.Sprintf(`{"type":"add","N":%d}`, n))
	}
}

func (c *awkwardCluster) pause() {
	time.Sleep(time.Duration(c.random.IntN(6000)) * time.Millisecond)
}

func (c *awkwardCluster) restart() {
	name := c.anyMember()
	c.run(name, c.service)
	c.wantSum(name, `{"type":"get"}`)
}

// stopDuringCommand restarts a node just after the command of another has reached its machine.
func (c *awkwardCluster) stopDuringCommand() {
	members := c.random.Perm(len(c.members))
	asked, stopped := c.members[members[0]], c.members[members[1]]
	c.wantSum(stopped, `{"type":"get"}`)
	c.sum += rebuild
	var command sync.WaitGroup
	command.Go(func() { c.wantSum(asked, fmt.Sprintf(`{"type":"add","N":%d}`, rebuild)) })
	time.Sleep(100 * time.Millisecond)
	if err := c.node(stopped).Close(); err != nil {
		c.t.Error(err)
	}
	c.run(stopped, c.service)
	command.Wait()
	c.wantSum(stopped, `{"type":"get"}`)
}

func (c *awkwardCluster) join() {
	c.run("n4", c.service)
	c.request(c.anyMember(), `{"type":"add_voter","node":"n4","address":"n4:1"}`)
	c.members = append(c.members, "n4")
	c.wantSum("n4", `{"type":"get"}`)
}

// compare asks all members, of which only the leader compares. It logs any difference.
func (c *awkwardCluster) compare() {
	for _, name := range c.members {
		n := c.node(name)
		c.pending.Go(func() { _, _ = n.Compare(n.open) })
	}
}

func (c *awkwardCluster) checkFinalComparison() {
	_, isUnstable := c.newMachine().(*unstable)
	var result *backend.Comparison
	for i := 0; result == nil && i < len(c.members); i++ {
		result, _ = c.node(c.members[i]).Compare(c.t.Context())
	}
	if result == nil || result.Verdict != backend.Same && !isUnstable {
		c.t.Errorf("the comparison is %+v", result)
	}
}

// backUp begins a backup, whose client reads it only later.
func (c *awkwardCluster) backUp() {
	n := c.node(c.anyMember())
	write, err := n.Backup(time.Minute)
	if err != nil {
		c.t.Error(err)
		return
	}
	want, delay := c.sum, time.Duration(c.random.IntN(4))*time.Second
	c.pending.Go(func() {
		time.Sleep(delay)
		var file bytes.Buffer
		if write(&file) != nil && n.open.Err() != nil {
			return // a restart has interrupted it
		}
		if got, err := c.sumIn(&file); got != want || err != nil {
			c.t.Errorf("the backup has %d, want %d: %v", got, want, err)
		}
	})
}

func (c *awkwardCluster) sumIn(file *bytes.Buffer) (int, error) {
	var state bytes.Buffer
	reader, err := backup.NewReader(file)
	if err != nil {
		return 0, err
	}
	if _, err := reader.CopyState(&state); err != nil {
		return 0, err
	}
	restored := c.newMachine()
	err = wrapMachine(c.t, restored, nil).RestoreStream(&state)
	return restored.Query(addition{}).N, err
}
