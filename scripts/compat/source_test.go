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

// buildRelease builds a release, and returns the program.
func buildRelease(t *testing.T, release compat.Release) string {
	dir := release.Source(t, "../..")
	program := filepath.Join(dir, "maelraft")
	build := exec.Command("go", "build", "-C", dir, "-buildvcs=false", "-o", program,
		"-gcflags=maelraft/...="+unoptimized, "-ldflags=-s -w", ".")
	build.Env = append(os.Environ(), compilerGC)
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%s: %v\n%s", build, err, out)
	}
	return program
}
