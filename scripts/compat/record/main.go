// Command record writes the flags of a release to scripts/compat/testdata/COMMIT/.
// It is run by `make compat-record COMMIT=...`, in a clone that has the commit.
package main

import (
	_ "embed"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"

	"maelraft/scripts/compat"
)

// flagLister is a test that is added to the release's main package, where it can see the flags.
//
//go:embed testdata/list_flags_test.go
var flagLister []byte

func main() {
	flag.Parse()
	if err := record(flag.Arg(0)); err != nil {
		fmt.Fprintln(os.Stderr, "record:", err)
		os.Exit(1)
	}
}

func record(commit string) error {
	release, err := compat.Find(commit)
	if err != nil {
		return err
	}
	fixtures, err := filepath.Abs(filepath.Join("scripts", "compat", release.Dir()))
	if err != nil {
		return err
	}
	source, err := os.MkdirTemp("", "maelraft-release")
	if err != nil {
		return err
	}
	defer os.RemoveAll(source)
	if err := errors.Join(release.Unpack(".", source), os.MkdirAll(fixtures, 0o755)); err != nil {
		return err
	}
	return recordFlags(source, filepath.Join(fixtures, compat.FlagsFile))
}

func recordFlags(source, file string) error {
	test := filepath.Join(source, "list_flags_test.go")
	if err := os.WriteFile(test, flagLister, 0o644); err != nil {
		return err
	}
	return run(source, "go", "test", "-run", "^TestListFlags$", ".", "-list-flags", file)
}

func run(dir, program string, args ...string) error {
	cmd := exec.Command(program, args...)
	cmd.Dir, cmd.Stdout, cmd.Stderr = dir, os.Stdout, os.Stderr
	if err := cmd.Run(); err != nil {
		return fmt.Errorf("%s: %w", cmd, err)
	}
	return nil
}
