package maelstrom

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"runtime/debug"
	"sync"
	"time"

	official "github.com/jepsen-io/maelstrom/demo/go"

	"maelraft/maelstrom/logs"
	"maelraft/raft"
)

// server is one node from its first line to its last. Its fields belong to the reader's goroutine,
// but for those that say of themselves that they are safe for concurrent use.
type server struct {
	opts  Options
	log   *slog.Logger
	drops *drops
	out   *output
	node  *official.Node

	member *member // nil before init
	wayIn  wayIn
	limit  clientLimit
	leaving
	errands errands
	large   *largeAnswers
	distant *largeAnswers // which members have
	fatal   error         // why the process has to end
	tasks   sync.WaitGroup
	stop    context.CancelFunc
	ctx     context.Context
}

// Serve runs a Maelstrom node: protocol lines from in and to out, the log to stderr. It returns nil
// at the end of in, after every request that still waited has been answered, or the error with
// which reading failed, or the one line that says why the data directory is not to be used. It owns
// in and out meanwhile. Several nodes may run in one process; Serve turns the standard logger of
// package log off.
//
// If out does not take what is left within a second at the end, Serve returns all the same and
// leaves the goroutine behind that waits for it.
func Serve(in io.Reader, out, stderr io.Writer, o Options) error {
	return ServeUntil(context.Background(), in, out, stderr, o)
}

// ServeUntil is Serve, but that it also ends, with nil, soon after the context does. The node then
// takes leave first (leave.go); whoever still reads in is left behind.
func ServeUntil(ctx context.Context, in io.Reader, out, stderr io.Writer, o Options) error {
	if err := o.Validate(); err != nil {
		return err
	}
	lines := logs.NewWriter(stderr)
	defer lines.Close()
	log := lines.Logger(o.LogLevel)
	s := &server{opts: o.withAliases(), log: log, drops: newDrops(log)}
	s.warnIfInMemory()
	o.warnOfRetiredFlags(log)
	s.start(out)

	ended := make(chan error, 1)
	go func() { ended <- s.read(in) }()
	var err error
	select {
	case err = <-ended:
	case <-ctx.Done():
		s.leave()
	}
	s.stop()
	s.tasks.Wait()
	s.endErrands()
	s.endLarge()
	s.out.close()
	return err
}

// start makes a server ready to take in lines.
func (s *server) start(out io.Writer) {
	s.out = newOutput(out, s.drops)
	s.node = newNode(s.out)
	s.errands.waiting, s.errands.copies, s.errands.lives = map[*errand]bool{}, map[uint64]entrusted{}, map[string]uint64{}
	s.errands.number = firstCopyNumber(time.Now())
	s.large, s.distant = newLargeAnswers(), newLargeAnswers()
	s.ctx, s.stop = context.WithCancel(context.Background())
	go s.out.run()
}

// read takes in lines until there are no more.
func (s *server) read(in io.Reader) error {
	lines := newLineReader(in)
	for {
		since := time.Now()
		text, tooLong, err := lines.next()
		s.wayIn.line(since, time.Now())
		s.guard("READING", func() {
			if tooLong != nil {
				s.refuse(tooLong, errTooLong)
			} else if len(text) > 0 {
				s.take(text)
			}
		})
		if s.fatal != nil {
			return s.fatal
		}
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return fmt.Errorf("maelstrom: stdin: %w", err)
		}
	}
}

// guard keeps the process alive: one that ends aborts a Maelstrom test without any analysis.
func (s *server) guard(what string, work func()) {
	defer func() {
		if p := recover(); p != nil {
			s.log.Error("PANIC WHILE "+what, "panic", fmt.Sprint(p), "stack", string(debug.Stack()))
		}
	}()
	work()
}

// take takes in one line.
func (s *server) take(line []byte) {
	m, err := parseMessage(line)
	if err != nil {
		if blank(line) {
			s.drops.add(slog.LevelWarn, dropBlank)
			return
		}
		g := &glimpse{}
		g.look(line)
		s.log.Debug("unreadable line", "error", err, "line", excerpt(line))
		s.refuse(g, err)
		return
	}
	switch kind := m.kind(); {
	case m.Src == "":
		s.drops.add(slog.LevelWarn, dropNoSource)
	case kind == "init":
		s.handleInit(m)
	case s.member == nil:
		// We have no name to answer under: a reply without src would silence us for good.
		s.drops.add(slog.LevelDebug, dropBeforeInit, "src", m.Src, "type", kind)
	case m.Dest != s.member.id || m.Src == s.member.id:
		s.drops.add(slog.LevelDebug, dropElsewhere, "src", m.Src, "dest", m.Dest)
	case isReply(m.body):
		s.drops.add(slog.LevelDebug, dropReply, "src", m.Src, "type", kind) // we ask nobody anything
	case s.member.isPeer(m.Src) && s.takeFromPeer(m, kind):
	default:
		s.handleRequest(m, kind, len(line))
	}
}

// takeFromPeer takes in what only peers say, and reports whether it was that.
func (s *server) takeFromPeer(m message, kind string) bool {
	switch {
	case isRaft(kind):
		s.wayIn.delayed()
		s.receive(m, kind)
	case kind == kindEnded:
		s.member.driver.Lost(raft.NodeID(m.Src))
	case kind == kindTalks:
		s.member.driver.Hears(raft.NodeID(m.Src))
	case kind == kindLinked:
		s.member.peers[m.Src].link.hear(s.member.now(), "", s.member.id)
	case kind == kindProxy:
		s.handleProxy(m)
	case kind == kindProxyOK:
		s.handleProxyOK(m)
	default:
		return false
	}
	return true
}

// isReply reports whether a body answers another one. Some clients write null or 0 in every
// request, and the official Go client takes neither for a reply.
func isReply(body object) bool {
	switch string(body.find("in_reply_to")) {
	case "", "null", "0":
		return false
	}
	return true
}

// excess says what a client's message has too much of, or nil. Peers may send more.
func excess(m message, kind string, length int) error {
	switch {
	case length > maxRequest:
		return errTooLong
	case length > maxPlain && !(call{kind: kind}).isOperation():
		return errPadded
	case len(m.Src) > maxName:
		return errLongName
	}
	return nil
}

// refuse answers a line that cannot be parsed, if it can be told who sent it.
func (s *server) refuse(g *glimpse, why error) {
	if s.member == nil || !g.hasMsgID || g.src == "" || g.src == s.member.id || g.dest != s.member.id {
		s.drops.add(slog.LevelWarn, dropUnreadable, "error", why)
		return
	}
	if !s.out.await() { // a name can be as long as a line
		s.drops.add(slog.LevelWarn, dropFull, "error", why)
		return
	}
	s.out.owe(g.src)
	s.replyError(asker{name: g.src, msgID: g.msgID}, official.MalformedRequest, why.Error())
}

func blank(line []byte) bool {
	c := cursor{rest: line}
	return c.next() == 0
}
