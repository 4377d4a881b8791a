package maelstrom_test

import (
	"context"
	"io"
	"log/slog"
	"net"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"maelraft/maelstrom"
	"maelraft/maelstrom/service"
	"maelraft/maelstrom/transport"
)

// ticketMachine issues consecutive numbers.
type ticketMachine struct{ last int }

type ticket struct {
	Number int `json:"number"`
}

func (m *ticketMachine) Apply(struct{}) ticket {
	m.last++
	return ticket{m.last}
}

func (m *ticketMachine) Query(struct{}) ticket { return ticket{m.last} }
func (m *ticketMachine) Snapshot() []byte      { return []byte(strconv.Itoa(m.last)) }

func (m *ticketMachine) Restore(snapshot []byte) (err error) {
	m.last, err = strconv.Atoi(string(snapshot))
	return err
}

func ticketService(name string) service.Service[struct{}, ticket] {
	return service.Service[struct{}, ticket]{
		Name: name, Ops: map[string]service.Kind{"take": service.Write},
		New: func() service.Machine[struct{}, ticket] { return &ticketMachine{} },
	}
}

// serverOptions returns the options of n1, in a cluster of nodes on free ports.
func serverOptions(t *testing.T, nodes ...string) transport.Options {
	o := transport.Options{ID: "n1", ClusterName: "test", DataDir: t.TempDir(), ClientTimeout: 20_000}
	for _, name := range nodes {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		defer l.Close()
		o.Peers = append(o.Peers, name+"="+l.Addr().String())
	}
	return o
}

// startServer runs a node until stop is called, or the test ends.
func startServer(t *testing.T, name string, o transport.Options) (stop func()) {
	return startService(t, ticketService(name), o)
}

func startService(t *testing.T, s service.Service[struct{}, ticket], o transport.Options) func() {
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() {
		quiet := maelstrom.Options{LogLevel: slog.LevelError, ElectionTimeout: 50}
		if err := maelstrom.RunServer(ctx, s, o, io.Discard, quiet); err != nil {
			t.Error(err)
		}
	})
	stop := func() {
		cancel()
		running.Wait()
	}
	t.Cleanup(stop)
	return stop
}

// awaitStatus returns the first node of a cluster once its status meets a condition.
func awaitStatus(
	t *testing.T, o transport.Options, ok func(transport.Status) bool,
) *transport.Remote {
	t.Helper()
	for deadline := time.Now().Add(20 * time.Second); ; time.Sleep(5 * time.Millisecond) {
		remotes, err := transport.FindRemotes(t.Context(), o.Peers[:1], "")
		_ = remotes[0].Close()
		if err == nil && ok(remotes[0].Status) {
			return remotes[0]
		}
		if time.Now().After(deadline) {
			t.Fatalf("status %+v, %v", remotes[0].Status, err)
		}
	}
}

func TestRunServerKeepsDataAcrossRestarts(t *testing.T) {
	t.Parallel()
	o := serverOptions(t, "n1")
	for _, want := range []string{`{"type":"take_ok","number":1}`, `{"type":"take_ok","number":2}`} {
		stop := startServer(t, "tickets", o)
		node := awaitStatus(t, o, func(s transport.Status) bool { return s.Up })
		if got := string(node.Ask(t.Context(), []byte(`{"type":"take"}`))); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
		_ = node.Close()
		stop()
	}
}

func TestRunServerRefusesPeersOfAnotherService(t *testing.T) {
	t.Parallel()
	o := serverOptions(t, "n1", "n2")
	startServer(t, "tickets", o)
	o.ID = "n2"
	startServer(t, "raffle", o)
	awaitStatus(t, o, func(s transport.Status) bool {
		const want = `this is cluster "test of service raffle", not "test of service tickets"`
		return strings.Contains(s.Links["n2"].Error, want)
	})
}

func TestRunServerRejectsInitialVoters(t *testing.T) {
	t.Parallel()
	o := maelstrom.Options{InitialVoters: 1}
	err := maelstrom.RunBuiltinServer(t.Context(), serverOptions(t, "n1", "n2"), io.Discard, o)
	if err == nil || !strings.Contains(err.Error(), "--initial-voters") {
		t.Errorf("got %v", err)
	}
}

// A user's service can be joined.
func TestRunServerJoins(t *testing.T) {
	t.Parallel()
	s := ticketService("tickets")
	first := serverOptions(t, "n1", "n2")
	second := first
	_, listen, _ := strings.Cut(first.Peers[1], "=")
	_, member, _ := strings.Cut(first.Peers[0], "=")
	first.Peers = first.Peers[:1]
	second.ID, second.Peers, second.Listen, second.Join = "n2", nil, listen, []string{member}
	startService(t, s, first)
	startService(t, s, second)
	node := awaitStatus(t, first, func(s transport.Status) bool {
		return strings.Contains(string(s.Own), `"voters":["n1","n2"]`)
	})
	defer node.Close()
	const want = `{"type":"take_ok","number":1}`
	if got := string(node.Ask(t.Context(), []byte(`{"type":"take"}`))); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
