// Package datadir finds a node's data directory, and reads and writes the small files that the node
// keeps there beside its log (files.go). Each of them has a checksum (checksum.go).
//
// The value of --data-dir may have the placeholder {node}. Maelstrom gives all nodes the same
// arguments, so only a placeholder can give each node a directory of its own.
package datadir

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
)

// Placeholder stands for the id of the node.
const Placeholder = "{node}"

// braced matches a placeholder, and the common misspellings of one: another word, a missing or
// doubled brace, or a shell variable that was not expanded.
var braced = regexp.MustCompile(`\$?\{+[^{}/]*\}*|[^{}/]*\}+`)

// meansNode matches text in braces that is empty, or has only words for a node's id.
var meansNode = regexp.MustCompile(`(?i)^([${} _.-]|nodes?|id|name)*$`)

// IsTemplate reports whether Expand gives each node its own directory.
func IsTemplate(path string) bool {
	return strings.Contains(path, Placeholder) && !holdsData(path)
}

// Check rejects a misspelled placeholder, with which all nodes would share one directory. In a path
// without the placeholder, any other text in braces is part of a name, as in releases 1 and 2.
func Check(path string) error {
	for _, found := range braced.FindAllString(path, -1) {
		isPlaceholder := meansNode.MatchString(found) || strings.Contains(path, Placeholder)
		if isPlaceholder && found != Placeholder && !holdsData(path) {
			return fmt.Errorf("--data-dir: unknown placeholder %q: the only one is %s",
				found, Placeholder)
		}
	}
	return nil
}

// Expand returns path with the node's id in place of each placeholder. The id comes from the init
// message, so Expand rejects one that could lead to another directory.
func Expand(path, id string) (string, error) {
	if !IsTemplate(path) {
		return path, nil
	}
	if !isFileName(id) {
		return "", fmt.Errorf("--data-dir: node id %q cannot replace %s: it is not a file name",
			id, Placeholder)
	}
	return strings.ReplaceAll(path, Placeholder, id), nil
}

// Absolute returns the absolute form of a path for a message, or the path if that is unknown.
func Absolute(path string) string {
	if absolute, err := filepath.Abs(path); err == nil {
		return absolute
	}
	return path
}

func isFileName(id string) bool {
	return id != "." && filepath.IsLocal(id) && !strings.ContainsAny(id, "/\\\x00")
}

// holdsData reports whether path, as it is written, is a directory that is not empty. Such a path
// is taken literally: earlier releases had no placeholder, and may have stored data there.
func holdsData(path string) bool {
	entries, _ := os.ReadDir(path)
	return len(entries) > 0
}
