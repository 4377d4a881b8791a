package virtual

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"time"

	"maelraft/internal/base/diagnose"
	"maelraft/internal/base/proc"
	"maelraft/internal/bench/cluster/protocol"
	"maelraft/internal/bench/cluster/stderr"
)

const (
	// maxTurnLines and maxTurnBytes limit the output of one turn.
	maxTurnLines = 10_000
	maxTurnBytes = 16 << 20
	// exitGrace is how long a process that is ending may take to close its stderr.
	exitGrace = time.Second
)

// process is a running node program.
type process struct {
	*proc.Process
	ctx     context.Context
	node    string
	timeout time.Duration
	stdout  *bufio.Reader
	unwatch func() bool // stops the kill on cancellation

	sent  int64 // bytes written to stdin
	lines int64 // that it has printed

	drained chan struct{} // closed at the end of stderr
	tail    stderr.Tail   // valid after drained
	status  string        // set by stop
}

func startProcess(
	ctx context.Context, node, dir string, command []string, timeout time.Duration, log io.Writer,
) (*process, error) {
	if ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	var env []string
	if os.Getenv("PYTHONHASHSEED") == "" {
		env = []string{"PYTHONHASHSEED=0"} // fixes the order of Python's sets
	}
	started, err := proc.Start(dir, Locate(command[0]), command[1:], env)
	if err != nil {
		return nil, err
	}
	p := &process{
		Process: started, ctx: ctx, node: node, timeout: timeout,
		stdout: bufio.NewReader(started.Stdout), drained: make(chan struct{}),
		unwatch: context.AfterFunc(ctx, started.Kill),
	}
	go p.drain(log)
	return p, nil
}

// Locate returns a name for a program that is also valid in a node's working directory.
func Locate(bin string) string {
	full, err := filepath.Abs(bin)
	if err != nil || filepath.Base(bin) == bin { // a plain name is looked up in PATH
		return bin
	}
	return full
}

// drain reads stderr, so that a node that logs never blocks. It has no effect on a run.
func (p *process) drain(whole io.Writer) {
	defer close(p.drained)
	buffer := make([]byte, 32<<10)
	for {
		n, err := p.Stderr.Read(buffer)
		if whole != nil {
			_, _ = whole.Write(buffer[:n]) // the writer's owner learns of its errors
		}
		_, _ = p.tail.Write(buffer[:n])
		if err != nil {
			p.tail.Flush()
			return
		}
	}
}

// stop kills the process and waits for it. It may be called more than once.
func (p *process) stop() {
	if p.status != "" {
		return
	}
	p.unwatch()
	p.Kill()
	p.status = p.Wait()
	p.awaitStderr()
	for _, pipe := range []*os.File{p.Stdin, p.Stdout, p.Stderr} {
		_ = pipe.Close() // nothing is buffered
	}
	<-p.drained
}

func (p *process) awaitStderr() {
	select {
	case <-p.drained:
	case <-time.After(exitGrace):
	}
}

// turn gives the node one input, and passes each line of its output to handle, until handle reports
// the end of the turn.
func (p *process) turn(input []byte, handle func(line []byte) (done bool, err error)) error {
	if p.timeout > 0 {
		deadline := time.Now().Add(p.timeout)
		_ = p.Stdin.SetWriteDeadline(deadline) // where pipes have no deadlines, Ctrl-C remains
		_ = p.Stdout.SetReadDeadline(deadline)
	}
	if err := p.checkSilent(); err != nil {
		return err
	}
	n, _ := p.Stdin.Write(input) // the read below fails for the same reason
	p.sent += int64(n)
	budget := maxTurnBytes
	for range maxTurnLines {
		line, err := p.readLine(budget)
		if err != nil {
			return p.explain(err, input, line)
		}
		p.lines++
		budget -= len(line)
		switch done, err := handle(bytes.TrimRight(line, "\r\n")); {
		case err != nil:
			return err
		case done && p.stdout.Buffered() > 0:
			return p.checkSilent()
		case done:
			return nil
		}
	}
	return p.explain(errEndless, input, nil)
}

// checkSilent returns an error if the node has printed anything since the end of its last turn.
func (p *process) checkSilent() error {
	if p.stdout.Buffered() == 0 && proc.Unread(p.Stdout) == 0 {
		return nil
	}
	_, _ = p.stdout.Peek(1) // fills the buffer
	waiting, _ := p.stdout.Peek(p.stdout.Buffered())
	line, _, _ := bytes.Cut(waiting, []byte("\n"))
	return nodeError(OutOfTurn, p.node, "printed a line outside its turn: %s\n"+
		`In virtual time, a node prints nothing between its "wake" and its next input.`,
		protocol.Excerpt(line))
}

var errEndless = errors.New("too much output")

func (p *process) readLine(limit int) (line []byte, err error) {
	for {
		part, err := p.stdout.ReadSlice('\n')
		if line = append(line, part...); len(line) > limit {
			return nil, errEndless
		}
		if !errors.Is(err, bufio.ErrBufferFull) {
			return line, err
		}
	}
}

// explain stops a process whose turn could not be read, and returns the reason.
func (p *process) explain(cause error, input, unfinished []byte) error {
	var e *NodeError
	quoted := protocol.Excerpt(bytes.TrimSpace(input))
	switch {
	case p.ctx.Err() != nil:
		return context.Cause(p.ctx)
	case errors.Is(cause, errEndless):
		e = nodeError(BadOutput, p.node, `printed more than %d lines or %d MiB without a "wake", `+
			"after the input %s", maxTurnLines, maxTurnBytes>>20, quoted)
	case errors.Is(cause, os.ErrDeadlineExceeded):
		e = nodeError(Hung, p.node, "did not end its turn within %v, after the input %s\n"+
			`A node must answer each input with a line such as {"wake":150000}.`+"\n%s",
			p.timeout, quoted,
			p.silence(unfinished).Explain())
	default:
		p.awaitStderr() // a kill now could cut off its last words, and replace its exit status
		p.stop()
		e = nodeError(Exited, p.node, "exited (%s) after the input %s", p.status, quoted)
	}
	p.stop()
	e.Stderr = p.tail.Quote()
	return e
}

// silence returns the state of the streams of a node that has not ended its turn.
func (p *process) silence(unfinished []byte) diagnose.Silence {
	s := diagnose.Silence{Unfinished: unfinished, Lines: p.lines}
	if proc.KnowsUnread {
		s.Sent, s.Unread = p.sent, int64(proc.Unread(p.Stdin))
	}
	return s
}
