package resultfile

import (
	"slices"
	"strings"

	"maelraft/internal/bench/checker"
)

// MissedFile lists, one per line, the targets that a run's challenge has missed. It stands beside
// results.json, which has the verdict of the test alone.
const MissedFile = "missed-targets.txt"

// MissedWhileBusy is the line of MissedFile that makes the verdict unknown instead of invalid. It
// is stored, so its text must not change.
const MissedWhileBusy = "the machine was too busy during the challenge"

// ParseMissed returns the lines of MissedFile, and the verdict that they lead to.
func ParseMissed(text []byte) (missed []string, verdict checker.Verdict) {
	missed = strings.Split(strings.TrimSpace(string(text)), "\n")
	if slices.Contains(missed, MissedWhileBusy) {
		return missed, checker.Unknown
	}
	return missed, checker.Invalid
}
