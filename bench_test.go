package main

import (
	"encoding/json"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"

	"maelraft/internal/testkit/short"
	"maelraft/internal/testkit/testseed"
)

// Each lesson's scenario takes, on our node, all the steps that its captions describe.
func TestLessonsInRealTime(t *testing.T) {
	short.Skip(t, "the lessons run in real time, for ten seconds")
	t.Parallel()
	var lessons sync.WaitGroup // they mostly wait, so all run at once
	for _, name := range []string{
		"election", "split-vote", "leader-cut-off", "log-repair", "figure-8", "stale-read",
		"snapshot",
	} {
		cmd := maelraft("learn", name, "--store", t.TempDir(), "--seed", testseed.Text(t))
		var stderr strings.Builder
		cmd.Stderr = &stderr
		lessons.Go(func() {
			path, err := cmd.Output()
			page, _ := os.ReadFile(strings.TrimSpace(string(path)))
			if err != nil || !strings.Contains(string(page), "raft/core/") {
				t.Errorf("%s: %v, and %q has no captions; stderr: %s", name, err, path, &stderr)
			}
		})
	}
	lessons.Wait()
}

// Each test names a temporary directory of its own, which ends with it. So the tests of a campaign
// share nothing.
func TestTemporaryDirectoryLastsAsLongAsItsTest(t *testing.T) {
	t.Parallel()
	at := t.TempDir()
	script := "#!/bin/sh\necho \"$MAELRAFT_TMPDIR\" >>\"$TMPDIR/named\"\nexec \"$NODE\"\n"
	if err := os.WriteFile(filepath.Join(at, "wrapper"), []byte(script), 0o700); err != nil {
		t.Fatal(err)
	}
	cmd := maelraftIn(at, "test", "--bin", "./wrapper", "--node-count", "1", "--time-limit", "0.3",
		"--seed", "1", "--test-count", "2", "--watch-leader", "off")
	cmd.Env = append(cmd.Env, "TMPDIR="+at, "NODE="+self)
	out, _ := cmd.CombinedOutput() // a busy machine may leave no verdict
	named := strings.Fields(readFile(t, at, "named"))
	if len(named) == 0 || len(named) != len(slices.Compact(slices.Clone(named))) {
		t.Fatalf("the nodes got the directories %q\n%s", named, out)
	}
	if left, err := os.ReadDir(filepath.Dir(named[0])); err != nil || len(left) > 0 {
		t.Errorf("the tests have left %v, %v", left, err)
	}
}

func TestNodesShareAWorkingDirectoryOnlyWithQuirks(t *testing.T) {
	t.Parallel()
	const script = `mkdir mine || echo shared >>"$TMPDIR/found"; exec "$NODE"`
	for flag, want := range map[string]bool{"--test-count=2": false, "--maelstrom-quirks": true} {
		at := t.TempDir()
		cmd := maelraftIn(at, "test", flag, "--bin", "/bin/sh", "--nodes", "probe0,n1",
			"--time-limit", "0.3", "--", "-c", script)
		cmd.Env = append(cmd.Env, "TMPDIR="+at, "NODE="+self)
		out, _ := cmd.CombinedOutput() // a busy machine may leave no verdict
		if _, err := os.Stat(filepath.Join(at, "found")); (err == nil) != want {
			t.Errorf("%s: want a shared directory: %t\n%s", flag, want, out)
		}
	}
}

// With the kill nemesis, the bench gives our own node a data directory by default.
func TestKillsOutOfTheBoxInRealTime(t *testing.T) {
	short.Skip(t, "it runs a cluster for seconds of real time")
	t.Parallel()
	at := t.TempDir()
	store := filepath.Join(at, "store")
	// The nodes run elsewhere, and must find their data all the same.
	cmd := maelraftIn(at, "test", "--node-count", "3", "--time-limit", "2",
		"--nemesis", "kill,partition", "--nemesis-interval", "0.4",
		"--seed", "1", "--store", "store",
		"--final-reads") // so it waits for the nodes that it has killed last
	// A busy machine may leave no time for an operation of each kind, which is not valid either.
	told, err := cmd.CombinedOutput()
	switch text := string(told); {
	case strings.Contains(text, "Result: NO VERDICT") &&
		strings.Contains(text, "no idle CPU time"):
		t.Skipf("this machine is too busy:\n%s", told)
	case !strings.Contains(text, "Checker: no anomalies found\n"):
		t.Fatalf("%v\n%s", err, told)
	}
	dirs, err := filepath.Glob(filepath.Join(store, "latest", "node-data", "n*"))
	if err != nil || len(dirs) != 3 {
		t.Fatalf("data directories: %q, %v", dirs, err)
	}
	run, err := os.Readlink(filepath.Join(store, "latest"))
	if err != nil {
		t.Fatal(err)
	}
	restarted := false
	for _, dir := range dirs {
		out, err := maelraft("inspect", dir).CombinedOutput()
		if err != nil || !strings.Contains(string(out), "cluster "+filepath.Base(run)) {
			t.Errorf("inspect %s: %v\n%s", dir, err, out)
		}
		restarted = restarted || !strings.Contains(string(out), "run 1\n")
	}
	if !restarted {
		t.Errorf("no node was killed and started again\n%s", told)
	}
}

// With --json, stdout has a document even if the options are not valid.
func TestJSONOfRefusedOptions(t *testing.T) {
	t.Parallel()
	for _, args := range []string{"--challenge raft --bin ./nope", "--latency-dist odd", "--bin="} {
		cmd := maelraft(strings.Fields("test --json " + args)...)
		if out, _ := cmd.Output(); !strings.Contains(string(out), `"exit_code": 254`) {
			t.Errorf("%s: stdout is %q", args, out)
		}
	}
}

// The warning is on stderr, because a script reads stdout.
func TestRepeatedPlanWarns(t *testing.T) {
	t.Parallel()
	for flags, want := range map[string]bool{"": false, "--nemesis-plan ignored.txt": true} {
		// The last flag is refused after the warning, so no node starts.
		args := "test --json --quiet " + flags + " --nemesis-plan " + os.DevNull + " --parallel 2"
		cmd, stderr := maelraft(strings.Fields(args)...), &strings.Builder{}
		cmd.Stderr = stderr
		out, _ := cmd.Output()
		warns := strings.Contains(stderr.String(), "only the last one counts: "+os.DevNull)
		if warns != want || !json.Valid(out) {
			t.Errorf("%s: stdout is %q, and stderr %q", args, out, stderr)
		}
	}
}

// Under the name maelstrom, and as maelraft maelstrom, the first line says what the program is and
// the exit codes are the official tool's.
func TestMaelstromName(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		line, says string
		code       int
	}{
		{"maelstrom", "Commands:", 254},
		{"maelstrom check", "Commands:", 254},
		{"maelstrom doc", "broadcast_ok", 0},
		{"maelstrom test -h", "seconds. Default: 60.", 0},
		{"maelstrom test -w echo", "--bin", 254},
		{"maelstrom test -w echo --bin absent", "absent", 255},
		{"maelraft maelstrom --help", "--nodes-file", 0},
		{"maelraft maelstrom test -w echo --bin absent -- --fast", "absent --fast", 255},
	} {
		cmd := maelraft()
		cmd.Args, cmd.Dir = strings.Fields(c.line), t.TempDir()
		out, _ := cmd.CombinedOutput()
		if text := string(out); cmd.ProcessState.ExitCode() != c.code ||
			!strings.HasPrefix(text, "This is maelraft, not Jepsen") ||
			!strings.Contains(text, c.says) {
			t.Errorf("%s: %v, want %d and %q:\n%s", c.line, cmd.ProcessState, c.code, c.says, text)
		}
	}
}

// The script that records the official verdicts refuses a link to maelraft.
func TestOfficialScriptRefusesLink(t *testing.T) {
	t.Parallel()
	if runtime.GOOS == "windows" {
		t.Skip("the script needs bash and symbolic links")
	}
	// A copy of the script runs, so that a failure cannot overwrite the results.
	dir := t.TempDir()
	script, link := filepath.Join(dir, "scripts", "maelstrom.sh"), filepath.Join(dir, "maelstrom")
	text, err := os.ReadFile("scripts/maelstrom.sh")
	err = errors.Join(err, os.Mkdir(filepath.Dir(script), 0o700), os.WriteFile(script, text, 0o600),
		os.Symlink(self, link))
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command("bash", script)
	cmd.Env = append(os.Environ(), beMain+"=1", "MAELSTROM="+link)
	if out, err := cmd.CombinedOutput(); err == nil ||
		!strings.Contains(string(out), "is maelraft") {
		t.Errorf("%v: %s", err, out)
	}
}

// Package bench tests search and replay on other programs. These tests need our node.

// virtualPass is the outcome of search or replay with --json and exit code 0.
type virtualPass struct {
	Store    string
	Coverage struct{ Elections, Commits, Restarts int }
	text     string // on stderr
}

func passVirtual(t *testing.T, command string, args ...string) (r virtualPass) {
	t.Helper()
	cmd := maelraft(append([]string{command, "--json", "--store", t.TempDir()}, args...)...)
	var text strings.Builder
	cmd.Stderr = &text
	document, err := cmd.Output()
	if err == nil {
		err = json.Unmarshal(document, &r)
	}
	if err != nil {
		t.Fatalf("%v; stdout: %s\nstderr: %s", err, document, &text)
	}
	r.text = text.String()
	return r
}

func (r virtualPass) expect(t *testing.T, texts ...string) {
	t.Helper()
	for _, text := range texts {
		if !strings.Contains(r.text, text) {
			t.Errorf("want %q in:\n%s", text, r.text)
		}
	}
}

func TestSearchDefaultsToTheBuiltInNode(t *testing.T) {
	short.Skip(t, "each restart of a node starts a process")
	t.Parallel()
	r := passVirtual(t, "search", "--seed", "1", "--clusters", "4")
	r.expect(t, "of the built-in node", "Played: 4 clusters, and 32 for retries,",
		"14 of Raft's 14 rules")
	if c := r.Coverage; c.Elections == 0 || c.Commits == 0 || c.Restarts == 0 {
		t.Errorf("the coverage is %+v", c)
	}
}

func TestReplayDefaultsToTheBuiltInNode(t *testing.T) {
	short.Skip(t, "a replay starts dozens of processes")
	t.Parallel()
	const schedule = `{"version":1,"seed":1,"nodes":3,"disks":true,"actions":[
{"id":1,"do":"wake","node":"n0"},
{"id":2,"do":"deliver","node":"n1","src":"n0","type":"request_vote","cause":1},
{"id":3,"do":"restart","node":"n1"}]}`
	file := filepath.Join(t.TempDir(), "schedule.json")
	if err := os.WriteFile(file, []byte(schedule), 0o600); err != nil {
		t.Fatal(err)
	}
	r := passVirtual(t, "replay", file, "--", "--reads", "lease")
	r.expect(t, "3. n1 crashes and restarts", " replay "+r.Store+" -- --reads lease\n")
	if log := readFile(t, r.Store, "node-logs/n1.log"); strings.Count(log, "leases=true") != 2 {
		t.Errorf("the flag must reach both starts of the node:\n%s", log)
	}
}
