package maelstrom

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"regexp"
	"sync/atomic"
	"time"

	"maelraft/internal/base/jsonl"
	"maelraft/internal/testkit/simfs"
	"maelraft/maelstrom/internal/backend"
	"maelraft/maelstrom/internal/backend/drops"
	"maelraft/maelstrom/internal/node/overlay"
	"maelraft/maelstrom/internal/stdio"
	"maelraft/raft"
)

// swarmProcess is one run of a node. It is also the node's stdin and stdout.
type swarmProcess struct {
	*swarm
	name string
	rand *swarmRand
	disk *swarmDisk
	node atomic.Pointer[runningNode] // nil until init

	life            context.Context // a killed process changes no file, and sends nothing
	kill, terminate context.CancelFunc
	ended           chan struct{}
	startKind       backend.Start
	pausedUntil     atomicDuration
	mayFail         atomic.Bool // its disk returns an error

	stdin          chan []byte
	unread, unsent []byte
}

// start starts a process on a file system, and sends it init.
func (s *swarm) start(name string, fs *simfs.FS, r *swarmRand) {
	p := &swarmProcess{
		swarm: s, name: name, rand: r.fork(),
		ended: make(chan struct{}), stdin: make(chan []byte, 4096),
	}
	var signal context.Context
	p.life, p.kill = context.WithCancel(context.Background())
	signal, p.terminate = context.WithCancel(context.Background())
	p.disk = &swarmDisk{p: p, fs: fs}
	fs.Reopen()
	fs.Fault = p.disk.fault
	p.startKind = backend.FirstStart
	if _, hasRun := s.processes.Load(name); hasRun && !s.Served {
		p.startKind = backend.Restart
	}
	ids, _ := json.Marshal(s.names)
	p.enqueue("init", fmt.Appendf(nil,
		`{"type":"init","msg_id":1,"node_id":%q,"node_ids":%s}`, name, ids))
	s.processes.Store(name, p)
	go p.serve(signal, p.drawApp(r))
}

// drawApp gives each process its own options, since a rolling restart may change them.
func (p *swarmProcess) drawApp(r *swarmRand) app {
	earlyCommit := r.oneIn(2)
	a, err := builtinApp(Options{
		fs: p.disk, Seed: 1 + uint64(r.below(1<<30)), InitialVoters: p.Voters,
		Thrifty: !r.oneIn(4), Copies: !p.Served, Prompt: p.Served, EarlyCommit: &earlyCommit,
		Reads: oneOf(r, readsByIndex, readsByIndex, readsByLease), SnapshotEntries: p.SnapshotEntries,
		ClientTimeout: int(p.ClientTimeout.Milliseconds()),
	})
	must(p.t, err)
	a.tune = func(s *raft.Settings) {
		s.TrailingBytes, s.ChunkBytes, s.SnapshotBytes = p.TrailingBytes, p.ChunkBytes, p.SnapshotBytes
	}
	p.record("START %s thrifty=%v early-commit=%v reads=%s", p.name, a.Thrifty, earlyCommit, a.Reads)
	return a
}

// serve runs the node as runNode does, and checks how it ends.
func (p *swarmProcess) serve(signal context.Context, a app) {
	defer close(p.ended)
	defer p.kill()
	log := slog.New(slog.NewTextHandler(swarmLog{p}, nil))
	counter := drops.New(log)
	err := stdio.Run(signal, p, p, stdio.Config{
		RequestTypes: a.service.RequestTypes(), PeerTypes: overlay.PeerTypes(), Drops: counter, Log: log,
		Start: func(c backend.Cluster) (backend.Backend, error) {
			c.Start = p.startKind
			if p.Served {
				c.SendFrame = p.sendFrame
				c.MembersChanged = func(backend.Position, []backend.Member) {}
			}
			b, err := a.start(c, counter, log)
			if n, ok := b.(runningNode); ok {
				p.node.Store(&n)
			}
			return b, err
		},
	})
	stoppedInInit := p.node.Load() == nil && signal.Err() != nil
	if p.isDead() || p.mayFail.Load() || stoppedInInit {
		return
	}
	p.disk.locked(func() {
		if err != nil || p.disk.open > 0 {
			p.fail("%s has ended with %d open files: %v", p.name, p.disk.open, err)
		}
	})
}

func (p *swarmProcess) status() raft.Status {
	if n := p.node.Load(); n != nil && !p.isDead() {
		return n.Status()
	}
	return raft.Status{}
}

func (s *swarm) process(name string) *swarmProcess {
	stored, _ := s.processes.Load(name)
	p, _ := stored.(*swarmProcess)
	return p
}

func (p *swarmProcess) isDead() bool { return p.life.Err() != nil }

// waitWhilePaused blocks stdin, stdout and syncs. The timers go on, unlike in a stopped process.
func (p *swarmProcess) waitWhilePaused() {
	if left := p.pausedUntil.Load() - p.now(); left > 0 {
		time.Sleep(left)
	}
}

func (p *swarmProcess) enqueue(from string, body []byte) {
	select {
	case p.stdin <- append(p.reencode(jsonl.AppendMessage(nil, from, p.name, body)), '\n'):
	default: // a full queue loses the message
	}
}

func (p *swarmProcess) Read(b []byte) (int, error) {
	if len(p.unread) == 0 {
		select {
		case p.unread = <-p.stdin:
		case <-p.life.Done():
			return 0, io.EOF
		}
	}
	for p.waitWhilePaused(); len(p.stdin) > 0; {
		p.unread = append(p.unread, <-p.stdin...)
	}
	n := copy(b, p.unread)
	p.unread = p.unread[n:]
	return n, nil
}

func (p *swarmProcess) Write(b []byte) (int, error) {
	p.waitWhilePaused()
	for p.unsent = append(p.unsent, b...); ; {
		line, rest, isWhole := bytes.Cut(p.unsent, []byte("\n"))
		if !isWhole || p.isDead() {
			return len(b), nil
		}
		p.unsent = rest
		switch m, err := jsonl.Parse(line); {
		case err != nil || m.Src != p.name:
			p.fail("%s has printed %s", p.name, line)
		case m.Dest[0] == 'n':
			body := m.Body.Text()
			p.transmit(p.name, m.Dest, body, func(to *swarmProcess) { to.enqueue(p.name, body) })
		case m.Dest != "init":
			p.deliverReply(p, m)
		}
	}
}

func (p *swarmProcess) sendFrame(to, typ string, frame []byte) bool {
	frame = bytes.Clone(frame)
	if !p.isDead() {
		p.transmit(p.name, to, []byte(typ), func(to *swarmProcess) {
			to.waitWhilePaused()
			if n := to.node.Load(); n != nil {
				n.ReceiveFrame(p.name, bytes.Clone(frame))
			}
		})
	}
	return true
}

// swarmLog fails the test at a line that no correct node logs.
type swarmLog struct{ *swarmProcess }

var alarming = regexp.MustCompile(
	`panic|BROKEN|LOST|UNREADABLE|FAILED|old copy|restarted without|members (may )?differ|dropped: (bad_|unreadable)`)

func (l swarmLog) Write(line []byte) (int, error) {
	if l.isDead() {
		return len(line), nil
	}
	_, text, _ := bytes.Cut(bytes.TrimSpace(line), []byte(" "))
	l.record("%s %s", l.name, text)
	isExcused := l.mayFail.Load() && bytes.Contains(text, []byte(errSwarmDisk.Error()))
	if !bytes.HasPrefix(text, []byte("level=INFO")) && alarming.Match(text) && !isExcused {
		l.fail("%s has logged %s", l.name, text)
	}
	return len(line), nil
}
