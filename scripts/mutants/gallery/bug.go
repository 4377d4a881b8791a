package main

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// bug is a mutant: a change that removes one rule from the code. The .txt files list bugs as blocks
// of lines, separated by blank lines:
//
//	figure-8
//	Rule: Only entries of the current term are committed by counting (§5.4.2, Figure 8).
//	Bug: Any entry on a majority is committed, although it can still be overwritten.
//	Test: raft/core TestFigure8
//	In: raft/core Core.CommitTo
//	- if n > c.Commit && c.Log.Has(n, c.Term) {
//	+ if n > c.Commit {
//
// "In:" names a package and a function, so a bug stays valid when code moves between files. The "-"
// lines must occur exactly once in the function, ignoring indentation, and the "+" lines replace
// them. Without "-" lines, the "+" lines are inserted at the start of the function. An optional
// "Bench:" line gives the options of maelraft test with which `make bug` finds the bug. An optional
// "Masked:" line names the other rule of the node that keeps the bench from seeing the bug.
type bug struct {
	name, rule, effect string
	bench, masked      string
	number             int // from 1
	tests              []catcher
	edits              []edit
}

// testNames lists the tests that catch the bug.
func (b bug) testNames() string {
	var names []string
	for _, c := range b.tests {
		names = append(names, c.String())
	}
	return strings.Join(names, ", ")
}

// catcher is a test that catches a bug.
type catcher struct{ pkg, test string }

func (c catcher) String() string { return c.pkg + " " + c.test }

// edit replaces lines in a function.
type edit struct {
	pkg, function string
	old, new      []string
}

// load reads the bugs from all .txt files in a directory.
func load(dir string) (bugs []bug, err error) {
	files, err := filepath.Glob(filepath.Join(dir, "*.txt"))
	if err != nil {
		return nil, err
	}
	known := map[string]bool{}
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			return nil, err
		}
		for block := range bytes.SplitSeq(text, []byte("\n\n")) {
			b, err := parseBug(string(block))
			if err != nil {
				return nil, fmt.Errorf("%s: %w", filepath.Base(file), err)
			}
			if b.name == "" {
				continue // a heading
			}
			if known[b.name] {
				return nil, fmt.Errorf("duplicate bug %s", b.name)
			}
			known[b.name] = true
			b.number = len(bugs) + 1
			bugs = append(bugs, b)
		}
	}
	return bugs, nil
}

// parseBug reads the block of one bug.
func parseBug(block string) (b bug, err error) {
	for line := range strings.Lines(block) {
		line = strings.TrimRight(line, "\n")
		switch key, rest, _ := strings.Cut(line, " "); {
		case line == "" || key == "#":
		case b.name == "":
			b.name = line
		case !b.parseField(key, rest):
			return b, fmt.Errorf("%s: unexpected line %q", b.name, line)
		}
	}
	if b.name != "" && (b.rule == "" || b.effect == "" || len(b.tests) == 0 || len(b.edits) == 0) {
		return b, fmt.Errorf("%s: a bug needs Rule:, Bug:, Test: and In: lines", b.name)
	}
	return b, nil
}

// parseField parses a line after the bug's name, and reports whether it is valid.
func (b *bug) parseField(key, rest string) bool {
	one, two, _ := strings.Cut(rest, " ")
	switch key {
	case "Rule:":
		b.rule = rest
	case "Bug:":
		b.effect = rest
	case "Bench:":
		b.bench = rest
	case "Masked:":
		b.masked = rest
	case "Test:":
		b.tests = append(b.tests, catcher{one, two})
	case "In:":
		b.edits = append(b.edits, edit{pkg: one, function: two})
	case "-", "+":
		return b.change(key, rest)
	default:
		return false
	}
	return true
}

// change adds a "-" or "+" line to the current edit.
func (b *bug) change(sign, line string) bool {
	if len(b.edits) == 0 {
		return false
	}
	e := &b.edits[len(b.edits)-1]
	switch {
	case sign == "+":
		e.new = append(e.new, line)
	case len(e.new) > 0: // a "-" after a "+" starts another edit in the same function
		b.edits = append(b.edits, edit{pkg: e.pkg, function: e.function, old: []string{line}})
	default:
		e.old = append(e.old, line)
	}
	return true
}
