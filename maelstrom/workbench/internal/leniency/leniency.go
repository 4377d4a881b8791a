// Package leniency names the ways in which a strict test can spare a node what Maelstrom would not.
// Each makes the official verdict unknown, but is no finding about the node.
package leniency

import (
	"slices"
	"strings"
)

// remedy ends each reason, and identifies it in stored results.
const remedy = "; 'maelraft maelstrom test' has no such leniency"

// The reasons. The part before the comma must be short enough for Note.
const (
	HeldMessage = "a peer's message was held until init_ok, " +
		"whereas Maelstrom delivers it at once" + remedy
	LateReply = "a reply after the timeout was tolerated, " +
		"whereas Maelstrom silences a node that replies to a closed client" + remedy
	RetriedFinal   = "a final operation was retried, whereas Maelstrom tries it once" + remedy
	MergedReplicas = "the replicas of lww-kv were merged, whereas Maelstrom's never are" + remedy
)

// Is reports whether a reason for a verdict is a leniency.
func Is(reason string) bool { return strings.HasSuffix(reason, remedy) }

// Note names the first leniency among reasons in one row of a terminal, or returns "".
func Note(reasons []string) string {
	i := slices.IndexFunc(reasons, Is)
	if i < 0 {
		return ""
	}
	what, _, _ := strings.Cut(reasons[i], ",")
	return "Maelstrom's verdict may differ: " + what + "."
}
