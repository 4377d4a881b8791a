package powercut

import (
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/tidwall/gjson"
)

var (
	bin   = flag.String("bin", "", "the absolute path of maelraft; without it, the tests skip")
	seeds = flag.Int("seeds", 1, "how many tests each node takes")
	cost  = flag.Bool("cost", false, "run TestCost")
)

// nodes has the arguments that select each of our nodes.
var nodes = map[string]string{"full": "", "minimal": "-- minimal"}

const underCuts = "--node-count 3 --rate 50 --time-limit 15 --raft " +
	"--nemesis power-cut,partition "

// syncsOfLogs has, for a file of each node, the sync of its log and a replacement without it.
var syncsOfLogs = map[string][2]string{
	"raft/wal/seal.go":             {"s.file.Sync()", "error(nil)"},
	"maelstrom/minimal/minimal.go": {"return n.journal.Sync()", "return nil"},
}

func TestNodesSurvivePowerCuts(t *testing.T) {
	dir := workDir(t)
	copyFile(t, *bin, dir+"/maelraft")
	for name, args := range nodes {
		for seed := 1; seed <= *seeds; seed++ {
			code, out := runBench(t, dir, seed, underCuts+args)
			if code != 0 || !strings.Contains(out, "power-cut)") {
				t.Errorf("the %s node, seed %d: exit code %d\n%s", name, seed, code, out)
			}
		}
	}
}

func TestNodesWithoutTheirSyncFail(t *testing.T) {
	dir := workDir(t)
	buildWithoutSyncs(t, dir)
	for name, args := range nodes {
		failed := 0
		for seed := 1; seed <= *seeds; seed++ {
			code, out := runBench(t, dir, seed, underCuts+args)
			if code == 1 && strings.Contains(out, "lost what was not synced") {
				failed++
				continue
			}
			t.Logf("the %s node, seed %d: exit code %d\n%s", name, seed, code, out)
		}
		t.Logf("the %s node is invalid in %d of %d tests", name, failed, *seeds)
		if 10*failed < 9**seeds {
			t.Errorf("the %s node passes too often", name)
		}
	}
}

// TestCost prints a figure, and checks none.
func TestCost(t *testing.T) {
	if !*cost {
		t.Skip("run make power-cut-cost")
	}
	dir := workDir(t)
	copyFile(t, *bin, dir+"/maelraft")
	medianWrite := func(seed int, fault string) float64 {
		const load = "--rate 100 --time-limit 60 --nemesis-interval 10"
		code, out := runBench(t, dir, seed, load+" --nemesis "+fault)
		results, err := os.ReadFile(filepath.Join(dir, "store", "latest", "results.json"))
		median := gjson.GetBytes(results, "figures.latency_ms.write.p50").Float()
		if code != 0 || median == 0 {
			t.Fatal(err, out)
		}
		return median
	}
	for seed := 1; seed <= 3; seed++ {
		kill, cut := medianWrite(seed, "kill"), medianWrite(seed, "power-cut")
		t.Logf("| %d | %.2f | %.2f | %.2f |", seed, kill, cut, cut/kill)
	}
}

func copyFile(t *testing.T, from, to string) {
	// A parallel test could fork while this process had the copy open, and so keep it busy.
	if out, err := exec.Command("cp", from, to).CombinedOutput(); err != nil {
		t.Fatal(err, string(out))
	}
}

// workDir returns a directory in which any user may write.
func workDir(t *testing.T) string {
	if *bin == "" {
		t.Skip("run make power-cut")
	}
	t.Parallel()
	dir := t.TempDir()
	if err := errors.Join(os.Chmod(filepath.Dir(dir), 0o755), os.Chmod(dir, 0o777)); err != nil {
		t.Fatal(err)
	}
	return dir
}

// buildWithoutSyncs builds maelraft into a directory, with the changes in syncsOfLogs.
func buildWithoutSyncs(t *testing.T, dir string) {
	root, err := filepath.Abs("../..")
	replace := map[string]string{}
	for file, change := range syncsOfLogs {
		source, readErr := os.ReadFile(filepath.Join(root, file))
		if strings.Count(string(source), change[0]) != 1 {
			t.Fatalf("%s must have %q once; %v", file, change[0], readErr)
		}
		changed := filepath.Join(dir, filepath.Base(file))
		text := strings.Replace(string(source), change[0], change[1], 1)
		err = errors.Join(err, os.WriteFile(changed, []byte(text), 0o644))
		replace[filepath.Join(root, file)] = changed
	}
	overlay, _ := json.Marshal(map[string]any{"Replace": replace})
	overlayFile := filepath.Join(dir, "overlay.json")
	err = errors.Join(err, os.WriteFile(overlayFile, overlay, 0o644))
	build := exec.Command("go", "build", "-overlay", overlayFile, "-o", dir+"/maelraft", ".")
	build.Dir = root
	if out, buildErr := build.CombinedOutput(); errors.Join(err, buildErr) != nil {
		t.Fatal(err, buildErr, string(out))
	}
}

// runBench tests a node of the maelraft in a directory.
func runBench(t *testing.T, dir string, seed int, flags string) (code int, output string) {
	t.Helper()
	code, stdout, stderr := runTest(t, dir, fmt.Sprintf("--bin ./maelraft --seed %d %s", seed, flags))
	return code, stdout + stderr
}

// campaign counts the verdicts and the power cuts of several tests.
type campaign struct {
	valid, invalid, cuts int
	output               string
}

func (c campaign) String() string {
	return fmt.Sprintf("%d valid, %d invalid, %d cuts", c.valid, c.invalid, c.cuts)
}

// runCampaign runs tests with the default power cuts, and the seeds from 1 on.
func runCampaign(t *testing.T, dir string, tests int, flags string) (c campaign) {
	t.Helper()
	var document string
	_, document, c.output = runTest(t, dir,
		fmt.Sprintf("--nemesis power-cut --seeds 1..%d --parallel 3 --json %s", tests, flags))
	for _, test := range gjson.Get(document, "stages.0.tests").Array() {
		switch test.Get("verdict").Str {
		case "valid":
			c.valid++
		case "invalid":
			c.invalid++
		}
		results, _ := os.ReadFile(test.Get("results").Str) // a test without a verdict may have none
		c.cuts += int(gjson.GetBytes(results, "faults.effective.power-cut").Int())
	}
	return c
}

// runTest runs the test command of the maelraft in a directory, as a user who is not root.
func runTest(t *testing.T, dir, flags string) (code int, stdout, stderr string) {
	t.Helper()
	cmd := exec.Command("./maelraft", strings.Fields("test --data-flag=--data-dir "+flags)...)
	var out, errs strings.Builder
	cmd.Dir, cmd.Stdout, cmd.Stderr = dir, &out, &errs
	if os.Geteuid() == 0 {
		const nobody = 65534
		user := &syscall.Credential{Uid: nobody, Gid: nobody}
		cmd.SysProcAttr = &syscall.SysProcAttr{Credential: user}
	}
	if err := cmd.Run(); cmd.ProcessState == nil {
		t.Fatal(err)
	}
	if strings.Contains(errs.String(), "power-cut is not available") {
		t.Skip(errs.String())
	}
	return cmd.ProcessState.ExitCode(), out.String(), errs.String()
}
