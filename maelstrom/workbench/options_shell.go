package workbench

import (
	"strings"
)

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
