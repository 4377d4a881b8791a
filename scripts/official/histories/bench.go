package main

import (
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"maelraft/internal/bench/checker"
	"maelraft/scripts/internal/usage"
)

// The histories of the benchmark.
var generated = []register{
	{ops: 100_000, clients: 4, values: 5},
	{ops: 1_000_000, clients: 4, values: 5},
	{ops: 100_000, clients: 4, values: 5, unknown: 0.01},
	{ops: 1000, clients: 15, values: 99, stale: true},
}

// exitCodes are those of maelraft check.
var exitCodes = map[checker.Verdict]int{checker.Valid: 0, checker.Invalid: 1, checker.Unknown: 2}

// measurement is the result and the cost of one process.
type measurement struct {
	verdict checker.Verdict
	time    time.Duration
	mb      float64 // peak resident memory, or NaN if the system does not report it
}

// String formats the measurement as table cells.
func (m measurement) String() string {
	return fmt.Sprintf("%s | %.2f s | %.0f MB", m.verdict, m.time.Seconds(), m.mb)
}

// String describes the history.
func (r register) String() string {
	text := fmt.Sprintf("%d operations, %d clients", r.ops, r.clients)
	if r.unknown > 0 {
		text += fmt.Sprintf(", %g%% of writes unknown", 100*r.unknown)
	}
	if r.stale {
		text += ", one stale read"
	}
	return text
}

// benchmark measures the given maelraft binary and the peer, and prints the table of
// results/tester.md. A wrong verdict of maelraft is an error.
func benchmark(binary string, out io.Writer) error {
	self, err := os.Executable()
	if err != nil {
		return err
	}
	dir, err := os.MkdirTemp("", "histories")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	file := filepath.Join(dir, "history.edn")
	_, _ = fmt.Fprint(out,
		"| History | `maelraft check` | Time | Memory | Porcupine | Time | Memory |\n"+
			"|---|---|---|---|---|---|---|\n")
	for _, r := range generated {
		if err := r.save(file); err != nil {
			return err
		}
		ours, err := measure(binary, "check", file)
		if err != nil {
			return err
		}
		if want := verdict(!r.stale); ours.verdict != want {
			return fmt.Errorf("%v: the verdict is %s, not %s", r, ours.verdict, want)
		}
		peer, err := measure(self, "-peer", file)
		if err != nil {
			return err
		}
		_, _ = fmt.Fprintf(out, "| %v | %v | %v |\n", r, ours, peer)
	}
	return nil
}

func (r register) save(file string) error {
	f, err := os.Create(file)
	if err != nil {
		return err
	}
	return errors.Join(r.write(f), f.Close())
}

// measure runs a command whose exit code is a verdict.
func measure(name string, args ...string) (measurement, error) {
	cmd := exec.Command(name, args...)
	start := time.Now()
	output, err := cmd.CombinedOutput()
	elapsed := time.Since(start)
	for v, code := range exitCodes {
		if cmd.ProcessState.ExitCode() == code {
			return measurement{v, elapsed, usage.PeakMemory(cmd.ProcessState) / 1e6}, nil
		}
	}
	return measurement{}, fmt.Errorf("%v: %w\n%s", cmd, err, output)
}
