package virtual

import (
	"errors"
	"fmt"
	"strings"

	"maelraft/internal/bench/evidence"
)

// Problem is a way in which a program fails to run in virtual time.
type Problem string

// The problems.
const (
	NotOptedIn       Problem = "not-opted-in"
	NotDeterministic Problem = "not-deterministic"
	KeepsState       Problem = "keeps-state" // across a later init
	OutOfTurn        Problem = "out-of-turn"
	BadOutput        Problem = "bad-output" // an invalid line, or output without end
	StuckTimer       Problem = "stuck-timer"
	ReplacedDisk     Problem = "replaced-disk"
	Hung             Problem = "hung"
	Exited           Problem = "exited" // during the first init; a later exit is a Finding
)

// NodeError reports that a node does not keep to the protocol of virtual time.
type NodeError struct {
	Problem Problem
	Node    string
	// Text completes a sentence whose subject is the node.
	Text string
	// Stderr quotes the node's stderr, if that may explain the problem.
	Stderr evidence.Lines
}

func (e *NodeError) Error() string {
	text := "node " + e.Node + " " + e.Text
	if len(e.Stderr) > 0 {
		text += "\n" + strings.Join(e.Stderr.Strings(), "\n")
	}
	return text
}

// Is reports whether err is a NodeError with the given problem.
func Is(err error, problem Problem) bool {
	var e *NodeError
	return errors.As(err, &e) && e.Problem == problem
}

func nodeError(problem Problem, node, format string, args ...any) *NodeError {
	return &NodeError{Problem: problem, Node: node, Text: fmt.Sprintf(format, args...)}
}
