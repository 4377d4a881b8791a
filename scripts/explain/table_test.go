package explain

import (
	"path/filepath"
	"slices"
	"testing"
)

// A row is one run of the bench. Its regular expressions ignore case, and match text whose line
// breaks and indentation have become single spaces.
type row struct {
	name    string
	node    string // a file in testdata without .py, or "" for the built-in node
	options string // they override commonOptions
	linked  bool   // the binary runs under the name maelstrom
	source  string // a public question or note that describes the mistake

	exitCode int
	answer   string // matches the last screen from the result on
	followed string // advice that the node follows or cannot use: the screen must not match it
}

const (
	commonOptions = "--time-limit 2 --rate 50 --seed 1"
	echo          = "-w echo --node-count 1"
	// oneKill names the bench's own program, because without --bin its nodes get directories.
	oneKill = "--node-count 1 --nemesis kill --nemesis-interval 2 --time-limit 3 " +
		"--concurrency 30 --final-reads --bin /proc/self/exe"
)

const flushOrHandle = `flush|does it handle|(add|write|needs?) a handler`

var table = []row{
	// The start.
	{
		name: "no flush", node: "echo_no_flush", options: echo,
		exitCode: 255, answer: `closed its stdin.*flush`,
	},
	{
		name: "no newline", node: "echo_no_newline", options: echo,
		source:   "https://github.com/jepsen-io/maelstrom/issues/27",
		exitCode: 255, answer: `newline.*\{"`, followed: flushOrHandle,
	},
	{
		name: "init unanswered", node: "echo_init_unanswered", options: echo,
		source:   "https://github.com/jepsen-io/maelstrom/pull/43",
		exitCode: 255, answer: `n0 did not answer init`, followed: `flush`,
	},

	// Crashes and traces.
	{
		name: "crash", node: "echo_crash", options: echo,
		exitCode: 255, answer: `(ended|exit|crash).*KeyError`, followed: flushOrHandle,
	},
	{
		name: "crash on a reply", node: "broadcast_ack_crash",
		options: "-w broadcast --node-count 3",
		source: "https://deamondev.github.io/posts/" +
			"dist-sys-challenges-part3b-multi-node-broadcast",
		exitCode: 255, answer: `(ended|exit|crash).*no handler for broadcast_ok`,
		followed: `flush|(forward|pass on) (each|every|what|the)\b`,
	},
	{
		name: "trace of a thread", node: "echo_handler_fails", options: echo,
		exitCode: 1, answer: `KeyError.*ends with this exception`,
	},

	// The built-in node survives a kill, with or without a directory.
	{name: "killed", options: oneKill, answer: `^Result: VALID`},
	{
		name: "killed with a directory", options: oneKill + " --data-flag=--data-dir",
		answer: `^Result: VALID`,
	},

	// A valid run fits on one screen.
	{name: "correct", node: "echo_correct", options: echo, answer: `^Result: VALID`},
	{
		name:    "leader cut off",
		options: "--node-count 3 --time-limit 3 --nemesis leader-cut --nemesis-interval 1",
		answer:  `^Result: VALID`,
	},

	// Each way in which a run through the link ends with an answer.
	{
		name: "link: invalid", linked: true, node: "echo_handler_fails", options: echo,
		exitCode: 1, answer: `^Result: INVALID .*KeyError.* Analysis invalid! \S+ \S+$`,
	},
	{
		name: "link: unknown", linked: true, node: "echo_correct",
		options:  "-w txn-list-append --node-count 1 --rate 0",
		exitCode: 2, answer: `^Result: UNKNOWN .*no transaction committed.* found\. \S+$`,
	},
	{
		name: "link: crash", linked: true, node: "echo_crash", options: echo,
		exitCode: 255, answer: `^Result: NO VERDICT .*KeyError.* --seed 1$`,
	},
	{
		name: "link: no newline", linked: true, node: "echo_no_newline", options: echo,
		exitCode: 255, answer: `^Result: NO VERDICT .*newline.* --seed 1$`,
	},
}

func (r row) file() string { return filepath.Join("testdata", r.node+".py") }

func TestTableMatchesFiles(t *testing.T) {
	files, _ := filepath.Glob("testdata/*.py") // the pattern is well formed
	for _, file := range files {
		if !slices.ContainsFunc(table, func(r row) bool { return r.file() == file }) {
			t.Errorf("no row runs %s", file)
		}
	}
	for _, r := range table {
		if r.node != "" && !slices.Contains(files, r.file()) {
			t.Errorf("%s: there is no %s", r.name, r.file())
		}
	}
}
