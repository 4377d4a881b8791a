package stderr

import (
	"regexp"
	"strings"
)

// Findings store what they quote of stderr as plain lines, so a display recognizes those lines by
// their form. Stored runs have the same forms, which therefore must not change.

const cited = " printed on stderr: "

var citation = regexp.MustCompile(`^\S+` + cited)

// Cite returns the line of evidence that quotes an exception of a node that has kept running.
func Cite(node, exception string) string { return node + cited + exception }

// IsCitation reports whether Cite has written a line.
func IsCitation(line string) bool { return citation.MatchString(line) }

// IsExcerpt reports whether a line of a quotation ends with the node's words, and not with a
// sentence of the bench.
func IsExcerpt(line string) bool { return IsSummary(line) || strings.HasPrefix(line, "  ") }
