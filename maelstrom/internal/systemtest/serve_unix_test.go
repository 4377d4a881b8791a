//go:build unix

package systemtest

import (
	"bufio"
	"io"
	"net"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"

	"maelraft/maelstrom/internal/operator/certs"
)

// serveProcess is the command serve of queueProgram.
type serveProcess struct {
	*site
	*exec.Cmd
	lines  *bufio.Scanner // of stdout and stderr
	output string         // so far
}

// startServe returns once n1 is up. It fills in PROGRAM and PORT in the arguments.
func startServe(t *testing.T, args string) *serveProcess {
	s := newSite(t, "n1")
	cmd := queueProgram("serve")
	certs := certs.Certificates{Dir: s.path("certs"), Nodes: []string{"n1=127.0.0.1"}}
	s.must(certs.Make(io.Discard))
	_, port, _ := net.SplitHostPort(s.addresses["n1"])
	args = strings.NewReplacer("PROGRAM", cmd.Path, "PORT", port).Replace(args)
	cmd.Dir, cmd.Args = s.dir, append(cmd.Args, strings.Fields(args)...)
	output, err := cmd.StdoutPipe()
	s.must(err)
	cmd.Stderr = cmd.Stdout
	s.must(cmd.Start())
	timeout := time.AfterFunc(longWait, func() { _ = cmd.Process.Kill() })
	s.t.Cleanup(func() {
		timeout.Stop()
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
	})
	p := &serveProcess{site: s, Cmd: cmd, lines: bufio.NewScanner(output)}
	if !p.prints("  pid ") {
		t.Fatalf("serve has ended: %v\n%s", p.Wait(), p.output)
	}
	return p
}

// prints reads the output until it has a text, and reports whether that came before its end.
func (p *serveProcess) prints(text string) bool {
	for !strings.Contains(p.output, text) {
		if !p.lines.Scan() {
			return false
		}
		p.output += p.lines.Text() + "\n"
	}
	return true
}

// terminate sends SIGTERM, reads the rest of the output, and expects exit code 0.
func (p *serveProcess) terminate() {
	p.t.Helper()
	p.must(p.Process.Signal(syscall.SIGTERM))
	for p.lines.Scan() {
		p.output += p.lines.Text() + "\n"
	}
	if err := p.Wait(); err != nil {
		p.t.Fatalf("serve has ended: %v\n%s", err, p.output)
	}
}

// SIGHUP comes before SIGTERM, so a process that dies of it does not exit with code 0.
func TestHangupDoesNotEndServe(t *testing.T) {
	t.Parallel()
	for name, args := range map[string]string{
		"plain": "--id n1 --peers n1=127.0.0.1:PORT",
		"tls":   "--id n1 --peers n1=127.0.0.1:PORT --tls certs",
		"bin":   "--id n1 --peers n1=127.0.0.1:PORT --bin PROGRAM",
		"local": "--local 1 --host 127.0.0.1 --port PORT",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := startServe(t, args)
			p.must(p.Process.Signal(syscall.SIGHUP))
			if name == "tls" && !p.prints("certificates reloaded") {
				t.Errorf("the certificates are not reloaded:\n%s", p.output)
			}
			p.terminate()
		})
	}
}

func TestReplacedNodeFlagsAreReported(t *testing.T) {
	t.Parallel()
	p := startServe(t, "--id n1 --peers n1=127.0.0.1:PORT -- "+
		"--data-dir other --cluster-name other --client-timeout 77")
	p.terminate()
	for _, flag := range []string{"--data-dir", "--cluster-name", "--client-timeout"} {
		if !strings.Contains(p.output, flag+" has no effect after --") {
			t.Errorf("there is no warning of %s:\n%s", flag, p.output)
		}
	}
}
