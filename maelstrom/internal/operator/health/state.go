package health

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"maelraft/internal/base/printable"
	"maelraft/internal/base/size"
	"maelraft/maelstrom/internal/backend"
)

// This file judges the service's state: whether the members agree on it, can take a snapshot of
// it, and have room for it. A member with such a problem still votes, and counts as available.

// nearLimit is the share of its limit from which a state gets a warning.
const nearLimit = 0.8

const compareHint = "status --compare starts a new comparison."

// comparison returns the latest comparison of states that a node reports, or nil.
func (s *survey) comparison() (latest *backend.Comparison) {
	for _, o := range s.related {
		if o.Status == nil || o.Status.Comparison == nil {
			continue
		}
		c := o.Status.Comparison.WithoutRestarted(s.hasRestarted)
		if latest == nil || supersedes(c, latest) {
			latest = c
		}
	}
	return latest
}

// supersedes reports whether one comparison counts in place of another. The later one does, but a
// new leader that has declined to compare does not hide a difference.
func supersedes(c, other *backend.Comparison) bool {
	hides := func(a, b *backend.Comparison) bool {
		return describeHashes(a) == "" && len(b.MayDiffer()) > 0
	}
	if c.Age < other.Age {
		return !hides(c, other)
	}
	return hides(other, c)
}

// hasRestarted reports whether a member is another process than the one that was compared. The
// leader learns that only seconds later.
func (s *survey) hasRestarted(m backend.Compared) bool {
	return slices.ContainsFunc(s.related, func(o *Observation) bool {
		return o.Status != nil && o.id() == m.ID && o.Status.HasRestartedSince(m)
	})
}

// judgeState adds the problems with the state of a member that has responded. c may be nil.
func (n *Node) judgeState(c *backend.Comparison) {
	differs := func(m backend.Compared) bool { return m.ID == n.ID && m.Verdict == backend.Differs }
	switch {
	case n.Raft != nil && n.source.Status.Outvoted:
		n.Problems = append(n.Problems, "its state differs, so it refuses clients")
	case c != nil && slices.ContainsFunc(c.Members, differs):
		n.Problems = append(n.Problems, "its state differs")
	}
	if cause := n.snapshotError(); cause != "" {
		n.Problems = append(n.Problems, "takes no snapshot: "+cause)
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

// snapshotError returns why the service's last snapshot has failed, or "".
func (n Node) snapshotError() string {
	if n.Raft == nil {
		return ""
	}
	return n.source.Status.SnapshotError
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
		lines = []string{"The members' states have not been compared.", compareHint}
	}
	lines = slices.Concat(lines, describeSnapshots(members), describeLimit(members))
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
	case len(c.MayDiffer()) > 0 && describeHashes(c) != "":
		lines = append(lines, fmt.Sprintf("The states may differ; %s: %s.", when, describeHashes(c)))
	case len(same) > 0:
		lines = append(lines, fmt.Sprintf("%s had the same state %s%s.",
			printable.List(same), when, limitOfSame(c)))
	}
	for reason, names := range groups(c.Members, whyUnknown) {
		lines = append(lines, "Not compared: "+names+" ("+reason+").")
	}
	if remedy := c.Remedy(); remedy != "" {
		lines = append(lines, remedy)
	} else if c.Verdict == backend.Unknown && len(c.Members) > 1 {
		lines = append(lines, compareHint)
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

func whyUnknown(m backend.Compared) (reason, name string) {
	if m.Verdict != backend.Unknown {
		return "", m.Name
	}
	return m.Reason, m.Name
}

func describeHashes(c *backend.Comparison) string {
	var parts []string
	byHash := func(m backend.Compared) (hash, name string) { return m.Hash, m.Name }
	for hash, names := range groups(c.Members, byHash) {
		parts = append(parts, fmt.Sprintf("%s had hash %.8s", names, hash))
	}
	return strings.Join(parts, "; ")
}

// describeSnapshots gives the way back if the service takes no snapshot.
func describeSnapshots(members []Node) []string {
	var names []string
	for _, n := range members {
		if n.snapshotError() != "" {
			names = append(names, n.Name)
		}
	}
	if names == nil {
		return nil
	}
	return []string{"The service takes no snapshot at " + printable.List(names) + ", so the log " +
		"grows and backup fails. No data is lost. Remove the value that it cannot store, or fix " +
		"the service and restart the members one at a time."}
}

// describeLimit warns of a state that is near its limit or at it.
func describeLimit(members []Node) []string {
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
		return nil
	}
	if s := fullest.Raft; s.StateBytes != nil && s.StateLimit != nil {
		what += fmt.Sprintf(" (%s of %s)", size.Format(*s.StateBytes), size.Format(*s.StateLimit))
	}
	return []string{what + ". Delete data or raise the limit, as with lin-kv's set_limit."}
}
