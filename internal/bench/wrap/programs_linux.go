package wrap

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/procfs"
	"golang.org/x/sys/unix"

	"maelraft/internal/base/cli"
	"maelraft/internal/base/proc"
	"maelraft/internal/bench/cluster/clock"
)

const (
	// listenPeriod is the interval between checks whether the server has opened a port.
	listenPeriod = 10 * time.Millisecond
	// flushLimit is how long the client may take to exit after the end of its input. The bench
	// ends that input to find out whether a silent node has not flushed its output.
	flushLimit = 500 * time.Millisecond
)

// noProxy keeps the programs from using a proxy of the machine, which they could not reach.
var noProxy = []string{"no_proxy=*", "NO_PROXY=*"}

// runPrograms runs the server and the client until ctx is canceled. The client starts when the
// server has opened a port, so its init_ok means that the server runs.
func (n *node) runPrograms(ctx context.Context, c Config, commandLine []string) error {
	// A daemon can drop every sign of its origin, but it then becomes our child.
	if err := unix.Prctl(unix.PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0); err != nil {
		return err
	}
	defer n.stopPrograms()
	server, err := n.start(c.Dir, commandLine, os.Stderr)
	if err != nil {
		return fmt.Errorf("cannot start the server: %w", err)
	}
	go func() { n.end(awaitExit("server", server)) }()
	for !usesTCP() {
		if !clock.Sleep(ctx, listenPeriod) {
			return cmp.Or(ignoreEOF(context.Cause(ctx)), errNoPort)
		}
	}
	return n.runClient(ctx, c.Client)
}

// runClient runs the client until ctx is canceled. Its failures have the exit code for bad
// arguments, so that the bench does not blame the server for them.
func (n *node) runClient(ctx context.Context, path string) error {
	client, err := n.start("", []string{path}, n.out)
	if err != nil {
		return cli.BadArguments(fmt.Errorf("cannot start the client: %w", err))
	}
	running, exited := context.WithCancel(context.Background())
	go func() {
		defer exited()
		n.end(cli.BadArguments(awaitExit("client", client)))
	}()
	go func() {
		defer client.Stdin.Close()
		for line := range n.queue {
			_, _ = client.Stdin.Write(line) // the client's exit is reported with its status
		}
	}()
	<-ctx.Done()
	if err := ignoreEOF(context.Cause(ctx)); err != nil {
		return err
	}
	clock.Sleep(running, flushLimit)
	return nil
}

// awaitExit waits for a program to exit, and describes that.
func awaitExit(role string, p *proc.Process) error {
	status := p.Wait()
	if p.ExitCode() == 0 { // as the parent of a daemon does
		status += ", but it must stay in the foreground"
	}
	return fmt.Errorf("the %s has ended: %s", role, status)
}

var errNoPort = errors.New("the server has not opened any TCP port")

// usesTCP reports whether the namespace has a socket that listens or is connected. The list of
// sockets would tell the two apart, but the kernel takes milliseconds to make it.
func usesTCP() bool {
	fs, _ := procfs.NewDefaultFS() // this process was started through /proc
	isUsedTCP := func(p procfs.NetSockstatProtocol) bool {
		return strings.HasPrefix(p.Protocol, "TCP") && p.InUse > 0
	}
	for _, read := range []func() (*procfs.NetSockstat, error){fs.NetSockstat, fs.NetSockstat6} {
		if stat, err := read(); err == nil && slices.ContainsFunc(stat.Protocols, isUsedTCP) {
			return true
		}
	}
	return false
}

// start starts a program in a directory, and copies its output.
func (n *node) start(dir string, words []string, stdout io.Writer) (*proc.Process, error) {
	path, err := findProgram(words[0])
	if err != nil {
		return nil, err
	}
	p, err := proc.Start(dir, path, words[1:], noProxy)
	if err != nil {
		return nil, err
	}
	n.programs = append(n.programs, p)
	n.copying.Go(func() { copyLines(stdout, p.Stdout) })
	n.copying.Go(func() { copyLines(os.Stderr, p.Stderr) })
	return p, nil
}

// findProgram returns the absolute path of a program, which it finds as a shell would.
func findProgram(name string) (string, error) {
	if filepath.Base(name) == name {
		return exec.LookPath(name)
	}
	return filepath.Abs(name)
}

// stopPrograms kills the programs with their descendants, and copies the rest of their output.
func (n *node) stopPrograms() {
	for _, p := range n.programs {
		p.Kill()
	}
	for killChildren() {
		time.Sleep(time.Millisecond)
	}
	n.copying.Wait()
}

// killChildren signals each child that has not exited, and reports whether there was one.
func killChildren() (found bool) {
	all, _ := procfs.AllProcs() // this process was started through /proc
	for _, p := range all {
		stat, err := p.Stat()
		if err == nil && stat.PPID == os.Getpid() && stat.State != "Z" {
			found = unix.Kill(p.PID, unix.SIGKILL) == nil || found
		}
	}
	return found
}

// copyLines writes whole lines, so that those of other programs come between them.
func copyLines(to io.Writer, from io.Reader) {
	lines := bufio.NewReader(from)
	for {
		line, err := lines.ReadBytes('\n')
		if err != nil && len(line) > 0 && to == os.Stderr { // our error may follow
			line = append(line, '\n')
		}
		_, _ = to.Write(line) // nowhere to report it
		if err != nil {
			return
		}
	}
}
