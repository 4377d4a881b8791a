package compat

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

// InClone reports whether the clone at root has the release's commit. A shallow clone or an
// unpacked archive does not.
func (r Release) InClone(root string) bool {
	return exec.Command("git", "-C", root, "cat-file", "-e", r.Commit+"^{commit}").Run() == nil
}

// Source returns a temporary directory with the release's source. Outside CI, it skips the test if
// the clone at root lacks the commit.
func (r Release) Source(t testing.TB, root string) string {
	t.Helper()
	if !r.InClone(root) {
		SkipOutsideCI(t, "this clone lacks commit %s; git fetch --unshallow gets it", r.Commit)
	}
	dir := t.TempDir()
	if err := r.Unpack(root, dir); err != nil {
		t.Fatal(err)
	}
	return dir
}

// SkipOutsideCI skips a test that cannot run here. CI must lack nothing, so there the test fails.
func SkipOutsideCI(t testing.TB, format string, args ...any) {
	t.Helper()
	if os.Getenv("CI") == "true" {
		t.Fatalf(format, args...)
	}
	t.Skipf(format, args...)
}

// Unpack writes the release's source from the clone at root to dir, which is an absolute path.
func (r Release) Unpack(root, dir string) error {
	archive := filepath.Join(dir, "source.tar")
	for _, cmd := range []*exec.Cmd{
		exec.Command("git", "-C", root, "archive", "-o", archive, r.Commit),
		exec.Command("tar", "-C", dir, "-xf", archive),
	} {
		if out, err := cmd.CombinedOutput(); err != nil {
			return fmt.Errorf("%s: %w\n%s", cmd, err, out)
		}
	}
	return nil
}
