package systemtest

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"maelraft/internal/base/cli"
	"maelraft/internal/testkit/testcluster/memdir"
	"maelraft/maelstrom"
	"maelraft/maelstrom/internal/operator"
	"maelraft/maelstrom/internal/server"
	"maelraft/maelstrom/service"
	"maelraft/maelstrom/transport"
	"maelraft/scripts/rig"
)

// site is a served cluster: nodes in this process, on leased ports and in real time.
type site struct {
	t         *testing.T
	dir, tls  string
	peers     []string
	addresses map[string]string
	stops     map[string]func()
	starts    starts

	run       serverFunc // RunBuiltinServer, unless a test sets another
	node      Options    // at first the command line's defaults, with quick elections and snapshots
	exitError string     // a part of the error with which nodes must end, or "" for none
}

type serverFunc func(ctx context.Context, t server.Options, out io.Writer, o Options) error

func serverOf[C, R any](s service.Service[C, R]) serverFunc {
	return func(ctx context.Context, t server.Options, out io.Writer, o Options) error {
		return maelstrom.RunServer(ctx, s, t, out, o)
	}
}

func newSite(t *testing.T, nodes ...string) *site {
	s := &site{
		t: t, dir: memdir.New(t), addresses: map[string]string{}, stops: map[string]func(){},
		run: maelstrom.RunBuiltinServer,
	}
	_, err := cli.NewParser("node", &s.node).Parse(nil)
	s.must(err)
	s.node.LogLevel, s.node.MinElectionTimeout, s.node.SnapshotEntries = slog.LevelError, 50, 4
	ports := rig.NewTest(t).Rig
	for _, name := range nodes {
		s.addresses[name] = "127.0.0.1:" + ports.Port()
		s.peers = append(s.peers, name+"="+s.addresses[name])
	}
	return s
}

func (s *site) path(name string) string { return filepath.Join(s.dir, name) }

// command runs a command line of maelraft in this process.
func (s *site) command(args ...string) error {
	var commands struct {
		Backup  operator.BackupCommand  `cmd:""`
		Restore operator.RestoreCommand `cmd:""`
		Serve   maelstrom.ServeCommand  `cmd:""`
	}
	command, err := cli.NewParser("maelraft", &commands).Parse(args)
	if err != nil {
		return err
	}
	return command.Run()
}

func (s *site) restore(file, id string, more ...string) error {
	return s.command(append(s.restoreArgs(file, id), more...)...)
}

func (s *site) restoreArgs(file, id string) []string {
	peers := strings.Join(s.peers, ",")
	return []string{"restore", file, "--id", id, "--peers", peers, "--data-dir", s.dir}
}

func (s *site) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

func (s *site) mustFail(err error, want string) {
	s.t.Helper()
	if err == nil || !strings.Contains(err.Error(), want) {
		s.t.Fatalf("got %v, want %q", err, want)
	}
}

func (s *site) options(id string) server.Options {
	return server.Options{
		ID: id, Peers: s.peers, DataDir: s.dir, TLS: s.tls, ClusterName: defaultClusterName,
		ClientTimeout: 20_000,
	}
}

func (s *site) start(nodes ...string) {
	for _, id := range nodes {
		s.serve(s.options(id))
	}
}

func (s *site) serve(o server.Options) {
	ctx, cancel := context.WithCancel(s.t.Context())
	var running sync.WaitGroup
	run, node := s.run, s.starts.seeded(s.t, s.node) // the test may change them for the next node
	running.Go(func() {
		err := run(ctx, o, io.Discard, node)
		if (err != nil) != (s.exitError != "") || !strings.Contains(fmt.Sprint(err), s.exitError) {
			s.t.Errorf("%s has ended with %v, want %q", o.ID, err, s.exitError)
		}
	})
	s.stops[o.ID] = func() {
		cancel()
		running.Wait()
	}
	s.t.Cleanup(s.stops[o.ID])
}

// join starts a node that joins through n1, and returns its options once it is the second voter.
func (s *site) join(id string) server.Options {
	o := s.options(id)
	o.Peers, o.Listen, o.Join = nil, s.addresses[id], []string{s.addresses["n1"]}
	s.serve(o)
	for _, member := range []string{id, "n1"} {
		s.await(member, func(status transport.Status) bool {
			return strings.Contains(string(status.Own), `"voters":["n1",`+quote(id)+`]`)
		})
	}
	return o
}

// serveUntilFailure runs a node that must end by itself, and returns its error.
func (s *site) serveUntilFailure(id string) error {
	ctx, cancel := context.WithTimeout(s.t.Context(), 20*time.Second)
	defer cancel()
	return s.run(ctx, s.options(id), io.Discard, s.starts.seeded(s.t, s.node))
}

func (s *site) stop(nodes ...string) {
	for _, id := range nodes {
		s.stops[id]()
	}
}

// await returns a node once its status meets a condition.
func (s *site) await(id string, ok func(transport.Status) bool) *transport.Remote {
	s.t.Helper()
	for deadline := time.Now().Add(20 * time.Second); ; time.Sleep(5 * time.Millisecond) {
		remotes, err := transport.FindRemotes(s.t.Context(), []string{s.addresses[id]}, s.tls)
		_ = remotes[0].Close()
		if err == nil && ok(remotes[0].Status) {
			return remotes[0]
		}
		if time.Now().After(deadline) {
			s.t.Fatalf("%s has the status %+v, %v", id, remotes[0].Status, err)
		}
	}
}

// awaitRefusal waits until the link between two nodes is refused for a reason.
func (s *site) awaitRefusal(from, to, reason string) {
	s.t.Helper()
	s.await(from, func(status transport.Status) bool {
		return strings.Contains(status.Links[to].Error, reason)
	})
}

func isUp(status transport.Status) bool { return status.Up }

// want sends a request to a node, and checks a part of the reply.
func (s *site) want(id, request, want string) {
	s.t.Helper()
	node := s.await(id, isUp)
	defer node.Close()
	if got := string(node.Ask(s.t.Context(), []byte(request))); !strings.Contains(got, want) {
		s.t.Fatalf("%s at %s: got %s, want %s", request, id, got, want)
	}
}

// cancelOnWrite ends a server as soon as it prints its address.
type cancelOnWrite context.CancelFunc

func (cancel cancelOnWrite) Write(p []byte) (int, error) {
	cancel()
	return len(p), nil
}

// tryStart serves a node until it takes requests, or has refused to start.
func (s *site) tryStart(o server.Options) error {
	node := s.starts.seeded(s.t, s.node)
	node.MinElectionTimeout, node.ElectionTimeout, node.SnapshotEntries = 0, 10, 0
	ctx, cancel := context.WithTimeout(s.t.Context(), longWait)
	defer cancel()
	return s.run(ctx, o, cancelOnWrite(cancel), node)
}

// idleProgram writes a program for --bin that only answers init.
func (s *site) idleProgram() string {
	path := filepath.Join(s.t.TempDir(), "program")
	s.must(os.WriteFile(path, []byte(`#!/bin/sh
read -r init
echo "$init" | sed 's/.*"src":\("[^"]*"\).*"msg_id":\([0-9]*\).*/{"src":"n1","dest":\1,'\
'"body":{"type":"init_ok","in_reply_to":\2}}/'
cat >/dev/null
`), 0o700))
	return path
}
