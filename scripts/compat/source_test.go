package compat_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"maelraft/scripts/compat"
)

// The code of a release is compiled for one short run, so these settings save the compiler's time.
const (
	unoptimized = "-N -l -dwarf=false"
	compilerGC  = "GOGC=400"
)

// unpackRelease returns a directory with a release's source, from the history of this clone.
func unpackRelease(t *testing.T, release compat.Release) string {
	const root = "../.."
	if !release.InClone(root) {
		skipOutsideCI(t, "this clone lacks commit %s; git fetch --unshallow gets it",
			release.Commit)
	}
	dir := t.TempDir()
	if err := release.Unpack(root, dir); err != nil {
		t.Fatal(err)
	}
	return dir
}

// buildRelease builds a release, and returns the program.
func buildRelease(t *testing.T, release compat.Release) string {
	dir := unpackRelease(t, release)
	program := filepath.Join(dir, "maelraft")
	build := exec.Command("go", "build", "-C", dir, "-buildvcs=false", "-o", program,
		"-gcflags=maelraft/...="+unoptimized, "-ldflags=-s -w", ".")
	build.Env = append(os.Environ(), compilerGC)
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%s: %v\n%s", build, err, out)
	}
	return program
}
