package driver_test

// These tests check the contract in doc.go. They run on virtual time, so the times are exact, and a
// call that never returns is reported as a deadlock.

import (
	"context"
	"errors"
	"log/slog"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/raft"
	"maelraft/raft/core"
	"maelraft/raft/driver"
)

const grace = 50 * time.Millisecond

var quiet = slog.New(slog.DiscardHandler)

// hang starts a program that hangs at a point until release is called.
func hang(t *testing.T, point string) (p *program, release func()) {
	gate := make(chan struct{})
	return startProgram(t, point, func(*program) { <-gate }), func() { close(gate) }
}

func TestCallsReturnWhileUserCodeHangs(t *testing.T) {
	inBubbles(t, loopPoints, func(t *testing.T, point string) {
		p, release := hang(t, point)
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		for _, e := range callAll(ctx, p.Driver, time.Second-grace)() {
			wantError(t, e.call, e.err, raft.ErrUnknown, context.DeadlineExceeded)
			if e.after != time.Second {
				t.Errorf("%s ended after %v", e.call, e.after)
			}
		}
		ctx, cancel = context.WithCancel(t.Context())
		time.AfterFunc(time.Second, cancel)
		_, err := p.Apply(ctx, 1)
		wantError(t, "canceled Apply", err, raft.ErrUnknown, context.Canceled)

		release()
		if sum, err := inTime(t, p.Read, 0); sum != 0 || err != nil {
			t.Errorf("commands that expired in the inbox were executed: sum %d, %v", sum, err)
		}
		p.stop()
	})
}

func TestCallsReturnWhileInboxIsFull(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, release := hang(t, "Sync")
		var senders sync.WaitGroup
		senders.Go(func() {
			for range 10_000 {
				p.Hears("b")
			}
		})
		synctest.Wait()
		senders.Go(func() { p.Receive(fromPeer(raft.PreVoteRequest{})) })
		senders.Go(func() { p.Lost("b") })

		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		for _, e := range callAll(ctx, p.Driver, time.Second)() {
			if !errors.Is(e.err, context.DeadlineExceeded) || e.after != time.Second {
				t.Errorf("%s ended after %v with %v", e.call, e.after, e.err)
			}
		}
		ctx, cancel = context.WithCancel(t.Context())
		time.AfterFunc(time.Second, cancel)
		_, err := p.Apply(ctx, 1)
		wantError(t, "canceled Apply", err, raft.ErrUnavailable, context.Canceled)

		ends := callAll(t.Context(), p.Driver, time.Hour)
		synctest.Wait()
		go p.Stop()
		for _, e := range ends() {
			wantError(t, e.call, e.err, raft.ErrUnavailable, driver.ErrStopped)
		}
		senders.Wait()
		release()
		p.stop()
	})
}

func TestAllCallersResumeAfterAFullInbox(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newProgram(t, "", nil)
		var returned atomic.Int32
		for range 2 {
			go func() {
				for range 5000 {
					p.Hears("b")
				}
				returned.Add(1)
			}()
		}
		synctest.Wait()
		go p.Run(t.Context())
		if synctest.Wait(); returned.Load() != 2 {
			t.Errorf("%d of 2 callers have returned", returned.Load())
		}
		p.stop()
	})
}

func TestHangingEncodeDelaysOnlyItsCaller(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		gate := make(chan struct{})
		p := newProgram(t, "Encode", func(*program) { <-gate })
		go p.Run(t.Context())
		ctx, cancel := context.WithCancel(t.Context())
		ended := make(chan error)
		go func() { _, err := p.Apply(ctx, 100); ended <- err }()
		synctest.Wait()
		if sum, err := inTime(t, p.Apply, 1); sum != 1 || err != nil {
			t.Errorf("another Apply: %d, %v", sum, err)
		}
		cancel()
		close(gate)
		wantError(t, "the delayed Apply", <-ended, raft.ErrUnavailable, context.Canceled)
		p.stop()
	})
}

func TestStopWhileUserCodeHangs(t *testing.T) {
	inBubbles(t, allPoints, func(t *testing.T, point string) {
		p, release := hang(t, point)
		ends := callAll(t.Context(), p.Driver, time.Hour)
		synctest.Wait()
		var returned atomic.Bool
		go func() { p.Stop(); returned.Store(true); p.ended.Store(true) }()
		for _, e := range ends() {
			if slices.Contains(loopPoints, point) {
				wantError(t, e.call, e.err, raft.ErrUnknown, driver.ErrStopped)
			}
			if e.after > grace {
				t.Errorf("%s ended %v after Stop", e.call, e.after)
			}
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		wantError(t, "Shutdown", p.Shutdown(ctx), context.DeadlineExceeded)
		if returned.Load() {
			t.Error("Stop returned while user code was running")
		}
		release()
		synctest.Wait()
		if err := p.Shutdown(ctx); err != nil || !returned.Load() {
			t.Errorf("after the release: Shutdown %v, Stop returned: %t", err, returned.Load())
		}
		p.stop()
	})
}

// A callback that hangs during the stop delays Stop, but no other request.
func TestStopWhileCallbackHangs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, gate := newProgram(t, "", nil), make(chan struct{})
		p.Propose(1, time.Hour, func(int, error) { <-gate; p.at("callback") })
		ends := callAll(t.Context(), p.Driver, time.Hour)
		synctest.Wait()
		go p.stop()
		for _, e := range ends() {
			if !errors.Is(e.err, driver.ErrStopped) || e.after > grace {
				t.Errorf("%s ended after %v with %v", e.call, e.after, e.err)
			}
		}
		close(gate)
		time.Sleep(2 * time.Hour)
	})
}

func TestCallsAfterStop(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := startProgram(t, "", nil)
		p.stop()
		for _, e := range callAll(t.Context(), p.Driver, time.Hour)() {
			wantError(t, e.call, e.err, raft.ErrUnavailable, driver.ErrStopped)
		}
		called := false
		p.Propose(1, time.Hour, func(int, error) { called = true })
		if !called {
			t.Error("Propose returned before its callback was called")
		}
		for range 10_000 { // more than the inbox holds
			p.Receive(raft.Message{})
		}
		p.Lost("b")
		p.Hears("b")
		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		for range 100 { // a select would choose at random
			wantError(t, "Shutdown", p.Shutdown(ctx))
		}
		if !p.Status().Failed {
			t.Error("Status says that the node still takes part")
		}
		time.Sleep(time.Hour)
	})
}

// slowContext gives other goroutines a second to run whenever a caller waits for it.
type slowContext struct{ context.Context }

func (c slowContext) Done() <-chan struct{} { time.Sleep(time.Second); return c.Context.Done() }

func TestStopInEveryState(t *testing.T) {
	inBubble(t, "by a context that is done before Run", func(t *testing.T) {
		p := newProgram(t, "Write", func(*program) { t.Error("the node wrote to its storage") })
		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		p.Run(slowContext{ctx})
		wantError(t, "Err", p.Err(), driver.ErrStopped)
	})
	inBubble(t, "without Run", func(t *testing.T) {
		p := newProgram(t, "Write", func(*program) { t.Error("the node wrote to its storage") })
		ends := callAll(t.Context(), p.Driver, time.Hour)
		synctest.Wait()
		p.stop()
		for _, e := range ends() {
			wantError(t, e.call, e.err, raft.ErrUnavailable, driver.ErrStopped)
		}
		p.Run(t.Context()) // returns at once
	})
	inBubble(t, "Run twice, Stop twice", func(t *testing.T) {
		p := newProgram(t, "", nil)
		var calls sync.WaitGroup
		calls.Go(func() { p.Run(t.Context()) })
		calls.Go(func() { p.Run(t.Context()) })
		if sum, err := inTime(t, p.Apply, 1); sum != 1 || err != nil {
			t.Errorf("Apply: %d, %v", sum, err)
		}
		calls.Go(p.Stop)
		calls.Go(p.Stop)
		calls.Wait()
		p.stop()
	})
	inBubble(t, "by Run's context", func(t *testing.T) {
		p := newProgram(t, "", nil)
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		p.Run(ctx)
		p.ended.Store(true)
		_, err := p.Apply(t.Context(), 1)
		wantError(t, "Apply", err, raft.ErrUnavailable, driver.ErrStopped)
		p.stop()
	})
	inBubble(t, "with a full storage", func(t *testing.T) {
		storage := &disk{}
		storage.full.Store(true)
		var log strings.Builder
		d := start(t, options{Storage: storage, Log: slog.New(slog.NewTextHandler(&log, nil))})
		time.Sleep(time.Second)
		d.Stop()
		if text := log.String(); !strings.Contains(text, "FULL") || strings.Contains(text, "FAILED") {
			t.Errorf("logged:\n%s", text)
		}
	})
	inBubble(t, "by runtime.Goexit, as in t.Fatal", func(t *testing.T) {
		p := newProgram(t, "Apply", func(*program) { runtime.Goexit() })
		go p.Run(t.Context())
		_, err := p.Apply(t.Context(), 1)
		wantError(t, "Apply", err, raft.ErrUnknown, driver.ErrStopped)
		p.stop()
	})
}

func TestStopFromUserCode(t *testing.T) {
	inBubbles(t, append([]string{"Encode"}, allPoints...), func(t *testing.T, point string) {
		p := startProgram(t, point, (*program).Stop)
		_, err := p.Apply(t.Context(), 1)
		wantError(t, "Apply", err, raft.ErrUnavailable, driver.ErrStopped)
		p.stop()
	})
	inBubble(t, "callback whose own commands were refused", func(t *testing.T) {
		settings := alone
		settings.MaxRequestBytes = smallQueue.MaxRequestBytes
		d := start(t, options{Settings: settings, Codec: noFives})
		d.Propose(1, time.Minute, func(int, error) {
			for range 100 {
				d.Propose(1, time.Minute, nil)
			}
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			wantError(t, "Shutdown", d.Shutdown(ctx))
		})
		time.Sleep(time.Minute)
	})
	inBubble(t, "callback of an expired request", func(t *testing.T) {
		p := newProgram(t, "", nil)
		p.Propose(1, time.Second, func(int, error) { p.Stop() })
		time.Sleep(time.Minute)
		p.stop()
	})
}

func TestUserCodeMayCallTheDriver(t *testing.T) {
	inBubbles(t, append([]string{"Encode"}, allPoints...), func(t *testing.T, point string) {
		ended := make(chan error, 1)
		p := startProgram(t, point, func(p *program) {
			p.Status()
			p.Full()
			p.Propose(1, time.Minute, func(_ int, err error) { ended <- err })
		})
		if err := <-ended; err != nil {
			t.Error(err)
		}
		p.stop()
	})
}

// recorder is a state machine that remembers its commands, and the queries of Known.
type recorder struct{ Applied, Asked []string }

func (r *recorder) Apply(_ raft.Index, command []byte) string {
	r.Applied = append(r.Applied, string(command))
	return ""
}

func (r *recorder) Known(command []byte) (string, bool) {
	r.Asked = append(r.Asked, string(command))
	return "", false
}

func (r *recorder) Query(query []byte) string { return string(query) }

func TestRequestIsReadOnlyDuringTheCall(t *testing.T) {
	identity := func(b []byte) ([]byte, error) { return b, nil }
	for name, codec := range map[string]driver.Codec[[]byte]{
		"JSON": {}, "identity": {Encode: identity, Decode: identity},
	} {
		inBubble(t, name, func(t *testing.T) {
			machine := &recorder{}
			d, err := driver.New(driver.Options[[]byte, string]{
				Settings: alone, Machine: machine, Codec: codec, Log: quiet,
			})
			if err != nil {
				t.Fatal(err)
			}
			var answer string
			changed := errors.New("no reply")
			buffer, nodes := []byte("old"), []raft.NodeID{"a"}
			d.Propose(buffer, time.Minute, nil)
			d.Query(buffer, time.Minute, func(result string, _ error) { answer = result })
			d.Ask(raft.Change{Kind: raft.Lead, Nodes: nodes}, time.Minute, func(err error) { changed = err })
			copy(buffer, "new")
			nodes[0] = "z"

			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			d.Run(ctx)
			seen := append(append(machine.Asked, machine.Applied...), answer)
			if !slices.Equal(seen, []string{"old", "old", "old"}) || changed != nil {
				t.Errorf("Known, Apply and Query saw %q; the change ended with %v", seen, changed)
			}
		})
	}
}

func TestPanicInUserCode(t *testing.T) {
	harmless := []string{
		"Encode", "Decode", "Query", "Capture", "snapshot writer", "callback", "log",
	}
	inBubbles(t, append([]string{"Encode"}, allPoints...), func(t *testing.T, point string) {
		p := startProgram(t, point, func(*program) { panic("a bug") })
		_, err := inTime(t, p.Apply, 1)
		if slices.Contains(harmless, point) {
			wantError(t, "a later Apply", err)
		} else {
			wantError(t, "a later Apply", err, raft.ErrUnknown, driver.ErrPanic)
		}
		if p.Status().Failed != (err != nil) {
			t.Errorf("Apply returned %v, but Status is %+v", err, p.Status())
		}
		p.stop()
	})
}

// The request that causes a panic ends at once, although it has no deadline.
func TestPanicEndsItsRequest(t *testing.T) {
	points := []string{"Encode", "Known", "Decode", "Apply", "Query"}
	inBubbles(t, points, func(t *testing.T, point string) {
		p := newProgram(t, point, func(*program) { panic("a bug") })
		go p.Run(t.Context())
		call, outcome := p.Apply, raft.ErrUnknown
		switch point {
		case "Query":
			call = p.Read
		case "Decode":
			outcome = driver.ErrUnreadable
		case "Encode":
			outcome = driver.ErrEncoding
		}
		_, err := call(t.Context(), 1)
		wantError(t, point, err, outcome, driver.ErrPanic)
		if err == nil || !strings.Contains(err.Error(), "a bug") {
			t.Errorf("the error lacks the panic's value: %v", err)
		}
		p.stop()
	})
}

type options = driver.Options[int, int]

var alone = raft.Settings{ID: "a", Members: []raft.NodeID{"a"}}

// start starts a counter, by default in a cluster of one node, and stops it after the test.
func start(t *testing.T, o options) *driver.Driver[int, int] {
	t.Helper()
	if o.Settings.ID == "" {
		o.Settings = alone
	}
	return startMachine(t, &counter{}, o)
}

func TestErrorsNameTheirCause(t *testing.T) {
	three := raft.Settings{ID: "a", Members: []raft.NodeID{"a", "b", "c"}, Start: raft.FirstStart}
	inBubble(t, "canceled before the call", func(t *testing.T) {
		d := start(t, options{})
		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		_, err := d.Apply(ctx, 1)
		wantError(t, "Apply", err, raft.ErrUnavailable, context.Canceled)
		if sum, err := inTime(t, d.Apply, 10); sum != 10 || err != nil {
			t.Errorf("the next Apply: %d, %v", sum, err)
		}
	})
	inBubble(t, "stopped before the command was sent", func(t *testing.T) {
		d := start(t, options{Settings: three})
		time.AfterFunc(time.Second, d.Stop)
		_, err := d.Apply(t.Context(), 1)
		wantError(t, "Apply", err, raft.ErrUnavailable, driver.ErrStopped)
	})
	inBubble(t, "stopped after the command was sent", func(t *testing.T) {
		d := start(t, options{Settings: three})
		d.Receive(fromPeer(core.AppendRequest{}))
		time.AfterFunc(time.Millisecond, d.Stop)
		_, err := d.Apply(t.Context(), 1)
		wantError(t, "Apply", err, raft.ErrUnknown, driver.ErrStopped)
	})
	inBubble(t, "storage failed", func(t *testing.T) {
		for _, storage := range []*disk{{failWrite: true}, {failSync: true}} {
			d := start(t, options{Storage: storage})
			for range 2 {
				_, err := d.Apply(t.Context(), 1)
				wantError(t, "Apply", err, raft.ErrUnknown, driver.ErrStorage, errDisk)
			}
		}
	})
	inBubble(t, "storage full", func(t *testing.T) {
		storage := &disk{}
		d := start(t, options{Storage: storage})
		time.Sleep(time.Second)
		storage.full.Store(true)
		for _, outcome := range []error{raft.ErrUnknown, raft.ErrUnavailable} {
			_, err := d.Apply(t.Context(), 1)
			wantError(t, "Apply", err, outcome, raft.ErrFull)
		}
	})
	inBubble(t, "snapshot rejected", func(t *testing.T) {
		d := start(t, options{Settings: three})
		d.Receive(fromPeer(snapshotAt(5, "x")))
		_, err := d.Apply(t.Context(), 1)
		wantError(t, "Apply", err, raft.ErrUnknown, driver.ErrRestore)
	})
	inBubble(t, "encoding failed", func(t *testing.T) {
		errCodec := errors.New("cannot encode")
		encode := func(int) ([]byte, error) { return nil, errCodec }
		d := start(t, options{Codec: driver.Codec[int]{Encode: encode}})
		_, err := d.Apply(t.Context(), 1)
		wantError(t, "Apply", err, driver.ErrEncoding, errCodec)
		_, err = d.Read(t.Context(), 1)
		wantError(t, "Read", err, driver.ErrEncoding, errCodec)
	})
	inBubble(t, "too large", func(t *testing.T) {
		settings := alone
		settings.MaxRequestBytes = 1 << 16
		encode := func(n int) ([]byte, error) { return make([]byte, n), nil }
		d := start(t, options{Settings: settings, Codec: driver.Codec[int]{Encode: encode}})
		_, err := d.Apply(t.Context(), 1<<17)
		wantError(t, "Apply", err, raft.ErrTooLarge)
		_, err = d.Read(t.Context(), 1<<17)
		wantError(t, "Read", err, raft.ErrTooLarge)
	})
}

func TestNilMachine(t *testing.T) {
	d, err := driver.Start(options{Settings: alone})
	if d != nil || err == nil || !strings.Contains(err.Error(), "Machine") {
		t.Errorf("Start: %v, %v", d, err)
	}
}

func TestReplicaNeedsAStorage(t *testing.T) {
	_, err := driver.NewReplica(alone, nil, &counter{}, driver.Codec[int]{}, 0)
	if err == nil || !strings.Contains(err.Error(), "Storage") {
		t.Errorf("got %v", err)
	}
}

// A member of three that is restarted with only itself in Settings.Members must not serve alone.
func TestStoredMembershipWins(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		storage, members := &driver.MemoryStorage{}, []raft.NodeID{"a", "b", "c"}
		d := start(t, options{Settings: raft.Settings{ID: "a", Members: members}, Storage: storage})
		time.Sleep(time.Second)
		d.Stop()

		d = start(t, options{Settings: alone, Storage: storage})
		if voters := d.Status().Configuration.Voters; !slices.Equal(voters, members) {
			t.Errorf("the voters are %v", voters)
		}
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
		defer cancel()
		if _, err := d.Apply(ctx, 1); err == nil {
			t.Error("the node acknowledged a command alone")
		}
	})
}
