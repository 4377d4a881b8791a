package main

import (
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"maelraft/maelstrom/workbench/checker"
	"maelraft/scripts/internal/usage"
)

// The targets of the benchmark.
const (
	maxGrowth    = 15 // of time and of memory, from short to long
	maxShortMB   = 150
	maxStaleTime = 5 * time.Second
)

// The histories of the benchmark.
var (
	short    = register{ops: 100_000, clients: 4, values: 5}
	long     = register{ops: 1_000_000, clients: 4, values: 5}
	timeouts = register{ops: 100_000, clients: 4, values: 5, unknown: 0.01}
	stale    = register{ops: 1000, clients: 15, values: 99, stale: true}
)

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

// benchmark measures the given maelraft binary and the peer, prints the tables of
// results/tester.md, and reports whether all targets are met.
func benchmark(binary string, out io.Writer) (met bool, err error) {
	self, err := os.Executable()
	if err != nil {
		return false, err
	}
	dir, err := os.MkdirTemp("", "histories")
	if err != nil {
		return false, err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	file := filepath.Join(dir, "history.edn")
	ours := map[register]measurement{}
	_, _ = fmt.Fprint(out,
		"| History | `maelraft check` | Time | Memory | Porcupine | Time | Memory |\n"+
			"|---|---|---|---|---|---|---|\n")
	for _, r := range []register{short, long, timeouts, stale} {
		if err := r.save(file); err != nil {
			return false, err
		}
		if ours[r], err = measure(binary, "check", file); err != nil {
			return false, err
		}
		peer, err := measure(self, "-peer", file)
		if err != nil {
			return false, err
		}
		_, _ = fmt.Fprintf(out, "| %v | %v | %v |\n", r, ours[r], peer)
	}
	return printTargets(ours, out), nil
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

// printTargets prints the table of targets, and reports whether all are met.
func printTargets(ours map[register]measurement, out io.Writer) bool {
	right := 0
	for r, m := range ours {
		if m.verdict == verdict(!r.stale) {
			right++
		}
	}
	timeGrowth := ours[long].time.Seconds() / ours[short].time.Seconds()
	memoryGrowth := ours[long].mb / ours[short].mb
	all := true
	_, _ = fmt.Fprint(out, "\n| Measure | Target | Measured | Met |\n|---|---|---|---|\n")
	row := func(name, target, measured string, met bool) {
		answer := "yes"
		if !met {
			answer, all = "no", false
		}
		_, _ = fmt.Fprintf(out, "| %s | %s | %s | %s |\n", name, target, measured, answer)
	}
	growth := fmt.Sprintf("at most %d times", maxGrowth)
	row("Right verdicts", fmt.Sprint(len(ours)), fmt.Sprint(right), right == len(ours))
	row("Time for 10 times the operations", growth,
		fmt.Sprintf("%.1f times", timeGrowth), timeGrowth <= maxGrowth)
	row("Memory for 10 times the operations", growth,
		fmt.Sprintf("%.1f times", memoryGrowth), memoryGrowth <= maxGrowth)
	row("Memory for 100,000 operations", fmt.Sprintf("under %d MB", maxShortMB),
		fmt.Sprintf("%.0f MB", ours[short].mb), ours[short].mb < maxShortMB)
	row("Time to show the stale read", fmt.Sprintf("at most %.0f s", maxStaleTime.Seconds()),
		fmt.Sprintf("%.2f s", ours[stale].time.Seconds()), ours[stale].time <= maxStaleTime)
	return all
}
