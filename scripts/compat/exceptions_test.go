package compat_test

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// exceptionsFile lists a release's exceptions, if it has any. README.md describes the format.
const exceptionsFile = "exceptions.txt"

// exception is a test of a release that fails today, or a file of tests that does not compile.
type exception struct {
	pkg  string // one of testedPackages
	name string // of a file, or of a test or subtest as go test prints it
}

func (e exception) String() string { return e.pkg + " " + e.name }

var exceptionLine = regexp.MustCompile(`^(\S+) (\w+_test\.go|(?:Test|Example|Fuzz)\w*(?:/\S+)?)$`)

// parseExceptions reads groups of exceptions, each directly followed by its indented reason.
func parseExceptions(text string) ([]exception, error) {
	var exceptions []exception
	needsReason := false
	for i, line := range strings.Split(text+"\n", "\n") {
		if strings.TrimSpace(line) == "" {
			if needsReason {
				return nil, fmt.Errorf("line %d: an indented reason must follow", i)
			}
			continue
		}
		if line[0] == ' ' || line[0] == '\t' {
			needsReason = false
			continue
		}
		fields := exceptionLine.FindStringSubmatch(line)
		if fields == nil {
			return nil, fmt.Errorf("line %d: want PACKAGE TEST or PACKAGE FILE, got %q", i+1, line)
		}
		e := exception{fields[1], fields[2]}
		if !slices.Contains(testedPackages, e.pkg) {
			return nil, fmt.Errorf("line %d: %s is not one of %v", i+1, e.pkg, testedPackages)
		}
		if slices.Contains(exceptions, e) {
			return nil, fmt.Errorf("line %d: %s is listed twice", i+1, e)
		}
		exceptions, needsReason = append(exceptions, e), true
	}
	return exceptions, nil
}

func TestParseExceptionsRejectsBadLines(t *testing.T) {
	for text, want := range map[string]string{
		"kv TestB":                    "reason must follow",
		"kv TestB\n\t\n":              "reason must follow",
		"kv TestB\n\nkv TestC\n  Why": "reason must follow",
		"kv\n  Why":                   "want PACKAGE",
		"kv Test.*\n  Why":            "want PACKAGE",
		"kv ../a_test.go\n  Why":      "want PACKAGE",
		"wal TestB\n  Why":            "not one of",
		"kv TestA\n  Why":             "listed twice",
	} {
		_, err := parseExceptions("kv TestA\n  Why\n" + text)
		if !regexp.MustCompile("^line 3: .*" + want).MatchString(fmt.Sprint(err)) {
			t.Errorf("%q: got %v, want %q for line 3", text, err, want)
		}
	}
}

func FuzzParseExceptions(f *testing.F) {
	f.Add("kv TestA/b\nraft a_test.go\n  Two\n  lines\n\nraft/driver Example\n\tWhy\n")
	f.Fuzz(func(t *testing.T, text string) {
		exceptions, _ := parseExceptions(text)
		var written strings.Builder
		for _, e := range exceptions {
			fmt.Fprintf(&written, "%s\n  Why\n", e)
		}
		again, err := parseExceptions(written.String())
		if err != nil || !slices.Equal(again, exceptions) {
			t.Errorf("%q was read back as %q, %v", exceptions, again, err)
		}
	})
}
