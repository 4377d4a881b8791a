package terminal

import (
	"regexp"
	"slices"
	"strings"
	"time"

	"maelraft/internal/bench/cluster/stderr"
	"maelraft/internal/bench/result/transcript"
)

// This file finds the wrong operation in a story. Evidence is stored and passed on as plain lines,
// so it goes by the forms in which the checkers list operations.

var (
	// registerLine matches an operation on a register. The checker lists the wrong one last.
	registerLine = regexp.MustCompile(`^ *\d+\.\d+ s to +-?\d+\.\d+ s  process `)
	// transactionLine matches a transaction, with its node and the time of its invocation.
	transactionLine = regexp.MustCompile(`^T\d+ is \[.*\] at (\S+), (\S+) to \S+$`)
)

// wrongLine returns the index of the line with the wrong operation or message, or -1 if the
// evidence does not tell. The last message of a proof has broken the rule, and the last transcript
// is that of the wrong operation.
func wrongLine(lines, proof []string, all []transcript.Transcript) int {
	if len(proof) > 0 {
		return slices.Index(lines, proof[len(proof)-1])
	}
	if i := lastIndex(lines, registerLine.MatchString); i >= 0 || len(all) == 0 {
		return i
	}
	at, node := all[len(all)-1].Request()
	if node == "" {
		return -1
	}
	if i := nearestTransaction(lines, node, at); i >= 0 {
		return i
	}
	// The other checkers start a line with the node whose result it describes.
	return lastIndex(lines, func(line string) bool {
		return strings.HasPrefix(line, node+" ") && !stderr.IsCitation(line)
	})
}

// nearestTransaction returns the index of a node's transaction that was invoked nearest to a time,
// or -1. A request is sent slightly after its invocation, and both times are rounded.
func nearestTransaction(lines []string, node string, at time.Duration) int {
	nearest, least := -1, time.Duration(0)
	for i, line := range lines {
		match := transactionLine.FindStringSubmatch(line)
		if match == nil || match[1] != node {
			continue
		}
		invoked, err := time.ParseDuration(match[2])
		if distance := (invoked - at).Abs(); err == nil && (nearest < 0 || distance < least) {
			nearest, least = i, distance
		}
	}
	return nearest
}

func lastIndex(lines []string, matches func(string) bool) int {
	for i, line := range slices.Backward(lines) {
		if matches(line) {
			return i
		}
	}
	return -1
}
