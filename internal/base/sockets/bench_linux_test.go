//go:build !race

package sockets

import (
	"io"
	"math"
	"net"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"time"

	"maelraft/internal/base/bounded"
)

// BenchmarkDirect measures the CPU time of this process for a line that another process echoes
// after a millisecond. Meanwhile it is idle, like a node under a light load.
func BenchmarkDirect(b *testing.B) {
	b.Run("pipe/plain", func(b *testing.B) {
		in, out := echoPipes(b)
		roundTrips(b, in, queueTo(b, out, nil))
	})
	b.Run("pipe/fast", func(b *testing.B) {
		in, out := echoPipes(b)
		roundTrips(b, DirectPipe(in), queueTo(b, DirectPipe(out), nil))
	})
	b.Run("socket/plain", func(b *testing.B) {
		conn := echoSocket(b)
		roundTrips(b, conn, queueTo(b, conn, nil))
	})
	b.Run("socket/direct", func(b *testing.B) {
		conn := Direct(echoSocket(b))
		roundTrips(b, conn, queueTo(b, conn, nil))
	})
	b.Run("socket/direct,TryWrite", func(b *testing.B) {
		conn := Direct(echoSocket(b))
		roundTrips(b, conn, queueTo(b, conn, NonBlockingWriter(conn)))
	})
}

func roundTrips(b *testing.B, in io.Reader, out *bounded.Queue) {
	line, began := []byte(strings.Repeat("x", 99)+"\n"), cpuTime(b)
	for b.Loop() {
		out.Add(line[:len(line)-1], math.MaxInt)
		if _, err := io.ReadFull(in, line); err != nil {
			b.Fatal(err)
		}
	}
	b.ReportMetric(float64(cpuTime(b)-began)/float64(b.N), "CPU-ns/op")
}

func cpuTime(b *testing.B) time.Duration {
	var usage syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &usage); err != nil {
		b.Fatal(err)
	}
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}

func queueTo(b *testing.B, w io.Writer, tryWrite func([]byte) int) *bounded.Queue {
	q := bounded.NewQueue()
	q.TryWrite = tryWrite
	go func() { _, _ = q.WriteTo(w) }()
	b.Cleanup(q.Close)
	return q
}

// echoPipes also limits the process to one thread, as a node on stdin and stdout does.
func echoPipes(b *testing.B) (in, out *os.File) {
	threads := runtime.GOMAXPROCS(1)
	b.Cleanup(func() { runtime.GOMAXPROCS(threads) })
	in, theirOut := newPipe(b)
	theirIn, out := newPipe(b)
	startEcho(b, theirIn, theirOut)
	return in, out
}

func echoSocket(b *testing.B) net.Conn {
	ours, theirs := tcpPair(b)
	f, err := theirs.File()
	if err != nil {
		b.Fatal(err)
	}
	defer f.Close()
	if err := syscall.SetNonblock(int(f.Fd()), false); err != nil {
		b.Fatal(err)
	}
	startEcho(b, f, f)
	return ours
}

func startEcho(b *testing.B, in, out *os.File) {
	const script = `while read -r line; do sleep 0.001; echo "$line"; done`
	echo := exec.CommandContext(b.Context(), "sh", "-c", script)
	echo.Stdin, echo.Stdout = in, out
	if err := echo.Start(); err != nil {
		b.Fatal(err)
	}
	b.Cleanup(func() { _ = echo.Wait() })
}
