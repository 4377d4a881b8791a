package compat

import (
	"fmt"
	"os/exec"
	"path/filepath"
)

// InClone reports whether the clone at root has the release's commit. A shallow clone or an
// unpacked archive does not.
func (r Release) InClone(root string) bool {
	return exec.Command("git", "-C", root, "cat-file", "-e", r.Commit+"^{commit}").Run() == nil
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
