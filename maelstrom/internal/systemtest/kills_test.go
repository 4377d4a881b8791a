//go:build unix

package systemtest

import (
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"maelraft/internal/base/testdir"
	"maelraft/internal/testkit/short"
)

// These tests play Maelstrom, which names no directory. Each has its own TMPDIR.

// asMaelstrom returns a function that makes a command line in the environment of Maelstrom.
func asMaelstrom(tmp string, command func(...string) *exec.Cmd) func() *exec.Cmd {
	return func() *exec.Cmd {
		cmd := command()
		cmd.Env = append(cmd.Env, testdir.Variable+"=", "TMPDIR="+tmp)
		return cmd
	}
}

// startTest starts and initializes the nodes of a new test.
func startTest(t *testing.T, command func() *exec.Cmd, ids ...string) *processes {
	p := newProcesses(t, ids...)
	p.launchAll(command)
	return p
}

func (p *processes) launchAll(command func() *exec.Cmd) {
	for _, id := range p.ids {
		p.launch(id, command())
	}
	p.init()
}

// wantOutcome is want at n1. It repeats the request while a busy machine delays the election.
func (p *processes) wantOutcome(want, kind, members string) {
	p.t.Helper()
	end := time.Now().Add(longWait)
	got := p.ask("n1", kind, members)
	for slices.Contains([]string{"0", "11", "13"}, got) && time.Now().Before(end) {
		got = p.ask("n1", kind, members)
	}
	if got != want {
		p.t.Fatalf("%s %s: got %q, want %q", kind, members, got, want)
	}
}

func TestWriteSurvivesAKillOfAllNodesButNotItsTest(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name, wrapper string
		ids           []string
	}{
		{"three nodes", `exec "$0"`, three},
		{"one node", `exec "$0" --snapshot-entries 2`, []string{"n1"}},
		{"two wrappers", `sh -c '"$0"; exit' "$0"; exit`, three},
		{"a wrapper that filters stdin", `cat | "$0"`, []string{"n1"}},
		{"a wrapper that filters stdout", `"$0" | cat`, []string{"n1"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			if runtime.GOOS != "linux" && !strings.HasPrefix(c.wrapper, "exec") {
				t.Skip("only Linux shows which ancestors are wrappers")
			}
			t.Parallel()
			command := asMaelstrom(t.TempDir(), func(...string) *exec.Cmd {
				node := program()
				shell := exec.Command("sh", "-c", c.wrapper, node.Path)
				shell.Env = node.Env
				return shell
			})
			p := startTest(t, command, c.ids...)
			for _, value := range []string{"1", "2", "3"}[:short.Runs(3)] {
				p.wantOutcome("write_ok", "write", `"key":1,"value":`+value)
				p.killAll()
				p.launchAll(command)
				p.wantOutcome("read_ok "+value, "read", `"key":1`)
			}
			p.killAll()

			next := startTest(t, command, c.ids...)
			next.wantOutcome("20", "read", `"key":1`)
		})
	}
}

func TestUsersServiceSurvivesAKill(t *testing.T) {
	t.Parallel()
	command := asMaelstrom(t.TempDir(), queueProgram)
	p := startTest(t, command, "n1")
	p.wantOutcome("push_ok [7]", "push", `"item":7`)
	p.killAll()
	p.launchAll(command)
	p.wantOutcome("list_ok [7]", "list", "")
}

func TestNodeWithoutAnIDInInitWritesNoFile(t *testing.T) {
	t.Parallel()
	tmp := t.TempDir()
	p := newProcesses(t, "n1")
	p.launch("n1", asMaelstrom(tmp, program)())
	reply := p.Node("n1").Expect("c1", 1)
	p.line("n1", initLine)
	if got := p.await(reply, longWait); got != "init_ok" {
		t.Fatalf("init: %s", got)
	}
	if files, _ := os.ReadDir(tmp); len(files) > 0 {
		t.Errorf("the node has created %v", files)
	}
}

// To the nodes, that looks like a new cluster, except for the numbers in init.
func TestNodesRefuseIfAllHaveLostTheirFiles(t *testing.T) {
	t.Parallel()
	for _, ids := range [][]string{{"n1"}, three} {
		p := startTest(t, asMaelstrom(t.TempDir(), program), ids...)
		p.wantOutcome("write_ok", "write", `"key":1,"value":1`)
		p.killAll()
		p.launchAll(asMaelstrom(t.TempDir(), program))
		p.want("11", "n1", "read", `"key":1`)
	}
}
