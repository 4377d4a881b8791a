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
		if n := typos(typed, name); n < least {
			best, least = name, n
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
	return typos(strings.ToLower(typed), strings.ToLower(name)) <= edits
}

// typos is the edit distance of two words, in which a swap of adjacent letters counts as one edit.
func typos(a, b string) int {
	d := make([][]int, len(a)+1) // d[i][j] is the distance from a[:i] to b[:j]
	for i := range d {
		d[i] = make([]int, len(b)+1)
		for j := range d[i] {
			switch {
			case i == 0 || j == 0:
				d[i][j] = i + j
			case a[i-1] == b[j-1]:
				d[i][j] = d[i-1][j-1]
			default:
				d[i][j] = 1 + min(d[i-1][j-1], d[i-1][j], d[i][j-1])
			}
			if min(i, j) >= 2 && a[i-1] == b[j-2] && a[i-2] == b[j-1] {
				d[i][j] = min(d[i][j], 1+d[i-2][j-2])
			}
		}
	}
	return d[len(a)][len(b)]
}
