package transport

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
)

// serveLocal runs a whole cluster on this machine. Each node has a process and an address of its
// own, so that kill and firewall rules do to it what they do to machines.
func (o Options) serveLocal(ctx context.Context, out io.Writer) error {
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	var nodes sync.WaitGroup
	defer nodes.Wait()
	peers := o.localPeers()
	for _, peer := range peers {
		o := o
		o.ID, _, _ = strings.Cut(peer, "=")
		up := make(chan struct{})
		if peer := o.mistakenBy(); peer != "" {
			fmt.Fprintln(out, lostData(o.ID, peer))
			continue
		}
		nodes.Go(func() {
			err := o.keepRunning(ctx, strings.Join(peers, ","), &firstLine{Writer: out, up: up})
			if err != nil {
				fail(err)
			}
		})
		select { // so that they are told in their order
		case <-up:
		case <-ctx.Done():
		}
	}
	go func() {
		nodes.Wait()
		fail(errors.New("all nodes have ended"))
	}()
	<-ctx.Done()
	nodes.Wait()
	if err := context.Cause(ctx); !errors.Is(err, context.Canceled) {
		return err
	}
	return nil
}

// localPeers returns the list of nodes. Linux has a whole network of loopback addresses, other
// systems only one of them, as a rule.
func (o Options) localPeers() []string {
	l, err := net.Listen("tcp", "127.0.0.11:0")
	if err == nil {
		_ = l.Close()
	}
	return o.peersOn(err == nil)
}

func (o Options) peersOn(manyAddresses bool) (peers []string) {
	for i := 1; i <= o.Local; i++ {
		host, port := fmt.Sprintf("127.0.0.%d", 10+i), o.Port
		if !manyAddresses {
			host, port = "127.0.0.1", o.Port+i-1
		}
		peers = append(peers, fmt.Sprintf("n%d=%s", i, net.JoinHostPort(host, strconv.Itoa(port))))
	}
	return peers
}

// keepRunning runs the process of a node, and runs it again when it has ended. One that does not
// get as far as taking requests will not do better the next time.
func (o Options) keepRunning(ctx context.Context, peers string, out *firstLine) error {
	if err := makeDir(o.parentDir()); err != nil {
		return err
	}
	log := &logFile{path: filepath.Join(o.parentDir(), o.ID+".log")}
	for {
		err := o.runChild(ctx, peers, out, log)
		switch {
		case ctx.Err() != nil:
			return nil
		case !out.seen:
			return fmt.Errorf("%s has ended (%w). Its last words, from %s:\n%s",
				o.ID, err, log.path, bytes.TrimSpace(log.last))
		case !o.Restart:
			fmt.Fprintf(out, "%s has ended (%v), and stays down\n", o.ID, err)
			return nil
		}
		if peer := o.mistakenBy(); peer != "" {
			fmt.Fprintln(out, lostData(o.ID, peer))
			return nil
		}
		fmt.Fprintf(out, "%s has ended (%v), and is started again\n", o.ID, err)
		sleep(ctx, restartPause)
	}
}

// mistakenBy returns a node of this cluster that knows another one of our name, if ours has no
// data.
func (o Options) mistakenBy() string {
	own, err := readIdentity(o.NodeDir())
	if o.Bin != "" || err != nil || own.ID != "" { // a program may keep nothing
		return ""
	}
	for n := range o.Local {
		peer := Options{DataDir: o.DataDir, ID: fmt.Sprintf("n%d", n+1)}
		if i, err := readIdentity(peer.NodeDir()); err == nil && i.known(o.ID) != "" {
			return peer.ID
		}
	}
	return ""
}

// runChild runs the process of a node. It ends with its stdin, and so with us.
func (o Options) runChild(ctx context.Context, peers string, out, log io.Writer) error {
	self, err := os.Executable()
	if err != nil {
		return err
	}
	stdin := newQueue()
	defer stdin.Close()
	return Program(self, o.childArgs(peers))(ctx, stdin, out, log)
}

// childArgs are the options for one node of a local cluster.
func (o Options) childArgs(peers string) []string {
	args := []string{
		"serve", "--child", "--id", o.ID, "--peers", peers,
		"--cluster-name", o.ClusterName, "--data-dir", o.DataDir,
		"--client-timeout", strconv.Itoa(o.ClientTimeout),
	}
	if o.Bin != "" {
		args = append(args, "--bin", o.Bin)
	}
	if o.DataFlag != "" {
		args = append(args, "--data-flag="+o.DataFlag)
	}
	if !o.Restart {
		args = append(args, "--no-restart")
	}
	if o.TLS != "" {
		args = append(args, "--tls", o.TLS)
	}
	if o.Faults {
		args = append(args, "--faults")
	}
	return append(append(args, "--"), o.NodeArgs...)
}

// firstLine tells when something has been written.
type firstLine struct {
	io.Writer
	up   chan struct{}
	seen bool
}

func (f *firstLine) Write(p []byte) (int, error) {
	n, err := f.Writer.Write(p)
	if !f.seen {
		f.seen = true
		close(f.up)
	}
	return n, err
}

// logFile is a log that does not fill the disk: when it is full, it takes the place of the one
// before.
type logFile struct {
	path string
	file *os.File
	size int
	last []byte // the end of what was written by this process: it says why a node has ended
}

const maxLog, maxLast = 16 << 20, 1000

func (l *logFile) Write(p []byte) (int, error) {
	l.last = append(l.last, p[max(0, len(p)-maxLast):]...)
	l.last = l.last[max(0, len(l.last)-maxLast):]
	if l.file == nil {
		l.open()
	}
	if l.size+len(p) > maxLog {
		_ = l.file.Close()
		_ = os.Rename(l.path, l.path+".old")
		l.open()
	}
	l.size += len(p)
	_, _ = l.file.Write(p)
	return len(p), nil
}

// open goes on with the file that is there. Without one the log is lost: a node needs none.
func (l *logFile) open() {
	l.file, _ = os.OpenFile(l.path, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	l.size = 0
	if info, err := l.file.Stat(); err == nil {
		l.size = int(info.Size())
	}
}
