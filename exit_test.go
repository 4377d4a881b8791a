package main

import (
	"os"
	"path/filepath"
	"testing"
)

// The nodes of a local cluster close their logs when it stops, and it reports their failures.
func TestLocalClusterFailsAfterALogIsLost(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	cmd, lines, next := serveThree(t, dir)
	for range 3 {
		next()
	}
	if err := os.RemoveAll(filepath.Join(dir, "n2")); err != nil {
		t.Fatal(err)
	}
	if err := cmd.Process.Signal(os.Interrupt); err != nil {
		t.Fatal(err)
	}
	for lines.Scan() { // until every node has closed the pipe
	}
	if err := cmd.Wait(); cmd.ProcessState.ExitCode() != 255 {
		t.Errorf("serve has ended with %v", err)
	}
}
