package server

import (
	"bytes"
	"cmp"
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
	"time"

	"maelraft/internal/base/datadir"
	"maelraft/internal/base/durable"
	"maelraft/internal/base/sockets"
	"maelraft/maelstrom/internal/backend"
	"maelraft/maelstrom/internal/server/mesh"
)

// childVariable is set in the environment of the nodes of a local cluster. A program that ignores
// their command line, and always asks for a local cluster, would otherwise start itself forever.
const childVariable = "MAELRAFT_LOCAL_NODE"

// childStopTimeout is how long a node of a local cluster may take to stop, before it is killed.
// The node first gets the time to name a call that hangs.
const childStopTimeout = backend.StopTimeout + 2*time.Second

// errClusterStops is the cause with which the context of a node of a local cluster ends.
var errClusterStops = errors.New("the local cluster stops")

var errIgnoredArguments = errors.New("this program was started as one node of a local cluster, " +
	"and asks for another cluster: it must take the options of serve from its command line")

// serveLocal runs a whole cluster on this machine. Each node has its own process, and by default on
// Linux its own address, so kill and firewall rules affect it as they would a machine.
func (o Options) serveLocal(ctx context.Context, out io.Writer) error {
	if os.Getenv(childVariable) != "" {
		return errIgnoredArguments
	}
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	var nodes sync.WaitGroup
	defer nodes.Wait()
	peers := o.localPeers()
	failures := make([]error, len(peers)) // the last one of each node
	for i, peer := range peers {
		o := o
		o.ID, _, _ = strings.Cut(peer, "=")
		up := make(chan struct{})
		if err := o.checkChild(); err != nil {
			fmt.Fprintln(out, err)
			continue
		}
		nodes.Go(func() {
			lines := &firstLine{Writer: out, up: up}
			if err := o.keepRunning(ctx, strings.Join(peers, ","), lines, &failures[i]); err != nil {
				fail(err)
			}
		})
		select { // so that the addresses are printed in order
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
	return errors.Join(failures...)
}

// announceNewCluster says that no node of a local cluster has data. The nodes log that too, but
// into files in the very directory that the user may not expect.
func (o Options) announceNewCluster(own Own) {
	if len(own.Founders) > 0 {
		return
	}
	for n := o.Local; n > 0; n-- {
		o.ID = fmt.Sprintf("n%d", n)
		if identity, err := mesh.ReadIdentity(o.OwnDir()); err != nil || identity.ID != "" {
			return
		}
	}
	fmt.Fprintf(os.Stderr, "Starting a new cluster in %s\n", datadir.Absolute(o.parentDir()))
}

// localPeers returns the list for --peers. Linux has a whole network of loopback addresses, and
// most other systems have only one.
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
		if o.Host != "" || !manyAddresses {
			host, port = cmp.Or(o.Host, "127.0.0.1"), o.Port+i-1
		}
		peers = append(peers, fmt.Sprintf("n%d=%s", i, net.JoinHostPort(host, strconv.Itoa(port))))
	}
	return peers
}

// keepRunning runs the process of a node, and restarts it when it exits, if the options allow that.
// A node that has never taken requests is not restarted, since it would fail again. It sets failure
// whenever the process exits with an error.
func (o Options) keepRunning(
	ctx context.Context, peers string, out *firstLine, failure *error,
) error {
	if err := durable.MakeDir(o.parentDir()); err != nil {
		return err
	}
	log := &logFile{path: filepath.Join(o.parentDir(), o.ID+".log")}
	for {
		err := o.runChild(ctx, peers, out, log)
		var why string
		if isErrorExit(err) {
			why = "\n  " + log.lastLine()
			*failure = fmt.Errorf("%s has failed (%w); see %s%s", o.ID, err, log.path, why)
		}
		switch {
		case ctx.Err() != nil:
			return nil
		case !out.seen:
			return fmt.Errorf("%s has ended (%w). The end of %s:\n%s",
				o.ID, err, log.path, bytes.TrimSpace(log.tail))
		case o.exitPolicy() == endMember:
			fmt.Fprintf(out, "%s has ended (%v), and stays down%s\n", o.ID, err, why)
			return nil
		}
		if err := o.checkChild(); err != nil {
			fmt.Fprintln(out, err)
			return nil
		}
		if cause := o.checkRestart(); cause != nil {
			fmt.Fprintf(out, "%s has ended (%v), and stays down: %v%s\n", o.ID, err, cause, why)
			return nil
		}
		fmt.Fprintf(out, "%s has ended (%v), and is restarted%s\n", o.ID, err, why)
		sockets.Sleep(ctx, restartDelay)
	}
}

// isErrorExit reports whether the result of a Program is an exit code other than 0. A signal is no
// failure of the node: users kill the nodes of a local cluster to see what happens.
func isErrorExit(err error) bool {
	var exit *exitError
	return errors.As(err, &exit) && exit.code > 0
}

// checkChild returns an error if this node of a local cluster must stay down.
func (o Options) checkChild() error {
	if peer := o.lostDataWitness(); peer != "" {
		return mesh.LostDataError(o.ID, peer, backend.ReplaceAdvice)
	}
	if o.Bin != "" {
		return nil // only its services stay down
	}
	return mesh.CheckConflict(o.OwnDir(), nil)
}

// lostDataWitness returns a peer that remembers this node although the node has no data, or "".
func (o Options) lostDataWitness() string {
	own, err := mesh.ReadIdentity(o.NodeDir())
	if o.Bin != "" || err != nil || own.ID != "" { // a program may keep nothing
		return ""
	}
	for n := range o.Local {
		peer := Options{DataDir: o.DataDir, ID: fmt.Sprintf("n%d", n+1)}
		if i, err := mesh.ReadIdentity(peer.NodeDir()); err == nil && i.PeerID(o.ID) != "" {
			return peer.ID
		}
	}
	return ""
}

// runChild runs this program as one node. When the context ends, it closes the node's stdin, and
// gives the node time to close its log and to exit with its verdict on that.
func (o Options) runChild(ctx context.Context, peers string, out *firstLine, log io.Writer) error {
	self, err := os.Executable()
	if err != nil {
		return err
	}
	stdin, keepOpen := io.Pipe()
	defer keepOpen.Close()
	alive, kill := context.WithCancel(context.WithoutCancel(ctx))
	defer kill()
	defer context.AfterFunc(ctx, func() {
		_ = keepOpen.Close()
		sockets.Sleep(alive, childStopTimeout)
		kill()
	})()
	child := programWithEnv(self, o.childArgs(peers), []string{childVariable + "=1"})
	err = child(alive, stdin, out, log)
	if alive.Err() != nil {
		fmt.Fprintf(out.Writer, "%s has not stopped within %v, and has been killed: "+
			"only its log says whether it had failed\n", o.ID, childStopTimeout)
	}
	return err
}

// runAsChild returns a context that ends with stdin, which means that the parent stops or has
// exited. In case no parent is left to kill this process, it exits some time after that.
func runAsChild(ctx context.Context) context.Context {
	_ = os.Unsetenv(childVariable) // a program of --bin may start a cluster of its own
	ctx, stop := context.WithCancelCause(ctx)
	go func() {
		_, _ = io.Copy(io.Discard, os.Stdin)
		stop(errClusterStops)
		time.Sleep(2 * childStopTimeout)
		os.Exit(1)
	}()
	return ctx
}

// parentOutput returns stdout for a node of a local cluster, and otherwise nil. Its parent shows
// that, whereas its log goes to a file.
func (o Options) parentOutput(stdout io.Writer) io.Writer {
	if !o.Child {
		return nil
	}
	return stdout
}

// childArgs returns the command line of one node of a local cluster.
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
	if o.Restart != nil {
		args = append(args, "--restart="+strconv.FormatBool(*o.Restart))
	}
	if o.ExitOnFailure {
		args = append(args, "--exit-on-failure")
	}
	if o.TLS != "" {
		args = append(args, "--tls", o.TLS)
	}
	if o.Insecure {
		args = append(args, "--insecure")
	}
	if o.Faults {
		args = append(args, "--faults")
	}
	args = append(args, o.childMetricsArgs(peers)...)
	return append(append(args, "--"), o.NodeArgs...)
}

// firstLine closes up at the first write.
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
