package docs

import (
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"maelraft/internal/testkit/testcache"
	"maelraft/scripts/compat"
	"maelraft/scripts/rig"
)

// home stands for the working directory in the manual.
const home = "/home/you"

// onlyReads matches the commands that a reader would repeat until a cluster is ready.
var onlyReads = regexp.MustCompile(`^(\S+ (status|member list) |grep |curl \S+/readyz$)`)

// pagesAtOnce is low, because the bench reports faults that come late on a busy machine.
const pagesAtOnce = 2

// The examples use several loopback addresses, which only Linux has. The pages start in a fixed
// order. With t.Parallel, the longest one could start last.
func TestConsoleExamples(t *testing.T) {
	skipUnlessFull(t)
	bin := buildProgram(t)
	m := chosenManual(t)
	slots := make(chan struct{}, pagesAtOnce)
	var pages sync.WaitGroup
	defer pages.Wait()
	for _, file := range m.pages(t) {
		name, isInDocs := strings.CutPrefix(file, "docs/")
		steps := stepsOf(m.read(t, file))
		if !isInDocs || !slices.ContainsFunc(steps, func(s step) bool { return s.command != "" }) {
			continue
		}
		slots <- struct{}{}
		pages.Go(func() {
			t.Run(name, func(t *testing.T) { m.replay(t, bin, file, steps) })
			<-slots
		})
	}
}

func (m manual) replay(t *testing.T, bin, file string, steps []step) {
	m.skipIfUnchanged(t, file)
	user := asCaller
	if file == serversPage {
		needEtcd(t)
		user = withoutRoot
	}
	if s, err := newReader(t, bin, user).followAll(steps); err != nil {
		t.Fatal(err.Error() + m.advice(s.block.place))
	}
}

// buildProgram returns a directory that has maelraft.
func buildProgram(t *testing.T) string {
	if err := testcache.DependOn("maelraft"); err != nil {
		t.Fatal(err)
	}
	bin := t.TempDir()
	const stamp = "-ldflags=-X maelraft/internal/base/version.stamp=0123abcd"
	cmd := exec.Command("go", "build", stamp, "-o", bin, "maelraft")
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return bin
}

// step is a command of a block with its output, or a block that writes or changes a file.
type step struct {
	command, output string
	block           block
}

func stepsOf(p page) (steps []step) {
	for _, b := range p.blocks {
		if b.title != "" {
			steps = append(steps, step{block: b})
		} else if b.tag == "console" {
			steps = append(steps, commandsOf(b)...)
		}
	}
	return steps
}

// commandsOf splits a console block. A command goes on after a line that ends in \ or |.
func commandsOf(b block) (steps []step) {
	for _, part := range strings.Split("\n"+b.text, "\n$ ")[1:] {
		lines := strings.Split(part, "\n")
		end := 1
		for strings.HasSuffix(lines[end-1], `\`) || strings.HasSuffix(lines[end-1], "|") {
			end++
		}
		command, output := strings.Join(lines[:end], "\n"), strings.Join(lines[end:], "\n")
		steps = append(steps, step{command: command, output: output, block: b})
	}
	return steps
}

// reader follows a page in a new directory, beside a clone named maelraft.
type reader struct {
	t     *testing.T
	dir   string
	shell shell
	// The page's loopback addresses are replaced by others. So pages can run side by side, and no
	// command reaches a cluster that the developer has running.
	toMachine, toManual *strings.Replacer
}

func newReader(t *testing.T, bin string, user account) reader {
	parent := t.TempDir()
	dir, clone := filepath.Join(parent, "work"), filepath.Join(parent, "maelraft")
	repository, err := filepath.Abs(root)
	err = errors.Join(err, os.Mkdir(dir, 0o755), os.Symlink(repository, clone))
	if err != nil {
		t.Fatal(err)
	}
	user.admit(t, dir, parent, filepath.Dir(parent), bin, filepath.Dir(bin))
	host := net.ParseIP(rig.New(dir).Host()).To4()
	network := fmt.Sprintf("127.%d.%d.", host[1], host[2])
	if network == "127.0.0." {
		t.Fatal("this machine has only one loopback address")
	}
	env := []string{
		"PATH=" + bin + ":" + os.Getenv("PATH"),
		"TERM=xterm",
		"GOSUMDB=off",       // so that the result does not depend on the checksum database
		"PYTHONUNBUFFERED=", // if set, it would hide a missing flush
	}
	return reader{
		t: t, dir: dir, shell: startShell(t, dir, user, env...),
		toMachine: strings.NewReplacer("127.0.0.", network),
		toManual:  strings.NewReplacer(network, "127.0.0.", dir, home),
	}
}

// followAll returns the first step that fails, and must not. A step that may fail still runs,
// because later ones may need its files.
func (r reader) followAll(steps []step) (step, error) {
	for _, s := range steps {
		if err := r.follow(s); err != nil && !s.block.mayFail {
			return s, err
		}
	}
	return step{}, nil
}

func (r reader) follow(s step) error {
	switch {
	case s.command == "":
		return r.save(s.block)
	case onlyReads.MatchString(s.command) && !s.block.mayFail: // each attempt keeps a terminal
		return rig.Until(func() error { return r.run(s) })
	}
	return r.run(s)
}

// commandTimeout ends a command that hangs. It leaves time for a first build of a Go program.
const commandTimeout = 10 * time.Minute

// run runs a command and compares its output. A background job may print its output later.
func (r reader) run(s step) error {
	screen := r.shell.start(r.toMachine.Replace(s.command))
	select {
	case <-screen.finished:
	case <-time.After(commandTimeout):
		return fmt.Errorf("$ %s\nhas not ended after %v", s.command, commandTimeout)
	}
	compare := func() error {
		text := r.toManual.Replace(screen.text())
		if !matches(s.output, text) {
			return fmt.Errorf("$ %s\nprinted:\n%s\nbut the manual shows:\n%s",
				s.command, text, s.output)
		}
		r.t.Logf("$ %s\n%s", s.command, text)
		return nil
	}
	if strings.HasSuffix(s.command, "&") {
		return rig.Until(compare)
	}
	return compare()
}

// save writes a block to its file, or applies it if it is a diff.
func (r reader) save(b block) error {
	path, text := filepath.Join(r.dir, b.title), r.toMachine.Replace(b.text)
	if b.tag == "diff" {
		var err error
		if text, err = patch(readFile(r.t, path), text); err != nil {
			return fmt.Errorf("%s: %w", b.title, err)
		}
	}
	writeFile(r.t, path, text, 0o644) // a file that exists keeps its mode
	r.shell.user.admit(r.t, path)
	return nil
}

// patch applies a diff without headers. A line "@@" separates its hunks.
func patch(text, diff string) (string, error) {
	for hunk := range strings.SplitSeq(diff, "@@\n") {
		var before, after string
		for line := range strings.Lines(hunk) {
			if line == "\n" { // an empty line of context
				line = " \n"
			}
			if line[0] != '+' {
				before += line[1:]
			}
			if line[0] != '-' {
				after += line[1:]
			}
		}
		if count := strings.Count(text, before); count != 1 {
			return "", fmt.Errorf("the file has these lines %d times:\n%s", count, before)
		}
		text = strings.Replace(text, before, after, 1)
	}
	return text, nil
}

func TestWrongExampleIsFound(t *testing.T) {
	const example = "```text title=a\none\ntwo\n```\n\n" +
		"```diff title=a\n one\n-two\n+three\n```\n\n" +
		"```console\n$ cat a |\n  tail -n 1\nthree\n$ false\n$ echo $?\n1\n$ cat a\none\n```\n"
	r, steps := newReader(t, t.TempDir(), asCaller), stepsOf(parsePage(example))
	for i, s := range steps {
		if err := r.follow(s); (err != nil) != (i == 5) {
			t.Errorf("step %d of %d: %v", i, len(steps), err)
		}
	}
	if len(steps) != 6 {
		t.Errorf("got %d steps", len(steps))
	}
}

func TestOnlyAListedExampleMayFail(t *testing.T) {
	const wrong = "```console\n$ echo new\nold\n```\n"
	m := manual{dir: t.TempDir()}
	writeFile(t, filepath.Join(m.dir, "a.md"), "# First\n"+wrong+"# Second\n"+wrong, 0o644)
	for listed, want := range map[string]string{
		"b.md": "a.md#first", "a.md#first": "a.md#second", "a.md": "",
	} {
		m.breaks = compat.Breaks{listed}
		failed, _ := newReader(t, t.TempDir(), asCaller).followAll(stepsOf(m.read(t, "a.md")))
		if failed.block.place != want {
			t.Errorf("with a step for %s, %q fails; want %q", listed, failed.block.place, want)
		}
	}
}

func TestOnlyAnUnchangedPageIsSkipped(t *testing.T) {
	today := readFile(t, root, "README.md")
	for text, wantSkip := range map[string]bool{
		today + "\nA sentence.\n":       true,
		today + "\n```sh\nfalse\n```\n": false,
	} {
		m := manual{dir: t.TempDir()}
		writeFile(t, filepath.Join(m.dir, "README.md"), text, 0o644)
		isSkipped := true
		t.Run("", func(t *testing.T) {
			m.skipIfUnchanged(t, "README.md")
			isSkipped = false
		})
		if isSkipped != wantSkip {
			t.Errorf("skipped: %t, for a page that ends in %q", isSkipped, text[len(today):])
		}
	}
}
