// Package subject says what a cause or a finding is about. Verdicts, grades, order and advice
// depend on subjects and never on sentences, so a sentence of the bench can be reworded without
// changing a verdict, a grade or advice. The layout of evidence may still depend on its text.
//
// released.go reads the sentences of stored runs that have no subjects. Package wording reads the
// texts that today's formats still store without fields.
package subject

import (
	"strings"

	"maelraft/internal/bench/cluster/protocol"
)

// Kind is the kind of a Subject. It is "" only for a stored sentence without special meaning.
type Kind string

// The kinds, each with the meaning of its Name. results.json stores these values.
const (
	History  Kind = "history"  // the anomaly, or "" for a verdict of the checker without one
	Protocol Kind = "protocol" // none
	Raft     Kind = "raft"     // the broken rule, or "" if the rules could not be checked
	Stall    Kind = "stall"    // the rule of progress
	Scenario Kind = "scenario" // the scenario that was not reached, or "" for all of them
	Leniency Kind = "leniency" // what the bench has spared a node and Maelstrom would not
	Failure  Kind = "failure"  // none; an error or a crash has ended the test
	Busy     Kind = "busy"     // none
	Denial   Kind = "denial"   // none; the faults may have kept the nodes from serving
	Test     Kind = "test"     // any other rule of a test
)

// Subject is what a cause or a finding is about.
type Subject struct {
	Kind Kind   `json:"kind"`
	Name string `json:"name,omitempty"`
	// Count is how often an anomaly was proven or a rule of Raft was broken.
	Count int `json:"count,omitempty"`
	// Gist describes a violation or a leniency in a few words. It is only for display.
	Gist string `json:"gist,omitempty"`
	// Violation is set for the kind Protocol, unless the subject was read from a file.
	Violation *protocol.Violation `json:"-"`
}

// Of returns the subject of a kind and a name.
func Of(kind Kind, name string) Subject { return Subject{Kind: kind, Name: name} }

// OfViolation returns the subject of a violation of the protocol.
func OfViolation(v *protocol.Violation) Subject {
	return Subject{Kind: Protocol, Gist: FirstClause(v.Why), Violation: v}
}

// Is reports whether two subjects are known and name the same thing, however often it happened.
func (s Subject) Is(other Subject) bool {
	return s.Kind != "" && s.Kind == other.Kind && s.Name == other.Name &&
		s.Violation == other.Violation
}

// LeniencyNote describes a leniency in one row of a terminal.
func (s Subject) LeniencyNote() string { return "Maelstrom's verdict may differ: " + s.Gist + "." }

// FirstClause shortens any text for display.
func FirstClause(text string) string {
	text, _, _ = strings.Cut(text, ". ")
	text, _, _ = strings.Cut(text, ", ")
	return text
}

// AskAnswer is the rule of the protocol that a mute node violates.
const AskAnswer = "a node answers every request, with an error if necessary"
