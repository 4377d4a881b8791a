package main

import (
	"path/filepath"
	"testing"
)

// The nodes of a local cluster close their logs when it stops, and it reports their failures.
func TestLocalClusterFailsAfterALogIsLost(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	c := serveThree(t, dir, "--data-dir", dir)
	for range 3 {
		c.next()
	}
	removeInUse(t, filepath.Join(dir, "n2"))
	if code := c.interrupt(); code != 255 {
		t.Errorf("serve has exited with %d", code)
	}
}
