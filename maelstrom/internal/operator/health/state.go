package health

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"maelraft/internal/size"
	"maelraft/maelstrom/internal/backend"
	"maelraft/maelstrom/internal/base/printable"
)

// This file judges the service's state: whether the members agree on it, and whether it has room.
// A member with such a problem still serves, and counts as available.

// nearLimit is the share of its limit from which a state gets a warning.
const nearLimit = 0.8

// comparison returns the latest comparison of states that a node reports, or nil.
func (s *survey) comparison() (latest *backend.Comparison) {
	for _, o := range s.related {
		if o.Status == nil || o.Status.Comparison == nil {
			continue
		}
		if c := o.Status.Comparison; latest == nil || c.Age < latest.Age {
			latest = c
		}
	}
	return latest
}

// judgeState adds the problems with the state of a member that has responded. c may be nil.
func (n *Node) judgeState(c *backend.Comparison) {
	differs := func(m backend.Compared) bool { return m.ID == n.ID && m.Verdict == backend.Differs }
	if c != nil && slices.ContainsFunc(c.Members, differs) {
		n.Problems = append(n.Problems, "its state differs")
	}
	switch {
	case n.refusesWrites():
		n.Problems = append(n.Problems, "refuses writes for the state's limit")
	case n.fullness() >= nearLimit:
		n.Notes = append(n.Notes, "the state is near its limit")
	}
}

// fullness returns the share of its limit that the node's state takes, or 0 if that is unknown.
func (n Node) fullness() float64 {
	s := n.Raft
	if s == nil || s.StateBytes == nil || s.StateLimit == nil || *s.StateLimit <= 0 {
		return 0
	}
	return float64(*s.StateBytes) / float64(*s.StateLimit)
}

func (n Node) refusesWrites() bool {
	return n.Raft != nil && (n.source.Status.AtLimit || n.fullness() >= 1)
}

// StateSummary returns what is known about the service's state, in paragraphs of one line each.
func (r Report) StateSummary() (lines []string) {
	members := slices.DeleteFunc(slices.Clone(r.Nodes), func(n Node) bool {
		return n.Membership == roleNone || n.Membership == roleUnknown ||
			n.Membership == backend.RoleWitness
	})
	switch {
	case r.Comparison != nil:
		lines = describeComparison(r.Comparison)
	case len(members) > 1:
		lines = []string{"The members' states have not been compared."}
	}
	if line := describeLimit(members); line != "" {
		lines = append(lines, line)
	}
	for i := range lines {
		lines[i] = printable.Line(lines[i])
	}
	return lines
}

func describeComparison(c *backend.Comparison) (lines []string) {
	age := (time.Duration(c.Age) * time.Millisecond).Round(time.Second)
	when := fmt.Sprintf("at index %d, %v ago", c.Index, age)
	switch same := c.With(backend.Same); {
	case c.Verdict == backend.Differs:
		lines = append(lines, fmt.Sprintf("The states differed %s: %s.", when, describeHashes(c)))
	case len(same) > 0:
		lines = append(lines, fmt.Sprintf("%s had the same state %s%s.",
			printable.List(same), when, limitOfSame(c)))
	}
	for _, m := range c.Members {
		if m.Verdict == backend.Unknown {
			lines = append(lines, "The state of "+m.Name+" was not compared: "+m.Reason+".")
		}
	}
	if c.Verdict == backend.Differs {
		lines = append(lines, backend.DifferenceRemedy)
	}
	return lines
}

// limitOfSame says what a comparison has left out, if anything.
func limitOfSame(c *backend.Comparison) string {
	for _, m := range c.Members {
		if m.Verdict == backend.Same && m.Reason != "" {
			return ", " + m.Reason
		}
	}
	return ""
}

// describeHashes groups the members by their hashes.
func describeHashes(c *backend.Comparison) string {
	var hashes, groups []string
	names := map[string][]string{}
	for _, m := range c.Members {
		if m.Hash != "" && names[m.Hash] == nil {
			hashes = append(hashes, m.Hash)
		}
		names[m.Hash] = append(names[m.Hash], m.Name)
	}
	for _, hash := range hashes {
		groups = append(groups, fmt.Sprintf("%s had hash %.8s", printable.List(names[hash]), hash))
	}
	return strings.Join(groups, "; ")
}

// describeLimit warns of a state that is near its limit or at it, and is otherwise empty.
func describeLimit(members []Node) string {
	var fullest Node
	for _, n := range members {
		if n.Raft != nil && n.fullness() >= fullest.fullness() {
			fullest = n
		}
	}
	var what string
	switch {
	case slices.ContainsFunc(members, Node.refusesWrites):
		what = "Writes are refused for the state's limit"
	case fullest.fullness() >= nearLimit:
		what = "The state is near the limit at which writes are refused"
	default:
		return ""
	}
	if s := fullest.Raft; s.StateBytes != nil && s.StateLimit != nil {
		what += fmt.Sprintf(" (%s of %s)", size.Format(*s.StateBytes), size.Format(*s.StateLimit))
	}
	return what + ". Delete data or raise the limit, if the service has a request for that."
}
