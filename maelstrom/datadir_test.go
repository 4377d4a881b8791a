package maelstrom

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func initAs(id string) string { return strings.ReplaceAll(initOne, "n1", id) }

func TestDataDirPlaceholderGivesEachNodeItsDirectory(t *testing.T) {
	o := Options{DataDir: filepath.Join(t.TempDir(), "{node}")}
	const read = `{"type":"read","key":1,"msg_id":3}`
	for _, step := range []struct{ node, request, want string }{
		{"n1", `{"type":"write","key":1,"value":7,"msg_id":2}`, `"write_ok"`},
		{"n2", read, `"code":20`},
		{"n1", read, `"value":7`},
	} {
		replies, log, err := converse(t, o, step.node, initAs(step.node), step.request)
		if err != nil || len(replies) != 2 || !strings.Contains(replies[1], step.want) {
			t.Fatalf("%s: got %q, %v; want %s", step.node, replies, err, step.want)
		}
		if strings.Contains(log, "in memory") {
			t.Errorf("a node with a directory logged:\n%s", log)
		}
	}
}

func TestDataDirPlaceholderRejectsIDThatLeavesTheDirectory(t *testing.T) {
	root := t.TempDir()
	o := Options{DataDir: filepath.Join(root, "data", "{node}")}
	_, _, err := converse(t, o, "../n1", initAs("../n1"))
	if made, _ := os.ReadDir(root); err == nil || len(made) > 0 {
		t.Errorf("got %v, and %v was created", err, made)
	}
}

func TestDataDirRejectsUnknownPlaceholder(t *testing.T) {
	if err := (Options{DataDir: "data/{id}"}).Validate(); err == nil {
		t.Error("{id} was accepted")
	}
}

func TestFirstLogLineWarnsOfStateInMemory(t *testing.T) {
	_, log, err := converse(t, Options{}, "n1", initOne)
	first, _, _ := strings.Cut(log, "\n")
	if err != nil || !strings.Contains(first, "will not survive a restart") {
		t.Errorf("got %v, and the log:\n%s", err, log)
	}
}
