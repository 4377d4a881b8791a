package systemtest

import (
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/internal/testkit/short"
	"maelraft/internal/testkit/testbuild"
	"maelraft/kv"
	"maelraft/raft"
	"maelraft/raft/driver"
	"maelraft/raft/session"
	"maelraft/raft/wal"
)

// The longest request costs each node a few passes over its bytes, so it delays no other client for
// long. The unit is the CPU time in which encoding/json decodes its value, because the speed of the
// machine affects both alike.
func TestLongRequestsDoNotDelayOthers(t *testing.T) {
	short.Skip(t, "replicates many requests of a megabyte")
	if testbuild.Has("-race") {
		t.Skip("the test bounds CPU time, which the race detector multiplies")
	}
	synctest.Test(t, func(t *testing.T) {
		c := startCluster(t, time.Millisecond, three...)
		leader := c.ready()
		value := `"` + strings.Repeat(`\"`, maxRequest/2-100) + `"` // escapes take longest
		for _, id := range []string{leader, c.others(leader)[0]} {
			write := inDecodings(value, func() {
				c.want("write_ok", id, "write", `"key":1,"value":`+value)
			})
			read := inDecodings(value, func() { c.want("read_ok "+value, id, "read", `"key":1`) })
			t.Logf("at %s a write takes %.1f decodings, and a read %.1f", id, write, read)
			if most := 24.0; write > most || read > most {
				t.Errorf("at %s a request takes more than %v decodings", id, most)
			}
		}
	})
}

// inDecodings returns the CPU time of a function as a multiple of that for decoding a JSON string.
// It takes the lowest of several ratios, because other processes share the processor's caches.
func inDecodings(text string, f func()) float64 {
	const rounds, decodings = 5, 10
	lowest := math.Inf(1)
	for range rounds {
		began := processTime()
		for range decodings {
			_ = json.Unmarshal([]byte(text), new(string))
		}
		decoded := processTime()
		f()
		lowest = min(lowest, decodings*float64(processTime()-decoded)/float64(decoded-began))
	}
	return lowest
}

// BenchmarkStall measures how long a node's loop was busy with the longest of many requests, one
// after the other, while it takes snapshots of a state of so many clients' sessions, with 64
// answers each, and 10,000 keys: in time of its own thread, so that other work on the machine does
// not count, and of the wall. With the state kept in memory or in files, written at once, or aside
// as package driver does it.
func BenchmarkStall(b *testing.B) {
	for _, clients := range []int{100, 1_000, 20_000} {
		for _, files := range []bool{false, true} {
			for _, aside := range []bool{false, true} {
				b.Run(fmt.Sprintf("clients=%d/files=%v/aside=%v", clients, files, aside), func(b *testing.B) {
					for b.Loop() {
						stall(b, clients, files, aside)
					}
				})
			}
		}
	}
}

// stored returns a storage with a snapshot in it: in memory, or in a directory.
func stored(b *testing.B, files bool, snapshot raft.Snapshot) preloaded {
	var disk driver.Storage = &driver.MemoryStorage{}
	if files {
		dir, err := wal.Dir(b.TempDir())
		if err != nil {
			b.Fatal(err)
		}
		log, err := wal.Open(wal.Options{FS: dir})
		if err != nil {
			b.Fatal(err)
		}
		b.Cleanup(func() { _ = log.Close() })
		disk = log
	}
	saved, err := disk.Load()
	if err != nil {
		b.Fatal(err)
	}
	saved.HardState, saved.Snapshot = raft.HardState{Term: 1}, snapshot
	if err := errors.Join(disk.Write(raft.Update{HardState: &saved.HardState, Snapshot: &snapshot}), disk.Sync()); err != nil {
		b.Fatal(err)
	}
	return preloaded{disk, saved}
}

// preloaded is a storage that has been read.
type preloaded struct {
	driver.Storage
	saved raft.Saved
}

func (p preloaded) Load() (raft.Saved, error) { return p.saved, nil }

// full returns a machine that remembers so many clients, with so many answers each, and holds so
// many keys; and the index of its last command.
func full(clients, answers, keys int) (replica, raft.Index) {
	m := newReplica(session.Limits{Answers: clients * answers})
	index := raft.Index(0)
	for i := range max(answers*clients, keys) {
		index++
		op := kv.Command{Op: kv.Write, Key: number(i % keys), Value: number(i)}
		if i >= keys && i%2 == 1 {
			op = kv.Command{Op: kv.CAS, Key: number(i % keys), From: number(-1), To: number(i)}
		}
		m.Apply(index, command{Client: fmt.Sprint("c", i%clients), ID: uint64(i), Seen: index - 1, Op: op})
	}
	return m, index
}

func stall(b *testing.B, clients int, files, aside bool) {
	const every, keys, answers = 2_000, 10_000, 64
	old, index := full(clients, answers, keys)
	state := old.Snapshot()
	b.ReportMetric(float64(len(state))/1e6, "MB")
	machine := newReplica(session.Limits{Answers: clients * answers}).Machine
	disk := stored(b, files, raft.Snapshot{Index: index, Term: 1, Config: raft.Configuration{Voters: []raft.NodeID{"n1"}}, State: state})
	config := raft.Settings{ID: "n1", Members: []raft.NodeID{"n1"}, SnapshotEntries: every}
	node, err := driver.NewReplica(config, disk, machine, codec, 0)
	if err != nil {
		b.Fatal(err)
	}
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	l := loop{b: b, node: node, written: make(chan raft.Snapshot, 1)}
	node.Send = func([]raft.Message) {}
	if aside {
		node.Capture = func(at raft.Snapshot, write func() []byte) {
			go func() {
				at.State = write()
				if stager, ok := disk.Storage.(driver.Stager); ok {
					if err := stager.Stage(at); err != nil {
						b.Error(err)
					}
				}
				l.written <- at
			}()
		}
	}
	l.now = time.Hour
	l.turn() // it is elected
	longest := l.run(clients, keys, index, func() bool { return l.snapshots >= 10 || node.Node.Status().Snapshot > index+10*every })
	b.ReportMetric(milliseconds64(longest.thread), "thread-ms")
	b.ReportMetric(milliseconds64(longest.wall), "wall-ms")
}

// span is how long something took: in time of the loop's own thread, and of the wall.
type span struct{ thread, wall time.Duration }

func milliseconds64(d time.Duration) float64 { return float64(d.Microseconds()) / 1000 }

// loop is a driver's loop, on one thread.
type loop struct {
	b         *testing.B
	node      *driver.Replica[command, result]
	now       time.Duration
	written   chan raft.Snapshot
	answers   int
	snapshots int
}

// run asks for one command after the other, and returns how long the longest kept the loop busy.
func (l *loop) run(clients, keys int, index raft.Index, enough func() bool) (longest span) {
	for i := 0; !enough(); i++ {
		op := kv.Command{Op: kv.Write, Key: number(i * 7 % keys), Value: number(i)}
		c := command{Client: fmt.Sprint("c", i*31%clients), ID: uint64(1<<40 + i), Seen: index, Op: op}
		began, beganWall := threadTime(), time.Now()
		l.node.Propose(l.now, c, l.now+time.Hour, func(result, error) { l.answers++ })
		l.turn()
		longest = span{max(longest.thread, threadTime()-began), max(longest.wall, time.Since(beganWall))}
		if l.answers != i+1 {
			l.b.Fatalf("%d of %d answered", l.answers, i+1)
		}
	}
	return longest
}

func (l *loop) turn() {
	l.now++
	select {
	case s := <-l.written:
		l.node.Node.Captured(l.now, s)
		l.snapshots++
	default:
	}
	l.node.Node.Tick(l.now)
	if err := l.node.Drain(func() time.Duration { return l.now }); err != nil {
		l.b.Fatal(err)
	}
}

// threadTime is how long this thread has been running.
func threadTime() time.Duration {
	const thisThread = 1
	var r syscall.Rusage
	_ = syscall.Getrusage(thisThread, &r)
	return time.Duration(r.Utime.Nano() + r.Stime.Nano())
}
