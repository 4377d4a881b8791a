package main

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

const survivorsDir = "scripts/mutants/guards/survivors"

// kinds are the kinds of reasons. README.md defines them.
var kinds = []string{"implied", "cost", "text", "elsewhere"}

// reason says why a mutant may survive.
type reason struct {
	kind      string
	pkg, test string // for the kind elsewhere
}

var (
	reasonStart = regexp.MustCompile(`^\s+(` + strings.Join(kinds, "|") + `): (\S.*)`)
	namedTest   = regexp.MustCompile(`^(\S+) (Test\w+)`)
)

// loadSurvivors returns the reasons by the names of their conditions, which must all exist.
func loadSurvivors(conditions []condition) (map[string]reason, error) {
	listed := map[string]reason{}
	files, _ := filepath.Glob(survivorsDir + "/*.txt")
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err == nil {
			err = parseSurvivors(string(text), listed)
		}
		if err != nil {
			return nil, fmt.Errorf("%s: %w", file, err)
		}
	}
	var errs []error
	for _, name := range slices.Sorted(maps.Keys(listed)) {
		if !slices.ContainsFunc(conditions, func(c condition) bool { return c.name == name }) {
			errs = append(errs, fmt.Errorf("%s lists %q, which does not exist", survivorsDir, name))
		}
	}
	return listed, errors.Join(errs...)
}

// parseSurvivors adds the entries of a list. An indented reason follows each group of names.
func parseSurvivors(text string, listed map[string]reason) error {
	var names []string
	isInReason := false
	text = strings.TrimPrefix(text, "\ufeff")
	for i, line := range strings.Split(text+"\n", "\n") {
		line = strings.TrimRight(line, " \t\r")
		switch {
		case strings.HasPrefix(line, "#"):
		case reasonStart.MatchString(" "+line) && !reasonStart.MatchString(line):
			return fmt.Errorf("line %d: a reason must be indented", i+1)
		case line != "" && line == strings.TrimLeft(line, " \t"):
			if _, ok := listed[line]; ok || slices.Contains(names, line) {
				return fmt.Errorf("line %d: %q is listed twice", i+1, line)
			}
			names = append(names, line)
		case len(names) > 0:
			r, err := parseReason(line)
			if err != nil {
				return fmt.Errorf("line %d: %w", i+1, err)
			}
			for _, name := range names {
				listed[name] = r
			}
			names, isInReason = nil, true
		case line == "":
			isInReason = false
		case !isInReason:
			return fmt.Errorf("line %d: a name must not be indented", i+1)
		}
	}
	return nil
}

func parseReason(line string) (reason, error) {
	match := reasonStart.FindStringSubmatch(line)
	if match == nil {
		return reason{}, fmt.Errorf(`want an indented "KIND: reason", with a kind of %q`, kinds)
	}
	if match[1] != "elsewhere" {
		return reason{kind: match[1]}, nil
	}
	named := namedTest.FindStringSubmatch(match[2])
	if named == nil {
		return reason{}, errors.New(`want "elsewhere: PACKAGE TestName"`)
	}
	return reason{match[1], named[1], named[2]}, nil
}
