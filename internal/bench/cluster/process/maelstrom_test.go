//go:build unix

package process

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// A link to a script without a #! line runs under the script's own path, with its arguments, in
// Maelstrom's directory.
func TestMaelstromProgram(t *testing.T) {
	dir, err := filepath.EvalSymlinks(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	script, link := filepath.Join(dir, "start.sh"), filepath.Join(t.TempDir(), "link")
	if err := os.WriteFile(script, []byte(`echo "$0|$1|$(pwd -P)"`), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink(script, link); err != nil {
		t.Fatal(err)
	}
	p, err := MaelstromProgram(link)("n0", []string{"two words"})
	if err != nil {
		t.Fatal(err)
	}
	got, _ := io.ReadAll(p.Stdout)
	status := p.Wait()
	for _, stream := range []io.Closer{p.Stdin, p.Stdout, p.Stderr} {
		_ = stream.Close()
	}
	temp, _ := filepath.EvalSymlinks(MaelstromDir())
	if want := script + "|two words|" + temp + "\n"; string(got) != want {
		t.Errorf("got %q (%s), want %q", got, status, want)
	}
}

func TestMaelstromProgramExplainsFailure(t *testing.T) {
	script := filepath.Join(t.TempDir(), "node.sh")
	if err := os.WriteFile(script, []byte("#!/bin/sh\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	_, err := MaelstromProgram(script)("n0", nil)
	if err == nil || !strings.Contains(err.Error(), "chmod +x") {
		t.Errorf("error %v", err)
	}
}

func TestMaelstromProgramSaysWhyShellRanIt(t *testing.T) {
	script := filepath.Join(t.TempDir(), "node.py")
	if err := os.WriteFile(script, []byte("\uFEFF#!/usr/bin/env python3\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	p, err := MaelstromProgram(script)("n0", nil)
	if err != nil {
		t.Fatal(err)
	}
	if status := p.Wait(); !strings.Contains(status, "byte order mark") {
		t.Error(status)
	}
	for _, stream := range []io.Closer{p.Stdin, p.Stdout, p.Stderr} {
		_ = stream.Close()
	}
}
