package workbench

import (
	"slices"
	"strings"
)

// maxTypos is the largest edit distance at which a name is still suggested.
const maxTypos = 2

// didYouMean returns " (did you mean NAME?)" for the name that was probably meant, or "". That is a
// name of which typed is a misspelling, or else the first one that has typed as a word.
func didYouMean(typed string, names []string) string {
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

// mangledFlag returns the flag that a word was before a web page or an editor replaced its hyphens
// with a dash, or "" if the word does not start with a dash.
func mangledFlag(word string) string {
	name := strings.TrimLeft(word, "–—")
	if name == word || name == "" {
		return ""
	}
	if name = strings.TrimLeft(name, "-"); len(name) == 1 {
		return "-" + name
	}
	return "--" + name
}

// typos is the edit distance of two words.
func typos(a, b string) int {
	row := make([]int, len(b)+1) // distances from the current prefix of a to each prefix of b
	for j := range row {
		row[j] = j
	}
	for i := range len(a) {
		diagonal := row[0]
		row[0] = i + 1
		for j := range len(b) {
			change := diagonal
			if a[i] != b[j] {
				change++
			}
			diagonal = row[j+1]
			row[j+1] = min(change, row[j]+1, row[j+1]+1)
		}
	}
	return row[len(b)]
}
