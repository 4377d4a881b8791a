package process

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

	"maelraft/maelstrom/internal/proc"
	"maelraft/maelstrom/workbench/clock"
	"maelraft/maelstrom/workbench/network"
	"maelraft/maelstrom/workbench/network/services"
	"maelraft/maelstrom/workbench/protocol"
)

const (
	// initLimit is how long a node may take to answer init, as in Maelstrom.
	initLimit = 10 * time.Second
	// weighPeriod is the time between two looks at a node's memory.
	weighPeriod = 500 * time.Millisecond
)

// Cluster is a set of running nodes and the network between them. Everything
// it starts ends with stop.
type Cluster struct {
	Config
	Net    *network.Network
	Ctx    context.Context
	cancel context.CancelFunc

	services sync.WaitGroup
	lines    budget

	mu    sync.Mutex
	procs map[string]*process      // the latest of each node
	spent map[string]time.Duration // processor time of the others, by node
}

// Config is what startCluster needs.
type Config struct {
	Nodes   []string
	Launch  Launcher
	Args    []string // for every node
	Network network.Config
	Watch   *clock.Watch // nobody is overdue while the bench stands still
	// LogDir gets what nodes print on stderr, up to LogLimit bytes of each.
	LogDir   string
	LogLimit int64
	// DataFlag is how a node is told its directory in dataDir, and runFlag how it is told the name
	// of the run, if it wants to know.
	DataFlag, DataDir string
	RunFlag, Run      string
	// InitLimit is how long a node may take to answer init; 0 is as long as in Maelstrom.
	InitLimit time.Duration
	// MaxRSS is how many bytes of memory a node may use; 0 is any number.
	MaxRSS int64
	Stderr io.Writer                 // receives nodes' stderr, or nil
	Fail   func(error)               // called with a *CrashError or a *Violation; the first one counts
	Note   func(*protocol.Violation) // takes down a violation, whatever comes of it
	Warn   func(string)              // tells the user something that does not end the test
}

// Start starts all nodes in parallel and initialises them. On an error
// nothing is left running.
func Start(ctx context.Context, cfg Config) (*Cluster, error) {
	c := &Cluster{Config: cfg, Net: network.New(cfg.Network), procs: map[string]*process{}, spent: map[string]time.Duration{}}
	c.Ctx, c.cancel = context.WithCancel(ctx)
	for _, id := range c.Nodes {
		c.Net.AddNode(id)
	}
	for name, s := range services.New(services.Options{Seed: cfg.Network.Seed, Quirks: cfg.Network.Quirks}) {
		c.services.Go(func() { c.Net.Serve(c.Ctx, name, c.service(s)) })
	}
	if err := c.startAll(); err != nil {
		c.Stop()
		return nil, err
	}
	return c, nil
}

// startAll starts all nodes, and gives up all of them with the first that fails: what is wrong with
// one is wrong with all, and need not be said twice.
func (c *Cluster) startAll() error {
	ctx, fail := context.WithCancelCause(c.Ctx)
	defer fail(nil)
	var wg sync.WaitGroup
	for _, id := range c.Nodes {
		wg.Go(func() {
			err := c.Restart(id)
			if err == nil {
				err = c.Init(ctx, id)
			}
			if err != nil {
				fail(err)
			}
		})
	}
	wg.Wait()
	return context.Cause(ctx)
}

// Restart starts the process of a node that has none, and what serves it. What the node needs to
// know from before it must find on its disk.
func (c *Cluster) Restart(id string) error {
	args, err := c.argsFor(id)
	if err != nil {
		return err
	}
	p, err := c.start(id, args)
	if err != nil {
		return fmt.Errorf("cannot start node %s: %w", id, err)
	}
	c.mu.Lock()
	if old := c.procs[id]; old != nil {
		c.spent[id] += old.processor()
	}
	c.procs[id] = p
	c.mu.Unlock()
	p.servants.Go(func() { c.Net.Feed(p.ctx, id, c.Net.Inbox(id), p) })
	p.servants.Go(func() { p.log.read(p.Stderr) })
	p.servants.Go(func() { c.readNode(p) })
	p.servants.Go(func() { p.watch(c.Fail) })
	p.servants.Go(func() { c.weigh(p) })
	return nil
}

// service lets nodes use one of Maelstrom's services, and judges what they ask of it.
func (c *Cluster) service(s *services.Service) network.Service {
	return func(client string, body []byte) ([]byte, int) {
		a := s.Answer(client, body)
		if a.Violation != "" {
			c.Judge(c.Ctx, (&protocol.Fault{Why: a.Violation, Asks: protocol.AskService, Mild: true}).By(client, body))
		}
		return a.Reply, a.Age
	}
}

// argsFor adds to the arguments the name of the run and a data directory of the node's own, if
// there are flags for them.
func (c *Cluster) argsFor(id string) ([]string, error) {
	args := slices.Clone(c.Args)
	if c.RunFlag != "" {
		args = append(args, c.RunFlag, c.Run)
	}
	if c.DataFlag == "" {
		return args, nil
	}
	dir, err := filepath.Abs(filepath.Join(c.DataDir, id)) // nodes run in a directory of their own
	if err != nil {
		return nil, err
	}
	return append(args, c.DataFlag, dir), os.MkdirAll(dir, 0o755)
}

// Kill ends a node as a power cut would, if it is running.
func (c *Cluster) Kill(id string) { c.process(id).stop() }

// Pause stops a node without its noticing, or lets it go on.
func (c *Cluster) Pause(id string, paused bool) {
	if p := c.process(id); p.ctx.Err() == nil {
		p.Pause(paused)
	}
}

func (c *Cluster) process(id string) *process {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.procs[id]
}

// Processor returns how much processor time each node has used in all its lives, where the system
// tells.
func (c *Cluster) Processor() map[string]time.Duration {
	all := map[string]time.Duration{}
	for _, id := range c.Nodes {
		p := c.process(id)
		c.mu.Lock()
		all[id] = c.spent[id] + p.processor()
		c.mu.Unlock()
	}
	return all
}

// lastLines is how many lines of each node LastWords has.
const lastLines = 3

// LastWords returns the last lines that each node has written to stderr, if any.
func (c *Cluster) LastWords() map[string][]string {
	all := map[string][]string{}
	for _, id := range c.Nodes {
		if lines := c.process(id).log.tail(); len(lines) > 0 {
			all[id] = lines[max(len(lines)-lastLines, 0):]
		}
	}
	return all
}

// weigh looks at a node's memory until it ends.
func (c *Cluster) weigh(p *process) {
	for c.MaxRSS > 0 && clock.Sleep(p.ctx, weighPeriod) {
		if rss := p.Memory(); rss > c.MaxRSS {
			c.Judge(p.ctx, (&protocol.Fault{
				Why:  fmt.Sprintf("it uses %d MiB of memory, more than --max-rss %d", rss>>20, c.MaxRSS>>20),
				Asks: "a node that can run for long keeps its memory bounded", Mild: true,
			}).By(p.id, nil))
			return
		}
	}
}

// readNode judges and carries what a node prints.
func (c *Cluster) readNode(p *process) {
	silenced := false
	readStdout(p.Stdout, &c.lines, func(line []byte) {
		if silenced {
			c.Net.CountSilenced()
			return
		}
		m, f := protocol.ParseLine(line, c.Network.Quirks)
		if f == nil {
			f = c.Net.SendFromNode(p.id, m)
		}
		if f != nil {
			silenced = c.Network.Quirks && !f.Mild
			c.Judge(p.ctx, f.By(p.id, line))
		}
	})
	t := time.NewTimer(drainLimit)
	defer t.Stop()
	select {
	case <-p.exited:
	case <-p.ctx.Done():
	case <-t.C:
		c.Judge(p.ctx, (&protocol.Fault{Why: "it closed its stdout and went on running", Asks: protocol.AskLine}).By(p.id, nil))
	}
}

// Judge reacts to a violation: the strict form fails the test, quirks warn.
// What comes after the end of ctx is nobody's fault: the node was killed.
func (c *Cluster) Judge(ctx context.Context, v *protocol.Violation) {
	if ctx.Err() != nil {
		return
	}
	c.Note(v)
	switch {
	case !c.Network.Quirks:
		c.Fail(v)
	case !v.Mild:
		c.Warn("WARN node " + v.Node + " is silenced from here on, as in Maelstrom: " + v.Error())
	}
}

// SetWeather changes what is in force of faults.
func (c *Cluster) SetWeather(w network.Weather) { c.Net.SetWeather(w) }

// Init runs the init exchange with a client of its own.
func (c *Cluster) Init(ctx context.Context, id string) error {
	client := c.Net.AddClient() // stays if there is no answer: one that comes too late breaks no rule
	limit := cmp.Or(c.InitLimit, initLimit)
	patient, cancel := c.Watch.WithTimeout(ctx, limit)
	defer cancel()
	p := c.process(id)
	go func() {
		select {
		case <-p.exited: // which is reported elsewhere
			cancel()
		case <-patient.Done():
		}
	}()
	r, err := client.Ask(patient, id, "init", map[string]any{"node_id": id, "node_ids": c.Nodes})
	switch {
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case errors.Is(err, context.DeadlineExceeded) && c.buffers(p, client):
		return &BufferError{}
	case errors.Is(err, context.DeadlineExceeded):
		return silence(fmt.Sprintf("node %s did not answer init within %v. %s", id, limit, tailText(p.log.tail())))
	case err != nil:
		return c.death(ctx, p)
	}
	c.Net.CloseClient(client)
	if kind, _ := protocol.AsString(r.Fields["type"]); kind != "init_ok" {
		return fmt.Errorf(`node %s answered init with %s instead of "init_ok". %s`, id, protocol.Excerpt(r.Line), tailText(p.log.tail()))
	}
	return nil
}

// silence is an error that is a time-out.
type silence string

func (s silence) Error() string { return string(s) }

func (s silence) Unwrap() error { return context.DeadlineExceeded }

// BufferError is a node that answers, but never sends what it has answered.
type BufferError struct{}

// Error says what to do.
func (e *BufferError) Error() string {
	return "the node program answered init only when its stdin was closed: it keeps what it prints in a buffer, " +
		"and must flush stdout after each line (in Python: print(..., flush=True))"
}

// buffers says whether a node answers as soon as nothing more can come: most programs then end, and
// what they have printed comes out. One that has not even read the request only starts slowly.
func (c *Cluster) buffers(p *process, client *network.Client) bool {
	if pipe, ok := p.Stdin.(*os.File); ok && proc.Unread(pipe) > 0 {
		return false
	}
	p.cancel() // if it ends now, that is our doing
	_ = p.Stdin.Close()
	for range 20 {
		if client.Owed() == 0 {
			return true
		}
		clock.Sleep(c.Ctx, 50*time.Millisecond)
	}
	return false
}

// death waits until it is known how a node ended.
func (c *Cluster) death(ctx context.Context, p *process) error {
	var err error
	p.watch(func(e error) { err = e })
	if err == nil {
		err = context.Cause(ctx)
	}
	return err
}

// Stop kills all nodes and waits for every goroutine of the cluster.
func (c *Cluster) Stop() {
	c.cancel()
	var nodes sync.WaitGroup
	for _, id := range c.Nodes {
		if p := c.process(id); p != nil {
			nodes.Go(p.stop)
		}
	}
	nodes.Wait()
	c.services.Wait()
	c.Net.Abandon()
}
