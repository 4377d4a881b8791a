package history

import (
	"bufio"
	"errors"
	"io"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// This file reads the options of a test from the start of Jepsen's log. The log has the command
// line, and then the map of the test, which also has the defaults and therefore wins.

// TestOptions are the options of a Jepsen test that affect its verdict. An option that the log does
// not record has its zero value.
type TestOptions struct {
	// Maelstrom is set if the test ran a node's binary, as only Maelstrom's tests do.
	Maelstrom bool
	Workload  string
	Models    []string
	// Availability is "total" or a fraction.
	Availability string
	Nodes        []string
	// Concurrency is the number of client threads.
	Concurrency int
}

// ReadTestOptions reads the options from jepsen.log. It stops where the options end.
func ReadTestOptions(log io.Reader) (TestOptions, error) {
	in, err := plainText(log, MaxBytes)
	if err != nil {
		return TestOptions{}, err
	}
	var t testLog
	lines := bufio.NewScanner(in)
	lines.Buffer(nil, MaxEventBytes)
	for t.part != afterTestMap && lines.Scan() {
		t.addLine(lines.Text())
	}
	if errors.Is(lines.Err(), bufio.ErrTooLong) {
		return t.options, errLineTooLong
	}
	return t.options, lines.Err()
}

// logPart is the part of a log that the next line belongs to.
type logPart int

const (
	beforeTestMap logPart = iota
	inCommandLine
	inTestMap
	afterTestMap
)

var (
	commandLineStart = regexp.MustCompile(`jepsen\.core\W+Command line`)
	// testMapEntry matches an entry of the test's map. Those of nested maps are indented further.
	testMapEntry = regexp.MustCompile(`^[{ ]:([\w?-]+)(.*)`)
	// shellWord matches an argument, which Jepsen quotes if it has a blank.
	shellWord = regexp.MustCompile(`"(\\.|[^"\\])*"|[^\s\pZ]+`)
)

// testLog collects the options from the lines of a log. The map is what Clojure prints, which is
// more than EDN, so testLog relies on its indentation instead of parsing it.
type testLog struct {
	options TestOptions
	part    logPart
	// key and words are the current entry of the map, which may span lines.
	key   string
	words []string
}

func (t *testLog) addLine(line string) {
	switch {
	case t.part == afterTestMap:
	case t.part == inTestMap:
		t.addMapLine(line)
	case t.part == inCommandLine:
		t.addCommandLine(line)
		t.part = beforeTestMap
	case testStart.MatchString(line):
		t.part = inTestMap
	case commandLineStart.MatchString(line):
		t.part = inCommandLine
	}
}

func (t *testLog) addMapLine(line string) {
	if entry := testMapEntry.FindStringSubmatch(line); entry != nil {
		t.key, t.words, line = entry[1], nil, entry[2]
	} else if !strings.HasPrefix(line, " ") {
		t.part = afterTestMap
		return
	}
	t.words = append(t.words, ednWords(line)...)
	t.options.set(t.key, t.words)
}

func (t *testLog) addCommandLine(line string) {
	args := shellWord.FindAllString(line, -1)
	if end := slices.Index(args, "--"); end >= 0 {
		args = args[:end] // the rest is for the node
	}
	for i, arg := range args {
		flag, value, hasValue := strings.Cut(strings.Trim(arg, `"`), "=")
		if !hasValue && i+1 < len(args) {
			value = args[i+1]
		}
		switch flag {
		case "-w":
			t.options.set("workload", ednWords(value))
		case "--bin", "--workload", "--consistency-models", "--availability":
			t.options.set(strings.TrimPrefix(flag, "--"), ednWords(value))
		}
	}
}

// ednWords returns the scalars of a text without their quotes and colons. It omits nil.
func ednWords(text string) []string {
	words := strings.FieldsFunc(text, func(r rune) bool {
		return strings.ContainsRune(" \t,:\"#[](){}", r)
	})
	return slices.DeleteFunc(words, func(word string) bool { return word == "nil" })
}

// set records an option, if it is one that affects the verdict.
func (o *TestOptions) set(name string, words []string) {
	first := ""
	if len(words) > 0 {
		first = words[0]
	}
	switch name {
	case "bin":
		o.Maelstrom = true
	case "workload":
		o.Workload = first
	case "consistency-models":
		o.Models = words
	case "availability":
		o.Availability = first
	case "nodes":
		o.Nodes = words
	case "concurrency":
		o.Concurrency, _ = strconv.Atoi(first) // otherwise it is inferred
	}
}
