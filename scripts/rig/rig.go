// Package rig runs maelraft as an operator does: as processes on loopback addresses, with clients
// that use HTTP. It needs no root. The checks of upgrades, replacements, deployments and operators'
// mistakes share it, and so do the measurements of served clusters.
//
// A Rig is a directory with processes and their logs. A Cluster is the nodes of `maelraft serve` in
// it, a Client sends them requests, and a Load does so until it is stopped.
package rig

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"time"
)

// Timeout limits every wait. Only a failure takes this long, so it can suit a busy machine.
const Timeout = time.Minute

// The pauses between attempts. The start of a program costs far more than a request.
const (
	pollInterval    = 10 * time.Millisecond
	commandInterval = 250 * time.Millisecond
)

// Rig is a working directory with the processes that run in it.
type Rig struct {
	Dir       string
	Client    *Client // without TLS
	processes []*Process
	proxies   []net.Listener
	leases    []io.Closer // of its ports
	network   string      // the first three bytes of its addresses
	hosts     int
}

// New returns a rig that works in dir. Its addresses are in a random part of 127.0.0.0/8, so that
// several rigs can run at once.
func New(dir string) *Rig {
	network := fmt.Sprintf("127.%d.%d.", 16+rand.N(200), rand.N(256))
	return &Rig{Dir: dir, Client: NewClient(nil), network: network}
}

// Host returns a new loopback host, or 127.0.0.1 on a system that has no other.
func (r *Rig) Host() string {
	r.hosts++
	if host := r.network + strconv.Itoa(r.hosts); canListen(host + ":0") {
		return host
	}
	return "127.0.0.1"
}

// Address returns a free address on a new host.
func (r *Rig) Address() string {
	host := r.Host()
	return net.JoinHostPort(host, r.Port())
}

// Command returns a command that runs in the rig's directory.
func (r *Rig) Command(argv ...string) *exec.Cmd {
	cmd := exec.Command(argv[0], argv[1:]...)
	cmd.Dir = r.Dir
	return cmd
}

// Run runs a command to its end, and returns its stdout and stderr. An error includes them.
func (r *Rig) Run(argv ...string) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), Timeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, argv[0], argv[1:]...)
	cmd.Dir = r.Dir
	out, err := cmd.CombinedOutput()
	if err != nil {
		err = fmt.Errorf("%s: %w\n%s", cmd, errors.Join(err, ctx.Err()), out)
	}
	return string(out), err
}

// Retry runs a command until it succeeds.
func (r *Rig) Retry(argv ...string) error {
	return repeat(commandInterval, func() error {
		_, err := r.Run(argv...)
		return err
	})
}

// Close kills the processes that still run, closes the proxies, and releases the ports.
func (r *Rig) Close() {
	for _, p := range r.processes {
		p.Kill()
	}
	for _, l := range r.proxies {
		_ = l.Close()
	}
	for _, lease := range r.leases {
		_ = lease.Close()
	}
}

// Logs returns the last lines of each log, to explain a failure.
func (r *Rig) Logs() string {
	const tail = 15
	var all strings.Builder
	paths, _ := filepath.Glob(filepath.Join(r.Dir, "*.log"))
	for _, path := range paths {
		text, _ := os.ReadFile(path)
		lines := strings.SplitAfter(string(text), "\n")
		lines = lines[max(0, len(lines)-tail):]
		fmt.Fprintf(&all, "--- %s\n%s", filepath.Base(path), strings.Join(lines, ""))
	}
	return all.String()
}

// Until calls try until it returns nil. After Timeout it returns the last error.
func Until(try func() error) error { return repeat(pollInterval, try) }

func repeat(pause time.Duration, try func() error) error {
	for deadline := time.Now().Add(Timeout); ; time.Sleep(pause) {
		err := try()
		if err == nil {
			return nil
		}
		if time.Now().After(deadline) {
			return fmt.Errorf("after %v: %w", Timeout, err)
		}
	}
}
