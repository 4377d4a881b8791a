package testcache

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// The test runs itself again, and reads the log from which go test learns the inputs.
func TestSourcesAreRecorded(t *testing.T) {
	const asChild = "MAELRAFT_TEST_AS_CHILD"
	if os.Getenv(asChild) != "" {
		if err := DependOn("maelraft"); err != nil {
			t.Fatal(err)
		}
		return
	}
	t.Setenv(asChild, "1")
	path := filepath.Join(t.TempDir(), "log")
	child := exec.Command(os.Args[0], "-test.run="+t.Name(), "-test.testlogfile="+path)
	if out, err := child.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	log, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	for _, suffix := range []string{"/go.mod", "/raft/core", ".html"} {
		if !strings.Contains(filepath.ToSlash(string(log)), suffix+"\n") {
			t.Errorf("no recorded path ends in %s:\n%s", suffix, log)
		}
	}
}
