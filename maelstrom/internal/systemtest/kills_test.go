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
)

// These tests play Maelstrom, which names no directory, and runs one test at a time.

// asMaelstrom gives a test its own TMPDIR.
func asMaelstrom(t *testing.T) {
	programPath() // the build needs the usual one
	t.Setenv(testdir.Variable, "")
	t.Setenv("TMPDIR", t.TempDir())
}

// startTest starts and initializes the nodes of a new test.
func startTest(t *testing.T, command func() *exec.Cmd, ids ...string) *processes {
	p := &processes{network: newNetwork(t, 0, ids...)}
	p.busy = longWait
	p.launchAll(command)
	return p
}

func (p *processes) launchAll(command func() *exec.Cmd) {
	for _, id := range p.ids {
		p.launch(id, command())
	}
	p.init()
}

// killAll kills only the processes that the test has started, as Maelstrom does. A node behind a
// wrapper exits at the end of its input.
func (p *processes) killAll() {
	for _, node := range p.nodes {
		_ = node.Process.Kill()
	}
	for _, node := range p.nodes {
		_ = node.in.Close()
		_ = node.Wait() // its error reports the kill
	}
	p.nodes = nil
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
			asMaelstrom(t)
			command := func() *exec.Cmd { return exec.Command("sh", "-c", c.wrapper, programPath()) }
			p := startTest(t, command, c.ids...)
			defer p.killAll()
			for _, value := range []string{"1", "2", "3"} {
				p.wantOutcome("write_ok", "write", `"key":1,"value":`+value)
				p.killAll()
				p.launchAll(command)
				p.wantOutcome("read_ok "+value, "read", `"key":1`)
			}
			p.killAll()

			next := startTest(t, command, c.ids...)
			defer next.killAll()
			next.wantOutcome("20", "read", `"key":1`)
		})
	}
}

func TestUsersServiceSurvivesAKill(t *testing.T) {
	asMaelstrom(t)
	command := func() *exec.Cmd { return queueProgram() }
	p := startTest(t, command, "n1")
	defer p.killAll()
	p.wantOutcome("push_ok [7]", "push", `"item":7`)
	p.killAll()
	p.launchAll(command)
	p.wantOutcome("list_ok [7]", "list", "")
}

func TestNodeWithoutAnIDInInitWritesNoFile(t *testing.T) {
	asMaelstrom(t)
	p := &processes{network: newNetwork(t, 0, "n1")}
	p.launch("n1", exec.Command(programPath()))
	defer p.killAll()
	reply := p.expect("c1", 1)
	p.line("n1", initLine)
	if got := p.await(reply, longWait); got != "init_ok" {
		t.Fatalf("init: %s", got)
	}
	if files, _ := os.ReadDir(os.TempDir()); len(files) > 0 {
		t.Errorf("the node has created %v", files)
	}
}

// To the nodes, that looks like a new cluster, except for the numbers in init.
func TestNodesRefuseIfAllHaveLostTheirFiles(t *testing.T) {
	for _, ids := range [][]string{{"n1"}, three} {
		asMaelstrom(t)
		command := func() *exec.Cmd { return exec.Command(programPath()) }
		p := startTest(t, command, ids...)
		defer p.killAll()
		p.wantOutcome("write_ok", "write", `"key":1,"value":1`)
		p.killAll()
		t.Setenv("TMPDIR", t.TempDir())
		p.launchAll(command)
		p.want("11", "n1", "read", `"key":1`)
	}
}
