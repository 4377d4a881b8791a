package main

import (
	"bufio"
	"fmt"
	"io"
	"math"
	"os"
	"runtime/metrics"
	"strings"
	"time"

	library "github.com/anishathalye/porcupine"

	"maelraft/internal/bench/checker"
)

// peerMemory is the heap size at which the peer stops, so that it cannot exhaust the machine.
const peerMemory = 4 << 30

// access is the input of an operation for the peer. The value of a read is its result.
type access struct {
	write bool
	value string
}

// registerModel is the usual Porcupine model of a register.
var registerModel = library.Model{
	Init: func() any { return "nil" },
	Step: func(state, input, _ any) (bool, any) {
		a := input.(access)
		return a.write || a.value == state, a.value
	},
}

// runPeer checks a generated file and returns the exit code that maelraft check uses for the
// verdict. It ends the process if the search exceeds peerMemory.
func runPeer(file string) (int, error) {
	f, err := os.Open(file)
	if err != nil {
		return 0, err
	}
	defer func() { _ = f.Close() }()
	go func() {
		heap := []metrics.Sample{{Name: "/memory/classes/heap/objects:bytes"}}
		for range time.Tick(10 * time.Millisecond) {
			metrics.Read(heap)
			if heap[0].Value.Uint64() > peerMemory {
				os.Exit(exitCodes[checker.Unknown])
			}
		}
	}()
	v, err := peerVerdict(f)
	return exitCodes[v], err
}

// peerVerdict gives a whole generated history to the Porcupine library. An operation of unknown
// outcome never returns.
func peerVerdict(from io.Reader) (checker.Verdict, error) {
	var ops []library.Operation
	open := map[string]int{} // by process: an index into ops
	lines := bufio.NewScanner(from)
	for at := int64(0); lines.Scan(); at++ {
		words := strings.Fields(strings.Trim(lines.Text(), "{}"))
		if len(words) != len(strings.Fields(eventFormat)) {
			return "", fmt.Errorf("line %d is not a generated event", at+1)
		}
		process, a := words[1], access{write: words[5] == ":write,", value: words[7]}
		switch i, invoked := open[process]; {
		case words[3] == ":invoke,":
			open[process] = len(ops)
			ops = append(ops, library.Operation{Input: a, Call: at, Return: math.MaxInt64})
		case !invoked:
			return "", fmt.Errorf("line %d completes an operation that was not invoked", at+1)
		case words[3] == ":ok,":
			ops[i].Input, ops[i].Return = a, at
		}
	}
	if err := lines.Err(); err != nil {
		return "", err
	}
	result := library.CheckOperationsTimeout(registerModel, ops, time.Minute)
	if result == library.Unknown {
		return checker.Unknown, nil
	}
	return verdict(result == library.Ok), nil
}
