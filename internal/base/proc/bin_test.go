//go:build unix

package proc

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
)

// writeProgram writes a file in a new directory. It blocks forks meanwhile: a child that inherited
// the open file would make its execution fail with ETXTBSY.
func writeProgram(t *testing.T, name, text string, mode os.FileMode) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), name)
	syscall.ForkLock.RLock()
	defer syscall.ForkLock.RUnlock()
	if err := os.WriteFile(path, []byte(text), mode); err != nil {
		t.Fatal(err)
	}
	return path
}

// outcomeOf runs a program, and returns its exit status or the error of its start.
func outcomeOf(dir, bin string, args ...string) string {
	p, err := Start(dir, bin, args, nil)
	if err != nil {
		return err.Error()
	}
	defer closeAll([]*os.File{p.Stdin, p.Stdout, p.Stderr})
	return p.Wait()
}

func wantText(t *testing.T, got any, want string) {
	t.Helper()
	if !strings.Contains(fmt.Sprint(got), want) {
		t.Errorf("got %v, want %q", got, want)
	}
}

func TestProgramsRunWhateverTheirName(t *testing.T) {
	t.Parallel()
	for _, text := range []string{
		"#!/bin/sh\nexit $1\n",
		"#! /usr/bin/env\tsh \nexit $1\n",
		"///usr/bin/env true; exit $1\nclass Echo {}\n",
	} {
		bin := writeProgram(t, "Echo.java", text, 0o700)
		if err := CheckBin(bin); err != nil {
			t.Error(err)
		}
		wantText(t, outcomeOf("", bin, "7"), "exit status 7")
	}
}

func TestFailedStartNamesTheCause(t *testing.T) {
	t.Parallel()
	script := func(text string) string { return writeProgram(t, "node", text, 0o700) }
	link, pipe := filepath.Join(t.TempDir(), "link"), filepath.Join(t.TempDir(), "pipe")
	if os.Symlink("gone", link) != nil || syscall.Mkfifo(pipe, 0o700) != nil {
		t.Fatal("cannot create the files")
	}
	for _, c := range []struct{ bin, want string }{
		{script("#!/usr/bin/python9\n"), "interpreter /usr/bin/python9, which is missing"},
		{script("#!/etc/passwd\n"), "/etc/passwd, which is not executable"},
		{script("#!/bin/sh\r\n"), "Unix line ends"},
		{script("#!/usr/bin/env sh\r\n"), "Unix line ends"},
		{script("\uFEFF#!/bin/sh\n"), "byte order mark (EF BB BF)"},
		{script("\xff\xfe#\x00!\x00"), "UTF-16"},
		{script("\n#!/bin/sh\n"), "white space before its #! line"},
		{script("import sys\n"), "as in #!/usr/bin/env python3"},
		{writeProgram(t, "main.go", "package main", 0o600), "compile it"},
		{writeProgram(t, "main.go", "// A node.\npackage main", 0o700), "compile it"},
		{writeProgram(t, "Echo.java", "#!/bin/sh\n", 0o600), "chmod +x"},
		{writeProgram(t, "Echo.java", "///usr/bin/env true\n", 0o600), "chmod +x"},
		{link, "link to gone, which is missing"},
		{pipe, "not a regular file"},
	} {
		wantText(t, CheckBin(c.bin), c.want)
		wantText(t, outcomeOf("", c.bin), c.want)
	}
}

func TestEnvIsJudgedOnlyForAPlainName(t *testing.T) {
	t.Parallel()
	check := func(rest string) error {
		return CheckBin(writeProgram(t, "node", "#!/usr/bin/env "+rest+"\n", 0o700))
	}
	wantText(t, check("python9"), `"python9", which is not in PATH`)
	if err := check("-S sh -e\r"); err != nil {
		t.Error(err)
	}
}

func TestWorkingDirectoryIsNamed(t *testing.T) {
	dir := t.TempDir()
	bin := writeProgram(t, "node", "#!bin/sh\n", 0o700)
	wantText(t, CheckBinIn(dir, bin), "starts at the node's working directory: give the full path")
	if err := CheckBinIn("/", bin); err != nil {
		t.Error(err)
	}
	t.Setenv("TMPDIR", dir+"/gone")
	got := outcomeOf(os.TempDir(), "/bin/sh")
	wantText(t, got, "working directory "+dir+"/gone is missing")
	wantText(t, got, "TMPDIR")
}

func TestMissingProgramIsCalledMissing(t *testing.T) {
	t.Parallel()
	for bin, end := range map[string]string{
		"/My Projects/node": "no such file or directory",
		"sh -jar app.jar":   "a script that runs the command",
		"sh src/node.sh":    "as in --bin src/node.sh",
		"sh node.sh":        "as in --bin ./node.sh",
	} {
		got := fmt.Sprint(CheckBin(bin))
		if !strings.Contains(got, bin+" is missing") || !strings.HasSuffix(got, end) {
			t.Error(got)
		}
	}
}

func TestScriptsOnWindowsNeedWSL(t *testing.T) {
	t.Parallel()
	wantText(t, inspectScript("", "node.py", "#!/usr/bin/env python3\r\n", "windows"), "WSL")
}

func FuzzParseShebang(f *testing.F) {
	for _, head := range []string{"", "#!", "#! /bin/sh\t-e -u \nx", "#!/bin/sh\r\n"} {
		f.Add(head)
	}
	f.Fuzz(func(t *testing.T, head string) {
		line := parseShebang(head)
		again := parseShebang("#!" + line.interpreter + " " + line.argument + "\nrest")
		if again != line || strings.ContainsAny(line.interpreter, " \t\n") {
			t.Errorf("%q is %q, and then %q", head, line, again)
		}
	})
}
