package systemtest

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"maelraft/internal/bench/check"
	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/cluster/network"
	"maelraft/internal/bench/result"
	"maelraft/internal/bench/result/resultfile"
	"maelraft/internal/bench/series/exit"
	"maelraft/internal/bench/store"
	"maelraft/internal/testkit/short"
)

// stubbornNode is an echo node that only SIGKILL ends. It logs each request before its reply.
const stubbornNode = `trap '' HUP INT TERM PIPE
exec 9>"$ALIVE"
n=0
while read -r line; do
	echo "handled $n" >&2
	n=$((n + 1))
	echo "$line" | sed 's/"src"/"DEST"/; s/"dest"/"src"/; s/"DEST"/"dest"/
		s/"msg_id"/"in_reply_to"/; s/"type":"[a-z]*/&_ok/'
done
exec sleep 120`

// job is the command maelraft test, in a process group of its own as under a shell.
type job struct {
	*exec.Cmd
	store  string
	output *os.File // stdout and stderr
	lines  *bufio.Scanner
	alive  *os.File // ends when all processes of the node have exited
}

// startJob tests a stubbornNode that a script starts. The command line begins with prefix.
func startJob(t *testing.T, prefix []string, script string, flags ...string) *job {
	check := func(err error) {
		if t.Helper(); err != nil {
			t.Fatal(err)
		}
	}
	j, fifo := &job{store: t.TempDir()}, filepath.Join(t.TempDir(), "alive")
	check(syscall.Mkfifo(fifo, 0o600))
	self, err := os.Executable()
	check(err)
	j.alive, err = os.OpenFile(fifo, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	check(err)
	output, input, err := os.Pipe()
	check(err)
	j.output, j.lines = output, bufio.NewScanner(output)

	args := slices.Concat(prefix, []string{self, "test", "--store", j.store},
		strings.Fields("-w echo --node-count 1 --rate 50 --log-stderr --bin /bin/sh"),
		flags, []string{"--", "-c", script})
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	j.Cmd = exec.CommandContext(ctx, args[0], args[1:]...)
	j.Env = append(os.Environ(), commandVariable+"=1", "NODE="+stubbornNode, "ALIVE="+fifo)
	j.Stdout, j.Stderr, j.SysProcAttr = input, input, &syscall.SysProcAttr{Setpgid: true}
	t.Cleanup(func() {
		cancel()
		j.Wait()
		j.output.Close()
		j.alive.Close()
	})
	check(j.Start())
	input.Close()
	return j
}

// await reads the output up to a line with a text.
func (j *job) await(t *testing.T, text string) {
	for j.lines.Scan() {
		if t.Log(j.lines.Text()); strings.Contains(j.lines.Text(), text) {
			return
		}
	}
	t.Fatalf("the output lacks %q", text)
}

func (j *job) signal(s syscall.Signal) { syscall.Kill(-j.Process.Pid, s) }

// finish waits for the command, and checks that the node has ended too.
func (j *job) finish(t *testing.T) {
	rest, _ := io.ReadAll(j.output) // the test may have closed it
	t.Logf("%s%v", rest, j.Wait())
	if j.ProcessState.Exited() { // then it has not left the node to its guard
		raw, _ := j.alive.SyscallConn()
		raw.Control(func(fd uintptr) {
			if _, err := syscall.Read(int(fd), make([]byte, 1)); err != nil {
				t.Errorf("a process of the node has outlived the bench: %v", err)
			}
		})
	}
	j.alive.SetReadDeadline(time.Now().Add(20 * time.Second))
	if _, err := io.ReadAll(j.alive); err != nil {
		t.Fatalf("a process of the node is alive: %v", err)
	}
}

// checkStored checks that each file of the run has its end, and that the exit code is the verdict.
func (j *job) checkStored(t *testing.T, stopped bool) {
	dir := filepath.Join(j.store, store.LatestLink)
	var r struct {
		Verdict checker.Verdict
		Reasons []string
	}
	decode(t, readFile(t, dir, resultfile.Name), &r)
	if strings.Contains(fmt.Sprint(r.Reasons), "was stopped") != stopped ||
		r.Verdict == checker.Invalid || j.ProcessState.ExitCode() != exit.Code(r.Verdict) {
		t.Errorf("%v with the result %v", j.ProcessState, r)
	}
	answered := strings.Count(readFile(t, dir, store.HistoryFile), `"type":"ok"`)
	for name, end := range map[string]string{
		result.PageFile:           "</html>",
		network.MessagesFile:      `{"note":`,
		store.LogsDir + "/n0.log": fmt.Sprintf("handled %d\n", answered),
	} {
		if !strings.Contains(readFile(t, dir, name), end) {
			t.Errorf("%s lacks %q", name, end)
		}
	}
	h, _, err := check.Read(filepath.Join(dir, store.HistoryFile))
	if err != nil || h.Incomplete != "" {
		t.Errorf("the history is not complete: %v", err)
	}
}

const directStart = `eval "$NODE"`

// However a node is started and the test ends, no process survives, and the run is stored whole
// unless the bench is killed.
func TestStartsAndEndings(t *testing.T) {
	t.Parallel()
	// If the tests run under nohup, the jobs must not inherit that.
	signal.Notify(make(chan os.Signal, 1), syscall.SIGHUP)
	starts := map[string]string{
		"directly":    directStart,
		"shell":       `sh -c "$NODE"; exit`,
		"timeout":     `timeout 120 sh -c "$NODE"; exit`,
		"setsid":      `setsid sh -c "$NODE"; exit`,
		"exec setsid": `exec setsid sh -c "$NODE"`,
	}
	endings := map[string]func(*job){
		"time limit":  nil,
		"SIGINT":      func(j *job) { j.signal(syscall.SIGINT) },
		"SIGTERM":     func(j *job) { j.signal(syscall.SIGTERM) },
		"SIGHUP":      func(j *job) { j.signal(syscall.SIGHUP) },
		"SIGKILL":     func(j *job) { j.signal(syscall.SIGKILL) },
		"closed pipe": func(j *job) { j.output.Close() },
	}
	for ending, end := range endings {
		var jobs sync.WaitGroup // they mostly wait, so they run at once
		for start, script := range starts {
			test := func(t *testing.T) {
				if script != directStart {
					short.Skip(t, "each row starts the bench and several shells")
				}
				limit := "600"
				if end == nil {
					limit = "0.1"
				}
				j := startJob(t, nil, script, "--time-limit", limit, "--seed", "1")
				if end != nil {
					j.await(t, "handled 2")
					end(j)
				}
				if j.finish(t); ending != "SIGKILL" {
					j.checkStored(t, end != nil)
				}
			}
			jobs.Go(func() { t.Run(start+"/"+ending, test) })
		}
		jobs.Wait()
	}
}

func TestNohupKeepsTestRunning(t *testing.T) {
	short.Skip(t, "it starts the bench and several shells")
	t.Parallel()
	j := startJob(t, []string{"nohup"}, directStart, "--time-limit", "600", "--seed", "1")
	j.await(t, "handled 1")
	j.signal(syscall.SIGHUP)
	j.signal(syscall.SIGPIPE) // as after a write to a node that has been killed
	j.await(t, "handled 15")
	j.signal(syscall.SIGINT)
	j.finish(t)
}

// The user learns that store/latest is not the newest run even if the test's output is hidden.
func TestStoreErrorsAreNeverHidden(t *testing.T) {
	short.Skip(t, "it starts the bench and several shells")
	t.Parallel()
	for _, flags := range []string{"--quiet --seed=1", "--seeds=1..1"} {
		blockLatest := []string{"sh", "-c", `mkdir "$3/latest"; exec "$0" "$@"`}
		j := startJob(t, blockLatest, directStart, strings.Fields("--time-limit 0.05 "+flags)...)
		j.await(t, "latest could not be written")
		j.finish(t)
	}
}
