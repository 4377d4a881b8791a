package process

import (
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"maelraft/internal/bench/cluster/stderr"
	"maelraft/internal/testkit/short"
)

func TestLinesEndAsInJava(t *testing.T) {
	t.Parallel()
	long := strings.Repeat("x", 3*readBatch)
	var got []string
	take := func(line []byte) { got = append(got, string(line)) }
	readStdout(strings.NewReader("a\nb\r\n\nc\rd\n"+long+"\ncut short"), &budget{}, take)
	if want := []string{"a", "b", "", "c", "d", long}; !slices.Equal(got, want) {
		t.Errorf("%.100q", got)
	}
}

// Unterminated lines draw on a shared memory budget, and return what they took.
func TestEndlessLinesShareABudget(t *testing.T) {
	t.Parallel()
	b := &budget{}
	b.used.Store(lineBudget - 100_000)
	var got []int
	readStdout(strings.NewReader(strings.Repeat("x", 5*readBatch)+"\nnext\n"), b, func(line []byte) { got = append(got, len(line)) })
	if !slices.Equal(got, []int{100_000, 4}) || b.used.Load() != lineBudget-100_000 {
		t.Errorf("lines of %v bytes; %d bytes are still in use", got, b.used.Load())
	}
}

// A flood on stderr, with or without newlines, uses bounded memory and disk space.
func TestErrorLogIsBounded(t *testing.T) {
	t.Parallel()
	lines := max(short.Runs(1<<20), 60_000) // enough to exceed the log's limit
	for _, text := range []string{strings.Repeat("y\n", lines), strings.Repeat("y", 2*lines)} {
		path := filepath.Join(t.TempDir(), "n0.log")
		l, err := openLog("n0", path, 100_000, nil)
		if err != nil {
			t.Fatal(err)
		}
		l.read(strings.NewReader(text + "\x1b[2J last"))
		log, err := os.ReadFile(path)
		if err != nil || len(log) > 100_200 {
			t.Errorf("%d bytes, %v", len(log), err)
		}
		tail := l.tail()
		hasEscape := strings.Contains(tail[len(tail)-1], "\x1b")
		if len(tail) > stderr.TailLines || hasEscape || len(tail[0]) > 400 {
			t.Errorf("%d lines, the last is %q", len(tail), tail[len(tail)-1])
		}
	}
}

func TestPacketIsNotTheLastMessage(t *testing.T) {
	t.Parallel()
	const read, packet = `{"body":{"type":"read"}}`, `{"body":{"type":"ip_packet"}}` + "\n"
	p := &process{Running: launch(t, "cat >/dev/null")}
	for _, lines := range []string{read + "\n" + packet, packet} {
		if _, err := p.Write([]byte(lines)); err != nil || *p.last.Load() != read {
			t.Errorf("the last message is %s, after %v", *p.last.Load(), err)
		}
	}
}

// launch starts a shell script as a node.
func launch(t *testing.T, script string) *Running {
	t.Helper()
	r, err := Program(t.TempDir(), "/bin/sh")("n0", []string{"-c", script})
	if err != nil {
		t.Skip(err)
	}
	t.Cleanup(r.Kill)
	return r
}

func TestRestartKeepsTheWorkingDirectory(t *testing.T) {
	t.Parallel()
	start := Program(t.TempDir(), "/bin/sh")
	for _, script := range []string{"mkdir mine", "rmdir mine"} {
		r, err := start("n0", []string{"-c", script})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(r.Kill)
		if status := r.Wait(); status != "exit status 0" {
			t.Errorf("%s: %s", script, status)
		}
	}
}

// Killing a node kills its children, even those in another process group. Their memory counts as
// the node's.
func TestChildrenEndWithTheirNode(t *testing.T) {
	t.Parallel()
	if _, err := exec.LookPath("setsid"); err != nil || !CanPause {
		t.Skip("needs setsid and process control")
	}
	if _, err := os.Stat("/proc/self"); err != nil {
		t.Skip("finds the processes in /proc; package proc tests the same with ps")
	}
	mark := fmt.Sprintf("98%d", os.Getpid())
	r := launch(t, fmt.Sprintf("setsid sleep %s & (setsid sleep %s &) ; sleep %s & sh -c 'echo ready; read x'; true", mark, mark, mark))
	lone := launch(t, "echo ready; read x")
	for _, r := range []*Running{r, lone} {
		defer r.Stdin.Close()
		if _, err := io.ReadFull(r.Stdout, make([]byte, len("ready\n"))); err != nil {
			t.Fatal(err)
		}
	}
	await(t, 3, mark)
	// A figure may be from before the children had started.
	for end := time.Now().Add(20 * time.Second); ; time.Sleep(5 * time.Millisecond) {
		with, without := r.Memory(1<<40), lone.Memory(1<<40)
		if with >= without*3/2 && without > 0 {
			break
		}
		if time.Now().After(end) {
			t.Fatalf("memory is %d bytes with children, and %d without", with, without)
		}
	}
	r.Kill()
	r.Wait()
	await(t, 0, mark)
}

// await waits until want processes have mark as an argument.
func await(t *testing.T, want int, mark string) {
	t.Helper()
	n := -1
	for end := time.Now().Add(20 * time.Second); time.Now().Before(end); time.Sleep(5 * time.Millisecond) {
		n = 0
		files, _ := filepath.Glob("/proc/[0-9]*/cmdline")
		for _, f := range files {
			if text, err := os.ReadFile(f); err == nil && slices.Contains(strings.Split(string(text), "\x00"), mark) {
				n++
			}
		}
		if n == want {
			return
		}
	}
	t.Errorf("%d processes, not %d", n, want)
}

// The last message to a node is kept, truncated to maxLast bytes.
func TestLastMessage(t *testing.T) {
	t.Parallel()
	p := &process{Running: &Running{Stdin: discard{}}}
	for lines, want := range map[string]string{"a\n": "a", "a\nb\n": "b", "a\n" + strings.Repeat("b", 1000) + "\n": strings.Repeat("b", maxLast)} {
		if n, err := p.Write([]byte(lines)); n != len(lines) || err != nil || *p.last.Load() != want {
			t.Errorf("%.20q: %d %v %q", lines, n, err, *p.last.Load())
		}
	}
}

type discard struct{}

func (discard) Write(b []byte) (int, error) { return len(b), nil }

func (discard) Close() error { return nil }

// --log-stderr copies a node's stderr to the terminal, with control characters escaped.
func TestCopiedStderrIsEscaped(t *testing.T) {
	t.Parallel()
	var terminal strings.Builder
	l, err := openLog("n0", filepath.Join(t.TempDir(), "n0.log"), 1000, &terminal)
	if err != nil {
		t.Fatal(err)
	}
	l.read(strings.NewReader("a\x1b[8m\rb\r\n"))
	if got, want := terminal.String(), `n0: a\x1b[8m\rb`+"\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

// The file has a long line whole. Its copy on the terminal says that it is cut.
func TestLongLineOnStderr(t *testing.T) {
	t.Parallel()
	var terminal strings.Builder
	path, line := filepath.Join(t.TempDir(), "n0.log"), strings.Repeat("x", 3*echoLimit)
	l, err := openLog("n0", path, 1<<20, &terminal)
	if err != nil {
		t.Fatal(err)
	}
	l.read(strings.NewReader(line))
	if text, _ := os.ReadFile(path); string(text) != line+"\n" {
		t.Errorf("the file has %d of %d bytes", len(text), len(line)+1)
	}
	if !strings.HasSuffix(terminal.String(), "x (the line is cut here)\n") {
		t.Error("the copy is not marked")
	}
}
