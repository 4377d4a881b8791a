package main

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// A row is one line of the table: a node with one habit, and the official tool's result for it.
type row struct {
	line     int // counted from 0
	node     string
	message  string
	habit    string
	official string // an exit code, hang, or unrecorded
	reason   string // why maelraft differs, for a declared difference
	ours     string // maelraft's exit code, for a declared difference
}

const (
	hang       = "hang"
	unrecorded = "?"
)

var exitCodes = []string{"0", "1", "2", "254", "255"}

// grounds lists why a difference may be declared. Its reason starts with one of them.
var grounds = []string{"crash:", "hang:", "chance:"}

func parseTable(text string) ([]row, error) {
	var rows []row
	names := map[string]bool{}
	for i, line := range strings.Split(text, "\n") {
		fields := strings.Fields(line)
		if len(fields) == 0 || strings.HasPrefix(fields[0], "#") {
			continue
		}
		r, err := parseRow(fields)
		if err != nil {
			return nil, fmt.Errorf("line %d: %w", i+1, err)
		}
		if names[r.name()] {
			return nil, fmt.Errorf("line %d: %s is there twice", i+1, r.name())
		}
		r.line, names[r.name()] = i, true
		rows = append(rows, r)
	}
	return rows, nil
}

func parseRow(fields []string) (row, error) {
	if len(fields) < 4 {
		return row{}, errors.New("a row needs a node, a message type, a habit and an exit code")
	}
	r := row{node: fields[0], message: fields[1], habit: fields[2], official: fields[3]}
	if _, known := programs[r.node]; !known {
		return r, fmt.Errorf("unknown node %q", r.node)
	}
	if !slices.Contains(exitCodes, r.official) && r.official != hang && r.official != unrecorded {
		return r, fmt.Errorf("unknown exit code %q", r.official)
	}
	if rest := fields[4:]; len(rest) > 0 {
		if !isDeclaration(rest) {
			return r, fmt.Errorf("a difference needs an exit code, one of %q and a reason", grounds)
		}
		r.ours, r.reason = rest[0], strings.Join(rest[1:], " ")
	}
	_, err := parseHabit(r.habit)
	return r, err
}

func isDeclaration(words []string) bool {
	if len(words) < 3 {
		return false
	}
	return slices.Contains(exitCodes, words[0]) && slices.Contains(grounds, words[1])
}

func (r row) name() string { return r.node + " " + r.message + " " + r.habit }

// String returns the row as a line of the table.
func (r row) String() string {
	return strings.TrimSpace(fmt.Sprintf("%-18s %-25s %-29s %-4s %s %s",
		r.node, r.message, r.habit, r.official, r.ours, r.reason))
}

// expected returns the exit code that maelraft must give.
func (r row) expected() string {
	if r.ours != "" {
		return r.ours
	}
	return r.official
}

// arguments returns the words that follow "maelstrom test", given the path of this program.
//
// Every kind of operation must succeed once for a valid verdict, so the load must make that all but
// certain. The rarest are a successful cas in lin-kv, and an assign in kafka.
func (r row) arguments(self string) []string {
	workload := programs[r.node].workload
	load := "--time-limit 2 --rate 50"
	switch workload {
	case "lin-kv":
		load = "--time-limit 4 --rate 100"
	case "kafka":
		load = "--time-limit 4 --rate 300"
	}
	words := []string{"-w", workload, "--bin", self, "--node-count", "1", "--concurrency", "4"}
	return slices.Concat(words, strings.Fields(load), []string{"node", r.node, r.message, r.habit})
}
