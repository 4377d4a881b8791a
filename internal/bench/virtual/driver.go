// Package virtual runs node programs in virtual time, as docs/course/reference/search.md specifies
// it. A cluster executes one action at a time and has no randomness, so a schedule of actions
// determines every message of a deterministic node.
//
// A Driver owns the processes, a Cluster is one run on them, and a Schedule is its stored form.
package virtual

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"maelraft/internal/bench/cluster/protocol"
	"maelraft/internal/bench/raft/raftmsg"
	"maelraft/internal/bench/store/safefile"
)

const (
	// DefaultDataFlag is the usual flag by which a node learns its directory.
	DefaultDataFlag = "--data-dir"
	// DefaultTimeout allows for the start of a virtual machine on a busy computer.
	DefaultTimeout = 20 * time.Second
	// NoTimeout lets a turn take any time, as it may in a debugger.
	NoTimeout time.Duration = -1
	// MaxNodes limits the size of a cluster.
	MaxNodes = 25
)

// Config describes the node program.
type Config struct {
	Bin  string
	Args []string
	// DataFlag and the node's directory follow Args. If DataFlag is empty, the nodes have no disk
	// and are never restarted.
	DataFlag string
	// Names maps the program's own names for the types and fields of Raft's messages.
	Names raftmsg.Names
	// RealRestarts starts a new process for each cluster and each restart. Otherwise the running
	// process gets another init.
	RealRestarts bool
	// Timeout limits the wall time of one turn. Zero means DefaultTimeout.
	Timeout time.Duration
	// Commands replaces Bin and Args for some nodes, by name.
	Commands map[string][]string
	// Stderr, if set, is called once for each node, and returns the writer that receives the
	// stderr of all its processes, or nil. The writers are used concurrently, until Close returns.
	Stderr func(node string) io.Writer
	// Started, if set, is called after the start of each process and before its init, so that a
	// debugger can attach.
	Started func(node string, pid int)
}

// Driver runs one cluster at a time, and keeps the processes for the next one. It is not safe for
// concurrent use.
type Driver struct {
	ctx       context.Context
	config    Config
	dir       *os.Root // has the nodes' working and data directories
	processes map[string]*process
	stderr    map[string]io.Writer
	current   *Cluster
}

// New returns a Driver, which the caller must close. Canceling ctx kills its processes.
func New(ctx context.Context, config Config) (*Driver, error) {
	temp, _ := filepath.Abs(os.TempDir()) // nodes run elsewhere; "" selects the same directory
	path, err := os.MkdirTemp(temp, "maelraft-virtual-")
	if err != nil {
		return nil, err
	}
	dir, err := os.OpenRoot(path)
	if err != nil {
		return nil, errors.Join(err, os.Remove(path))
	}
	config.Timeout = cmp.Or(config.Timeout, DefaultTimeout)
	return &Driver{
		ctx: ctx, config: config, dir: dir,
		processes: map[string]*process{}, stderr: map[string]io.Writer{},
	}, nil
}

// Close kills the processes and removes their directories.
func (d *Driver) Close() {
	d.stopAll()
	_ = d.dir.Close()
	_ = os.RemoveAll(d.dir.Name()) // it is a temporary directory; this follows no link
}

// Start starts a cluster with empty disks, at time 0. The previous cluster can then execute no more
// actions, but can still be read and checked.
func (d *Driver) Start(seed uint64, size int) (*Cluster, error) {
	if size < 1 || size > MaxNodes {
		return nil, fmt.Errorf("a cluster must have 1 to %d nodes, got %d", MaxNodes, size)
	}
	if d.config.RealRestarts {
		d.stopAll()
	}
	c := newCluster(d, seed, protocol.Names(size))
	d.current = c
	if err := d.start(c); err != nil {
		d.stopAll()
		return nil, err
	}
	return c, nil
}

// StartFor starts a cluster with the seed, the size and the drift of a schedule.
func (d *Driver) StartFor(s Schedule) (*Cluster, error) {
	c, err := d.Start(s.Seed, s.Nodes)
	if err != nil {
		return nil, err
	}
	c.planned, c.drift = s.Drift, s.Drift // no clock has moved yet
	return c, nil
}

func (d *Driver) start(c *Cluster) error {
	for _, node := range c.nodes { // the processes start up in parallel
		if err := d.emptyDisk(node); err != nil {
			return err
		}
		if err := d.launch(node); err != nil {
			return err
		}
	}
	for i, node := range c.nodes {
		if err := c.initialize(Action{Node: node}, i+1); err != nil {
			return d.describeStart(err)
		}
	}
	return nil
}

// describeStart adds to an exit or a hang during the first init what is special about that start.
func (d *Driver) describeStart(err error) error {
	var e *NodeError
	isExitOrHang := errors.As(err, &e) && (e.Problem == Exited || e.Problem == Hung)
	if !isExitOrHang {
		return err
	}
	e.Text += "\nThat was its first input in virtual time (see docs/course/virtual-time.md)"
	if d.hasDisks() {
		e.Text += ", and it was started with " + d.config.DataFlag
	}
	e.Text += "."
	return e
}

// Matching says what a replay does with a delivery whose message was not sent.
type Matching int

const (
	// Exact skips the delivery.
	Exact Matching = iota
	// Loose delivers the newest undelivered message of the same link and type, if there is one.
	Loose
)

// Play executes a schedule on a new cluster. It skips the actions that are not possible there.
func (d *Driver) Play(s Schedule, matching Matching) (*Cluster, error) {
	c, err := d.StartFor(s)
	if err != nil {
		return nil, err
	}
	if s.Rule == RuleReactions {
		c.WatchReactions()
	}
	for _, a := range s.Actions {
		if matching == Loose && a.Do == Deliver {
			a.Message = c.closest(a.Message)
		}
		if _, err := c.Do(a); err != nil {
			return nil, err
		}
	}
	if s.Calm != nil {
		if err := c.Settle(*s.Calm); err != nil {
			return nil, err
		}
	}
	return c, nil
}

// Try returns a cluster in which a schedule has had a wanted finding, or nil. If the schedule
// delivers messages that were not sent, it gets a second chance with similar messages.
func (d *Driver) Try(schedule Schedule, isWanted func(Finding) bool) (*Cluster, error) {
	for _, matching := range []Matching{Exact, Loose} {
		cluster, err := d.Play(schedule, matching)
		switch {
		case err != nil:
			return nil, err
		case slices.ContainsFunc(cluster.Check().Findings, isWanted):
			return cluster, nil
		case cluster.Skipped() == 0:
			return nil, nil
		}
	}
	return nil, nil
}

func (d *Driver) hasDisks() bool { return d.config.DataFlag != "" }

// workPrefix and a node's name make the name of its working directory.
const workPrefix = "work-"

// emptyDisk empties the working directory and the data directory of a node.
func (d *Driver) emptyDisk(node string) error {
	err := safefile.Empty(d.dir, workPrefix+node)
	if err == nil && d.hasDisks() {
		err = safefile.Empty(d.dir, node)
	}
	if errors.Is(err, safefile.ErrReplaced) {
		return nodeError(ReplacedDisk, node, "has replaced its directory with a link or a "+
			"file. The bench must empty the directory between clusters, and deletes nothing "+
			"behind a link: keep the data in the directory itself.")
	}
	return err
}

// launch starts the process of a node, unless it is running.
func (d *Driver) launch(node string) error {
	if d.processes[node] != nil {
		return nil
	}
	command := slices.Clone(d.config.Commands[node])
	if len(command) == 0 {
		command = append([]string{d.config.Bin}, d.config.Args...)
	}
	if d.hasDisks() {
		command = append(command, d.config.DataFlag, filepath.Join(d.dir.Name(), node))
	}
	if _, known := d.stderr[node]; !known && d.config.Stderr != nil {
		d.stderr[node] = d.config.Stderr(node)
	}
	dir := filepath.Join(d.dir.Name(), workPrefix+node)
	p, err := startProcess(d.ctx, node, dir, command, d.config.Timeout, d.stderr[node])
	if err != nil {
		return fmt.Errorf("cannot start node %s: %w", node, err)
	}
	d.processes[node] = p
	if d.config.Started != nil {
		d.config.Started(node, p.PID())
	}
	return nil
}

func (d *Driver) stop(node string) {
	if p := d.processes[node]; p != nil {
		p.stop()
		delete(d.processes, node)
	}
}

// stopAll stops the nodes together, so that they share their listings of the system's processes.
// On macOS, each listing runs ps.
func (d *Driver) stopAll() {
	d.current = nil
	var nodes sync.WaitGroup
	for _, p := range d.processes {
		nodes.Go(p.stop)
	}
	nodes.Wait()
	clear(d.processes)
}
