package maelstrom

import (
	"bufio"
	"bytes"
	"context"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"regexp"
	"sync/atomic"

	"maelraft/internal/base/jsonl"
	"maelraft/internal/testkit/simfs"
	"maelraft/internal/testkit/testcluster"
	"maelraft/maelstrom/internal/backend"
	"maelraft/maelstrom/internal/backend/drops"
	"maelraft/maelstrom/internal/node/overlay"
	"maelraft/maelstrom/internal/stdio"
	"maelraft/raft"
)

// swarmProcess is one run of a node. Once it is dead, it changes no file.
type swarmProcess struct {
	*swarm
	*testcluster.Node
	rand *swarmRand
	disk *swarmDisk
	node atomic.Pointer[runningNode] // nil until init

	startKind   backend.Start
	pausedUntil atomicDuration
	mayFail     atomic.Bool // its disk returns an error
}

// start starts a process on a file system, and sends it init.
func (s *swarm) start(name string, fs *simfs.FS, r *swarmRand) {
	p := &swarmProcess{swarm: s, Node: s.cluster.Add(name), rand: r.fork()}
	p.disk = &swarmDisk{p: p, fs: fs}
	fs.Reopen()
	fs.Fault = p.disk.fault
	p.startKind = backend.FirstStart
	if _, hasRun := s.processes.Load(name); hasRun && !s.Served {
		p.startKind = backend.Restart
	}
	ids, _ := json.Marshal(s.names)
	p.Ask("init", 1, fmt.Sprintf(`"type":"init","node_id":%q,"node_ids":%s`, name, ids))
	s.processes.Store(name, p)
	a := p.drawApp(r)
	p.Start(func(signal context.Context, in io.Reader, out io.Writer) {
		p.serve(signal, &swarmInput{p: p, in: bufio.NewReader(in)}, out, a)
	})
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
	p.record("START %s thrifty=%v early-commit=%v reads=%s", p.Name, a.Thrifty, earlyCommit, a.Reads)
	return a
}

// serve runs the node as runNode does, and checks how it ends.
func (p *swarmProcess) serve(signal context.Context, in io.Reader, out io.Writer, a app) {
	log := slog.New(slog.NewTextHandler(swarmLog{p}, nil))
	counter := drops.New(log)
	err := stdio.Run(signal, in, out, stdio.Config{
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
	if p.IsDead() || p.mayFail.Load() || stoppedInInit {
		return
	}
	p.disk.locked(func() {
		if err != nil || p.disk.open > 0 {
			p.fail("%s has ended with %d open files: %v", p.Name, p.disk.open, err)
		}
	})
}

func (p *swarmProcess) status() raft.Status {
	if n := p.node.Load(); n != nil && !p.IsDead() {
		return n.Status()
	}
	return raft.Status{}
}

func (s *swarm) process(name string) *swarmProcess {
	stored, _ := s.processes.Load(name)
	p, _ := stored.(*swarmProcess)
	return p
}

// sendFrame sends a binary frame in a message, from which swarmInput takes it.
func (p *swarmProcess) sendFrame(to, typ string, frame []byte) bool {
	text := base64.StdEncoding.EncodeToString(frame)
	p.Print(to, fmt.Appendf(nil, `{"type":%q,"frame":"%s"}`, typ, text))
	return true
}

// swarmInput is a node's stdin. It hands frames to the node itself, and reencodes the other lines.
type swarmInput struct {
	p      *swarmProcess
	in     *bufio.Reader
	unread bytes.Buffer
}

func (i *swarmInput) Read(b []byte) (int, error) {
	for i.unread.Len() == 0 || i.in.Buffered() > 0 {
		line, err := i.in.ReadBytes('\n')
		if err != nil {
			return 0, err
		}
		if !i.p.Served || !i.p.receiveFrame(line) {
			i.unread.Write(i.p.reencode(line))
		}
	}
	return i.unread.Read(b)
}

// receiveFrame reports whether a line is one of sendFrame.
func (p *swarmProcess) receiveFrame(line []byte) bool {
	m, _ := jsonl.Parse(line) // the cluster has checked it
	text, isFrame := m.Body.String("frame")
	if n := p.node.Load(); isFrame && n != nil {
		frame, _ := base64.StdEncoding.DecodeString(text)
		n.ReceiveFrame(m.Src, frame)
	}
	return isFrame
}

// swarmLog fails the test at a line that no correct node logs.
type swarmLog struct{ *swarmProcess }

var alarming = regexp.MustCompile(
	`panic|BROKEN|LOST|UNREADABLE|FAILED|old copy|restarted without|members (may )?differ|dropped: (bad_|unreadable)`)

func (l swarmLog) Write(line []byte) (int, error) {
	if l.IsDead() {
		return len(line), nil
	}
	_, text, _ := bytes.Cut(bytes.TrimSpace(line), []byte(" "))
	l.record("%s %s", l.Name, text)
	isExcused := l.mayFail.Load() && bytes.Contains(text, []byte(errSwarmDisk.Error()))
	if !bytes.HasPrefix(text, []byte("level=INFO")) && alarming.Match(text) && !isExcused {
		l.fail("%s has logged %s", l.Name, text)
	}
	return len(line), nil
}
