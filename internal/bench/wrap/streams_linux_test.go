package wrap

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"os"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"maelraft/internal/testkit/testseed"
)

// inUserNamespace runs the calling test again where it may create networks, and reports whether
// this is that run.
func inUserNamespace(t *testing.T) bool {
	if os.Getenv(insideVariable) != "" {
		return true
	}
	t.Parallel()
	testseed.Get(t) // Go's cache then depends on the seed
	cmd := inNamespaces([]string{os.Args[0], "-test.timeout=2m", "-test.run=^" + t.Name() + "$"})
	cmd.SysProcAttr.AmbientCaps = append(cmd.SysProcAttr.AmbientCaps, unix.CAP_SYS_ADMIN)
	runtime.LockOSThread() // see Run
	out, err := cmd.CombinedOutput()
	if cmd.ProcessState == nil || strings.Contains(string(out), isForbidden) {
		skipUnlessCI(t, fmt.Sprintln(err, string(out)))
	}
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return false
}

const isForbidden = "does not let wrap create"

func skipUnlessCI(t *testing.T, why string) {
	if os.Getenv("CI") == "true" {
		t.Fatal(why)
	}
	t.Skip(why)
}

// faultyNetwork connects two hosts.
type faultyNetwork struct {
	t     *testing.T
	hosts [2]atomic.Pointer[host]
	isCut atomic.Bool

	mu                           sync.Mutex
	draws                        *rand.Rand
	loss, duplicates, reordering float64
	// After so many frames, the network is cut for a while, and host 1 restarts. 0 is never.
	untilCut, untilRestart int
}

// host is a network namespace with a tunnel.
type host struct {
	*tunnel
	calls chan func()
	stop  func()
}

// start replaces a host with a new one. The old one says nothing more, like a killed node.
func (n *faultyNetwork) start(index int) *host {
	h := &host{calls: make(chan func())}
	go func() {
		runtime.LockOSThread() // the thread ends with the goroutine
		for call := range h.calls {
			call()
		}
	}()
	var link *os.File
	var err error
	h.do(func() {
		if err = unix.Unshare(unix.CLONE_NEWNET); err == nil {
			link, err = openLink(addressOf(index))
		}
	})
	if err != nil {
		panic(explain(err))
	}
	h.tunnel = newTunnel(link, func(_ packet, frame []byte) {
		n.carry(1-index, slices.Clone(frame))
	})
	ctx, cancel := context.WithCancel(n.t.Context())
	context.AfterFunc(ctx, func() { link.Close() })
	h.stop = cancel
	if old := n.hosts[index].Swap(h); old != nil {
		old.stop()
	}
	go h.repeat(ctx)
	go h.forward()
	return h
}

// do calls a function whose sockets belong to the host.
func (h *host) do(call func()) {
	done := make(chan struct{})
	h.calls <- func() {
		call()
		close(done)
	}
	<-done
}

func (n *faultyNetwork) carry(to int, frame []byte) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.untilCut--; n.untilCut == 0 {
		n.isCut.Store(true)
		time.AfterFunc(500*time.Millisecond, func() { n.isCut.Store(false) })
	}
	if n.untilRestart--; n.untilRestart == 0 {
		n.start(1)
	}
	if n.isCut.Load() || n.draws.Float64() < n.loss {
		return
	}
	deliver := func() { n.hosts[to].Load().receive(frame) }
	if n.draws.Float64() < n.duplicates {
		time.AfterFunc(time.Duration(n.draws.IntN(20))*time.Millisecond, deliver)
	}
	if n.draws.Float64() < n.reordering {
		time.AfterFunc(time.Duration(n.draws.IntN(20))*time.Millisecond, deliver)
		return
	}
	deliver()
}

// connect returns the two ends of a connection from host 0 to host 1, on a network without faults.
func connect(t *testing.T, seed uint64) (n *faultyNetwork, near, far *net.TCPConn) {
	n = &faultyNetwork{t: t, draws: rand.New(rand.NewPCG(seed, 0))}
	address := &net.TCPAddr{IP: addressOf(1).AsSlice(), Port: 7000}
	var listener *net.TCPListener
	var err error
	n.start(1).do(func() {
		listener, err = net.ListenTCP("tcp4", &net.TCPAddr{Port: address.Port})
	})
	if err == nil {
		n.start(0).do(func() { near, err = net.DialTCP("tcp4", nil, address) })
	}
	if err == nil {
		far, err = listener.AcceptTCP()
	}
	if err != nil {
		panic(err)
	}
	near.SetKeepAlive(false) // Go's default would also find a restarted peer
	return n, near, far
}

// The near end sends its bytes and closes its half, and the far end sends back what it gets.
func TestStreamHasTheSameBytesOrIsReset(t *testing.T) {
	if !inUserNamespace(t) {
		return
	}
	var cases sync.WaitGroup
	for i := range uint64(24) {
		seed := 100*testseed.Get(t) + i
		cases.Go(func() {
			n, near, far := connect(t, seed)
			n.mu.Lock()
			sent := make([]byte, 100_000+n.draws.IntN(200_000))
			for i := range sent {
				sent[i] = byte(n.draws.Uint32())
			}
			n.loss = n.draws.Float64() / 10
			n.duplicates = n.draws.Float64() / 3
			n.reordering = n.draws.Float64() / 3
			n.untilCut = n.draws.IntN(40)
			restarts := i%3 == 0
			if restarts {
				n.untilRestart = 1 + n.draws.IntN(10) // the bytes need more frames
			}
			n.mu.Unlock()
			go func() {
				io.Copy(far, far)
				far.Close()
			}()
			writeErr := make(chan error, 1) // only one call gets the reset
			go func() {
				_, err := near.Write(sent)
				writeErr <- errors.Join(err, near.CloseWrite())
			}()
			got, err := io.ReadAll(near)
			wasReset := errors.Is(errors.Join(err, <-writeErr), syscall.ECONNRESET)
			if !bytes.HasPrefix(sent, got) || wasReset != restarts ||
				(!restarts && len(got) < len(sent)) {
				t.Errorf("seed %d: %d of %d bytes, reset: %v, %v", seed, len(got), len(sent),
					wasReset, err)
			}
		})
	}
	cases.Wait()
}

func TestRestartResetsAnIdleConnection(t *testing.T) {
	if !inUserNamespace(t) {
		return
	}
	n, near, _ := connect(t, 1)
	n.start(1)
	near.SetDeadline(time.Now().Add(time.Minute))
	if _, err := near.Read(make([]byte, 1)); !errors.Is(err, syscall.ECONNRESET) {
		t.Errorf("got %v", err)
	}
}

func TestMemoryIsBoundedWhileAPeerIsCutOff(t *testing.T) {
	if !inUserNamespace(t) {
		return
	}
	heap := func() int64 {
		var stats runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&stats)
		return int64(stats.HeapAlloc)
	}
	n, near, far := connect(t, 1)
	n.isCut.Store(true)
	plenty := make([]byte, 64<<20)
	before := heap()
	near.SetWriteDeadline(time.Now().Add(time.Second))
	accepted, err := near.Write(plenty)
	if grown := heap() - before; !os.IsTimeout(err) || accepted > 16<<20 || grown > 1<<20 {
		t.Errorf("%d bytes were accepted, and the heap grew by %d: %v", accepted, grown, err)
	}
	runtime.KeepAlive(plenty)
	n.isCut.Store(false)
	near.CloseWrite()
	if got, err := io.Copy(io.Discard, far); got != int64(accepted) || err != nil {
		t.Errorf("got %d of %d bytes after the cut: %v", got, accepted, err)
	}
}
