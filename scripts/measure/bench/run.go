package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"time"

	"maelraft/scripts/internal/usage"
)

// testFigures is the part of a test's results.json that the rows use, and the nodes' CPU time.
type testFigures struct {
	Seconds    float64
	GapMS      float64 `json:"longest_gap_ms"`
	Operations struct{ Served float64 }

	cpu time.Duration
}

// cpuPerOperation returns the CPU time of all nodes per served operation, in microseconds.
func (f testFigures) cpuPerOperation() float64 {
	return float64(f.cpu.Microseconds()) / f.Operations.Served
}

// test runs maelraft test on a contestant. A test that does not pass is an error, and its store is
// kept.
func test(node, seed int) (none testFigures, _ error) {
	store, err := os.MkdirTemp("", "maelraft-bench-")
	if err != nil {
		return none, err
	}
	args := append([]string{
		"test", "--json", "--quiet", "--maelstrom-quirks", "--messages-limit", "0",
		"--seed", fmt.Sprint(seed), "--store", store,
	}, strings.Fields(saturationOptions)...)
	program, err := nodeArguments(node)
	if err != nil {
		return none, err
	}
	grades, cpu, err := outputAndChildTime(*bin, append(args, program...)...)
	var exit *exec.ExitError
	if node == withoutRaft && errors.As(err, &exit) && exit.ExitCode() == 1 {
		err = nil // its history is not linearizable
	}
	if err != nil {
		return none, err
	}
	defer os.RemoveAll(store)
	f, err := readFigures(grades)
	f.cpu = cpu
	return f, err
}

// nodeArguments returns the arguments of maelraft test that select a contestant.
func nodeArguments(node int) ([]string, error) {
	// The settings go through env, so that the bench keeps its own. Our node raises its
	// collector's percentage to 400 by itself.
	onThreads := func(n int, program string) []string {
		threads := fmt.Sprint("GOMAXPROCS=", n)
		return []string{"--bin", "/usr/bin/env", "--", threads, "GOGC=400", program}
	}
	switch node {
	case ourNode:
		return []string{"--bin", *bin}, nil
	case withoutRaft:
		program, err := locate(mapNode)
		return onThreads(1, program), err
	default:
		return onThreads(node, *peerNode), nil
	}
}

// readFigures reads the results.json that the output of maelraft test --json names.
func readFigures(text []byte) (none testFigures, _ error) {
	var grades struct {
		Stages []struct{ Tests []struct{ Results string } }
	}
	if err := json.Unmarshal(text, &grades); err != nil {
		return none, err
	}
	if len(grades.Stages) == 0 || len(grades.Stages[0].Tests) == 0 {
		return none, fmt.Errorf("%s test --json reported no test", *bin)
	}
	text, err := os.ReadFile(grades.Stages[0].Tests[0].Results)
	if err != nil {
		return none, err
	}
	var results struct{ Figures testFigures }
	err = json.Unmarshal(text, &results)
	return results.Figures, err
}

// outputAndChildTime is like output, and also returns the CPU time of the program's children,
// without its own. Only /proc tells the two apart, and only until the program has been waited for.
func outputAndChildTime(program string, args ...string) ([]byte, time.Duration, error) {
	var stderr bytes.Buffer
	command := exec.Command(program, args...)
	command.Stderr = &stderr
	stdout, err := command.StdoutPipe()
	if err != nil {
		return nil, 0, err
	}
	if err := command.Start(); err != nil {
		return nil, 0, err
	}
	text, readErr := io.ReadAll(stdout) // ends when the program exits
	_, cpu, statErr := usage.CPU(command.Process.Pid)
	if err := errors.Join(command.Wait(), readErr, statErr); err != nil {
		return text, cpu, fmt.Errorf("%v: %w\n%s", command, err, bytes.TrimSpace(stderr.Bytes()))
	}
	return text, cpu, nil
}
