package node

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"log/slog"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/internal/short"
	"maelraft/maelstrom/internal/node/backup"
	"maelraft/maelstrom/service"
	"maelraft/raft"
)

// zeroBytesMatrix has the services whose Snapshot sometimes has zero bytes. Each takes its steps, is
// backed up and restarted, gains a second member, and has its backup restored.
//
// No rule suits all of them, because some look alike to the node. A row with an outcome is a faulty
// program that yields to a correct one, and docs/upgrading.md has its remedy. Every other row
// must work.
//
// The traits are those of jobs. The steps are:
//
//	aN         N jobs are added
//	tN         N are taken, which on an empty queue is a poll
//	nN         N writes have no effect
//	bad, mend  the job at which Snapshot returns nil is added, or removed
//	R          the node restarts
//	L          the log must be short
var zeroBytesMatrix = []struct{ name, traits, steps, outcome string }{
	// The state only grows, and starts with zero bytes, which Restore mishandles.
	{"grows, nil map", "nilmap once", "a12", ""},
	{"grows, splits", "splits once", "a12", ""},
	{"grows, splits lines", "splits lines once", "a12", ""},
	{"grows, rejects", "rejects once", "a12", ""},
	{"grows late, splits", "splits once", "n12 R a12", ""},
	{"grows after long, rejects", "rejects once", "n90 R a12", ""},
	{"grows after long, splits", "splits", "n90 a12", "wrong state"},
	{"grows after long, splits lines", "splits lines", "n90 a12", "wrong state"},
	{"grows after long, nil map", "nilmap", "n90 a12", "a write fails"},

	// A queue drains to zero bytes, and may stay empty while consumers poll.
	{"drains", "once", "a6 t14", ""},
	{"drains for long", "once", "a6 t150 L", ""},
	{"drains for long, streams", "once streams", "a6 t150 L", ""},
	{"drains for long, restarts", "once", "a6 t90 L R t90 L", ""},
	{"drains for long, splits", "splits", "a6 t6 n150 a2", "wrong state"},
	{"drains for long, splits lines", "splits lines once", "a6 t6 n150 a2", ""},
	{"is never filled", "once", "t150 L", ""},
	{"is never filled, has bytes once restored", "lazy once", "t150 L", ""},

	// Snapshot and Restore are stubs.
	{"stub", "stub", "a90", ""},
	{"stub, shared state", "stub shared", "a90", ""},
	{"stub, early backup", "stub", "a12", ""},
	{"stub, hidden", "stub hidden", "a90", ""},
	{"stub, hidden, early backup", "stub hidden", "a12", "the backup does not restore"},

	// Snapshot returns nil for an error, and Restore rejects zero bytes.
	{"passing error, wipes", "wipes", "a12 bad a12 R mend", ""},
	{"lasting error, rejects", "rejects", "a12 bad a90", ""},
	{"lasting error, wipes", "wipes", "a12 bad a90", ""},
	{"lasting error, wipes, streams", "wipes streams", "a12 bad a90", ""},
	{"lasting error, wipes, shared state", "wipes shared", "a12 bad a90", ""},
	{"lasting error, wipes, hidden", "wipes hidden", "a12 bad a90", ""},
	{"lasting error, wipes, hidden, shared state", "wipes hidden shared", "a12 bad a90", ""},
	{"lasting error, wipes, no snapshot", "wipes", "bad a90", ""},
	{"lasting error, wipes, hidden, no snapshot", "wipes hidden", "bad a90", "wrong state"},
	{"passing error, header, wipes", "header wipes once", "a12 bad a12 R mend", ""},
	{"lasting error, header, wipes", "header wipes", "a12 bad a90", ""},
	{"lasting error, header, one New", "header wipes once", "a12 bad a90", ""},
	{"lasting error, header, hidden", "header wipes hidden", "a12 bad a90", ""},
	{
		"lasting error, header, hidden, one New", "header wipes hidden once", "a12 bad a90",
		"a second New",
	},

	// Snapshot returns nil for an error, and Restore accepts zero bytes.
	{"passing error, accepts", "", "a12 bad a12 R mend", ""},
	{"passing error, header, accepts", "header", "a12 bad a12 R mend", ""},
	{"passing error, hidden, accepts", "hidden", "a12 bad a12 R mend", ""},
	{"lasting error, accepts", "", "a12 bad a90", ""},
	{"lasting error, header, accepts", "header", "a12 bad a90", ""},
	{"lasting error, hidden, accepts", "hidden", "a12 bad a90", "wrong state"},

	// The state starts with bytes, and later has zero bytes.
	{"is emptied", "stocked", "t14", ""},
	{"is emptied for long", "stocked", "t150 L", ""},
	{"is emptied for long, streams", "stocked streams", "t150 L R t90 L", ""},
}

// The commands of jobs, besides a positive number, which adds that job.
const takeJob, mendJobs, badJob = 0, -1, 666

// jobs is a queue. Its traits are:
//
//	header    the snapshot has a header, so the initial one has bytes
//	lazy      the snapshot has that header only after a call of Restore
//	stocked   the initial state has three jobs
//	lines     each job ends in a separator, in place of one between the jobs
//	stub      Snapshot returns nil, and Restore an error
//	streams   the machine is a Streamer
//	hidden    the machine's memory does not show the state, as if that were in a database
//	shared    all machines of a process have one state
//	once      a second call of New ends the process
//
// Given zero bytes, Restore is right unless a trait says that it leaves a nilmap, splits them into
// one empty job, rejects them, or wipes the state and then rejects them.
type jobs struct {
	traits     []string
	list       []string
	seen       map[int]bool
	isRestored bool
}

func newJobs(traits string) *jobs {
	q := &jobs{traits: strings.Fields(traits), seen: map[int]bool{}}
	if q.is("stocked") {
		q.list = []string{"x", "y", "z"}
	}
	return q
}

func (q *jobs) is(trait string) bool { return slices.Contains(q.traits, trait) }

func isBadJob(job string) bool { return job == strconv.Itoa(badJob) }

func (q *jobs) Apply(a addition) addition {
	switch a.N {
	case takeJob:
		q.list = q.list[min(1, len(q.list)):]
	case mendJobs:
		q.list = slices.DeleteFunc(q.list, isBadJob)
	default:
		q.list, q.seen[a.N] = append(q.list, strconv.Itoa(a.N)), true
	}
	return addition{len(q.list)}
}

// Query returns a checksum of the jobs.
func (q *jobs) Query(addition) addition {
	return addition{int(crc32.ChecksumIEEE(fmt.Appendf(nil, "%q", q.list)) >> 1)}
}

func (q *jobs) Snapshot() []byte {
	if q.is("stub") || slices.ContainsFunc(q.list, isBadJob) {
		return nil
	}
	text := strings.Join(q.list, " ")
	if q.is("header") || q.is("lazy") && q.isRestored {
		text = "#" + text
	}
	if q.is("lines") && len(q.list) > 0 {
		text += " "
	}
	return []byte(text)
}

func (q *jobs) Restore(b []byte) error {
	q.isRestored = true
	switch {
	case q.is("stub"):
		return errors.New("not implemented")
	case q.is("splits"):
		q.list = strings.Split(strings.TrimSuffix(string(b), " "), " ")
	case len(b) == 0 && q.is("nilmap"):
		q.list, q.seen = nil, nil
	case len(b) == 0 && q.is("rejects"):
		return errors.New("too short")
	case len(b) == 0 && q.is("wipes"):
		q.list = nil
		return errors.New("too short")
	default:
		q.list = strings.Fields(strings.TrimPrefix(string(b), "#"))
	}
	return nil
}

type hiddenJobs struct {
	*jobs `json:"-"`
}

type streamedJobs struct{ *jobs }

func (s streamedJobs) CaptureStream() func(io.Writer) error {
	state := s.Snapshot()
	return func(w io.Writer) error { _, err := w.Write(state); return err }
}

func (s streamedJobs) RestoreStream(r io.Reader) error {
	state, err := io.ReadAll(r)
	if err != nil {
		return err
	}
	return s.Restore(state)
}

// jobsProcess returns the service of one process. A fatal second call of New sets died.
func jobsProcess(traits string, died *atomic.Bool) service.Service[addition, addition] {
	s, first, calls := counterService(nil), newJobs(traits), 0
	s.New = func() counterMachine {
		q := first
		if calls++; calls > 1 && !first.is("shared") {
			q = newJobs(traits)
		}
		if calls > 1 && q.is("once") {
			died.Store(true)
		}
		if q.is("streams") {
			return streamedJobs{q}
		}
		if q.is("hidden") {
			return &hiddenJobs{q}
		}
		return &struct{ *jobs }{q}
	}
	return s
}

// jobsCluster runs jobs, and keeps the state that it should have.
type jobsCluster struct {
	servedNodes
	traits  string
	model   *jobs
	lastJob int
	died    atomic.Bool
	log     sharedLog
}

func newJobsCluster(t *testing.T, traits string, onDisk bool, voters ...raft.NodeID) *jobsCluster {
	t.Cleanup(func() { time.Sleep(time.Second) }) // the links end after their last delay
	c := &jobsCluster{traits: traits, model: newJobs(traits)}
	memories, root := map[string]*memory{"n1": {}, "n2": {}, "n3": {}}, t.TempDir()
	c.t, c.configure = t, func(cfg *Config) {
		cfg.Settings.Members, cfg.Storage = voters, memories[cfg.ID]
		cfg.Settings.SnapshotEntries, cfg.Log = 5, slog.New(slog.NewTextHandler(&c.log, nil))
		if len(voters) == 1 {
			cfg.Settings.TrailingBytes = 1 // so that a new member gets a snapshot
		}
		if onDisk {
			cfg.Storage = openStreamedDisk(t, root, cfg.ID)
		}
	}
	return c
}

func (c *jobsCluster) start(name string) { c.run(name, jobsProcess(c.traits, &c.died)) }

// write has n1 execute a command, and waits until all that follows from it is done.
func (c *jobsCluster) write(n int) error {
	c.model.Apply(addition{n})
	defer synctest.Wait()
	body := fmt.Sprintf(`{"type":"add","N":%d}`, n)
	if reply := submit(c.node("n1"), "c1", c.requests.Add(1), body); reply.IsError() {
		return fmt.Errorf("a write fails: %+v", reply)
	}
	return nil
}

func (c *jobsCluster) check(name, when string) error {
	var got addition
	reply := submit(c.node(name), "c1", c.requests.Add(1), `{"type":"get"}`)
	switch _ = json.Unmarshal(reply.Append(nil, nil), &got); {
	case c.died.Load():
		return errors.New("a second New")
	case reply.IsError():
		return fmt.Errorf("a read fails %s: %+v", when, reply)
	case got != c.model.Query(addition{}):
		return errors.New("wrong state " + when)
	}
	return nil
}

func (c *jobsCluster) restart() error {
	if err := c.check("n1", "while it runs"); err != nil {
		return err
	}
	c.start("n1")
	return c.check("n1", "after a restart")
}

func (c *jobsCluster) take(step string) (err error) {
	switch step {
	case "bad":
		return c.write(badJob)
	case "mend":
		return c.write(mendJobs)
	case "R":
		return c.restart()
	case "L":
		if s := c.node("n1").Status(); s.Commit-s.Snapshot >= 70 {
			return errors.New("the log grows")
		}
		return nil
	}
	times, err := strconv.Atoi(step[1:])
	for ; times > 0 && err == nil; times-- {
		c.lastJob++
		err = c.write(map[byte]int{'a': c.lastJob, 't': takeJob, 'n': mendJobs}[step[0]])
	}
	return err
}

// checkBackup requires a backup that restores. A faulty Snapshot may also have it refused.
func (c *jobsCluster) checkBackup() error {
	var file, state bytes.Buffer
	write, err := c.node("n1").Backup(time.Second)
	if err == nil {
		err = write(&file)
	}
	isUnrestorable := c.model.Snapshot() == nil || len(c.model.list) == 0 && c.model.is("lines")
	if err != nil && isUnrestorable {
		return nil
	} else if err != nil {
		return fmt.Errorf("no backup: %w", err)
	}
	reader, _ := backup.NewReader(&file)
	_, _ = reader.CopyState(&state)
	restored := newJobs(c.traits)
	if err := wrapMachine(c.t, counterMachine(restored), nil).RestoreStream(&state); err != nil {
		return fmt.Errorf("the backup does not restore: %w", err)
	}
	if !slices.Equal(restored.list, c.model.list) {
		return errors.New("wrong state in the backup")
	}
	return nil
}

func (c *jobsCluster) join() error {
	c.start("n2")
	const add = `{"type":"add_voter","node":"n2","address":"n2:1"}`
	if reply := submit(c.node("n1"), "c1", c.requests.Add(1), add); reply.IsError() {
		return fmt.Errorf("no second member: %+v", reply)
	}
	if err := c.take("a1"); err != nil {
		return err
	}
	return c.check("n2", "at a new member")
}

// play returns the first thing that goes wrong.
func (c *jobsCluster) play(steps string) error {
	c.start("n1")
	for step := range strings.FieldsSeq(steps) {
		if err := c.take(step); err != nil {
			return err
		}
	}
	for _, check := range []func() error{c.checkBackup, c.restart, c.join} {
		if err := check(); err != nil {
			return err
		}
	}
	return nil
}

func TestZeroBytesMatrix(t *testing.T) {
	for _, row := range zeroBytesMatrix {
		for _, onDisk := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s, on disk %t", row.name, onDisk), func(t *testing.T) {
				if onDisk && !strings.Contains(row.traits, "streams") {
					short.Skip(t, "syncs each write to a disk")
				}
				synctest.Test(t, func(t *testing.T) {
					err := newJobsCluster(t, row.traits, onDisk, "n1").play(row.steps)
					if row.outcome == "" && err != nil {
						t.Error(err)
					} else if !strings.HasPrefix(fmt.Sprint(err), row.outcome) {
						t.Errorf("got %v, want: %s", err, row.outcome)
					}
				})
			})
		}
	}
}
