// Package suggest finds the name that a user probably meant to type.
package suggest

import (
	"slices"
	"strings"
)

// maxTypos is the largest edit distance at which a name is still suggested.
const maxTypos = 2

// DidYouMean returns " (did you mean NAME?)" for the name that was probably meant, or "". That is a
// name of which typed is a misspelling, or else the first one that has typed as a word.
func DidYouMean(typed string, names []string) string {
	typed = strings.ToLower(typed)
	best, least := "", min(maxTypos, len(typed)/2)+1 // all short names are near each other
	for _, name := range names {
		for least > 0 && isWithin(typed, name, least-1) {
			best = name
			least--
		}
	}
	for _, name := range names {
		if best == "" && slices.Contains(strings.Split(name, "-"), typed) {
			best = name
		}
	}
	if best == "" {
		return ""
	}
	return " (did you mean " + best + "?)"
}

// IsTypo reports whether some edits turn typed into a name, in any case. A short name allows fewer,
// because all short names are near each other.
func IsTypo(typed, name string, edits int) bool {
	edits = min(edits, len(name)/3)
	if len(typed) > len(name)+edits { // typed may be very long
		return false
	}
	return isWithin(strings.ToLower(typed), strings.ToLower(name), edits)
}

// isWithin reports whether a few edits turn one word into another. A swap of adjacent letters
// is one edit. It allocates nothing, because a request may have many thousands of unknown names.
func isWithin(a, b string, edits int) bool {
	for a != "" && b != "" && a[0] == b[0] {
		a, b = a[1:], b[1:]
	}
	if a == "" || b == "" {
		return len(a)+len(b) <= edits
	}
	if edits == 0 {
		return false
	}
	isSwap := min(len(a), len(b)) >= 2 && a[0] == b[1] && a[1] == b[0]
	if isSwap && isWithin(a[2:], b[2:], edits-1) {
		return true
	}
	return isWithin(a[1:], b[1:], edits-1) || isWithin(a[1:], b, edits-1) ||
		isWithin(a, b[1:], edits-1)
}
