package driver_test

import (
	"context"
	"errors"
	"log/slog"
	"strconv"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/raft"
	"maelraft/raft/driver"
)

// The places where a driver runs user code in its own goroutines.
var (
	loopPoints = []string{
		"Apply", "Query", "Known", "Capture", "Decode", "Write", "Sync", "Send", "Refused", "log",
		"callback",
	}
	allPoints = append([]string{"snapshot writer", "Stage"}, loopPoints...)
)

// program is a user of a one-node driver that misbehaves once, at one point of its code.
type program struct {
	*driver.Driver[int, int]
	t       *testing.T
	point   string
	act     func(*program)
	reached atomic.Bool
	ended   atomic.Bool // Stop has returned
}

// at is called by every piece of user code.
func (p *program) at(point string) {
	if p.Driver == nil {
		return // New logs in its caller's goroutine
	}
	if point == p.point && p.reached.CompareAndSwap(false, true) {
		p.act(p)
	}
	if p.ended.Load() {
		p.t.Errorf("%s runs after Stop", point)
	}
}

// newProgram returns a program whose driver does not run yet.
func newProgram(t *testing.T, point string, act func(*program)) *program {
	t.Helper()
	p := &program{t: t, point: point, act: act}
	var err error
	p.Driver, err = driver.New(driver.Options[int, int]{
		Settings: raft.Settings{ID: "a", Members: []raft.NodeID{"a"}, SnapshotEntries: 3},
		Machine:  &hookedMachine{p: p},
		Storage:  &hookedStorage{p: p},
		Log:      slog.New(hookedHandler{p}),
		Send:     func([]raft.Message) { p.at("Send") },
		Refused:  func(raft.Message, error) { p.at("Refused") },
		Codec: driver.Codec[int]{
			Encode: func(n int) ([]byte, error) { p.at("Encode"); return []byte(strconv.Itoa(n)), nil },
			Decode: func(text []byte) (int, error) { p.at("Decode"); return strconv.Atoi(string(text)) },
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	return p
}

// startProgram runs a program until it has reached its point. It must be called in a bubble.
func startProgram(t *testing.T, point string, act func(*program)) *program {
	t.Helper()
	p := newProgram(t, point, act)
	go p.Run(context.Background())
	time.Sleep(time.Second)
	steps := []func(){
		func() { p.Receive(fromPeer(raft.PreVoteRequest{})) },
		func() { p.Receive(raft.Message{}) },
		func() { p.Query(0, time.Second, func(int, error) { p.at("callback") }) },
	}
	for range 10 {
		steps = append(steps, func() { p.Propose(0, time.Second, nil) })
	}
	for _, step := range steps {
		if !p.reached.Load() {
			step()
			time.Sleep(time.Second)
		}
	}
	if point != "" && !p.reached.Load() {
		t.Fatalf("%s was never called", point)
	}
	return p
}

// stop stops the driver. Any user code that runs afterward fails the test.
func (p *program) stop() {
	p.Stop()
	p.ended.Store(true)
	time.Sleep(time.Hour)
}

func fromPeer(body any) raft.Message {
	return raft.Message{From: "b", To: "a", Term: 1, Body: body}
}

type hookedMachine struct {
	counter
	p *program `json:"-"`
}

func (m *hookedMachine) Apply(i raft.Index, n int) int {
	m.p.at("Apply")
	return m.counter.Apply(i, n)
}

func (m *hookedMachine) Query(int) int         { m.p.at("Query"); return m.sum }
func (m *hookedMachine) Known(int) (int, bool) { m.p.at("Known"); return 0, false }

func (m *hookedMachine) Capture() func([]byte) []byte {
	m.p.at("Capture")
	state := m.Snapshot()
	return func(to []byte) []byte { m.p.at("snapshot writer"); return append(to, state...) }
}

type hookedStorage struct {
	driver.MemoryStorage
	p *program
}

func (s *hookedStorage) Write(u raft.Update) error {
	s.p.at("Write")
	return s.MemoryStorage.Write(u)
}

func (s *hookedStorage) Sync() error               { s.p.at("Sync"); return nil }
func (s *hookedStorage) Stage(raft.Snapshot) error { s.p.at("Stage"); return nil }

type hookedHandler struct{ p *program }

func (h hookedHandler) Enabled(context.Context, slog.Level) bool  { return true }
func (h hookedHandler) Handle(context.Context, slog.Record) error { h.p.at("log"); return nil }
func (h hookedHandler) WithAttrs([]slog.Attr) slog.Handler        { return h }
func (h hookedHandler) WithGroup(string) slog.Handler             { return h }

// ending is how and when a call ended.
type ending struct {
	call  string
	err   error
	after time.Duration
}

// callAll makes each of the six kinds of request once, and returns their endings.
func callAll(ctx context.Context, d *driver.Driver[int, int], limit time.Duration) func() []ending {
	began, ends := time.Now(), make(chan ending, 6)
	end := func(call string, err error) { ends <- ending{call, err, time.Since(began)} }
	lead := raft.Change{Kind: raft.Lead, Nodes: []raft.NodeID{"a"}}
	go func() { _, err := d.Apply(ctx, 1); end("Apply", err) }()
	go func() { _, err := d.Read(ctx, 0); end("Read", err) }()
	go func() { end("Change", d.Change(ctx, lead)) }()
	synctest.Wait() // a running node would refuse one of two simultaneous changes
	go d.Propose(1, limit, func(_ int, err error) { end("Propose", err) })
	go d.Query(0, limit, func(_ int, err error) { end("Query", err) })
	go d.Ask(lead, limit, func(err error) { end("Ask", err) })
	return func() (all []ending) {
		for range cap(ends) {
			all = append(all, <-ends)
		}
		return all
	}
}

// wantError checks that an error matches the wanted sentinels, and no other outcome or cause.
func wantError(t *testing.T, what string, err error, want ...error) {
	t.Helper()
	for _, sentinel := range append(want, raft.ErrUnknown, raft.ErrUnavailable, raft.ErrOverloaded,
		raft.ErrFull, driver.ErrStopped, driver.ErrStorage, driver.ErrPanic, driver.ErrEncoding,
		context.Canceled, context.DeadlineExceeded,
	) {
		if wanted := errors.Is(errors.Join(want...), sentinel); errors.Is(err, sentinel) != wanted {
			t.Errorf("%s: got %q; matching %q should be %t", what, err, sentinel, wanted)
		}
	}
}

// inBubbles runs a test once for each name, on virtual time.
func inBubbles(t *testing.T, names []string, test func(t *testing.T, name string)) {
	for _, name := range names {
		inBubble(t, name, func(t *testing.T) { test(t, name) })
	}
}

func inBubble(t *testing.T, name string, test func(t *testing.T)) {
	t.Run(name, func(t *testing.T) { synctest.Test(t, test) })
}
