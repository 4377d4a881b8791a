package systemtest

import (
	"encoding/json"
	"os"
	"path/filepath"
	"testing"
)

// readFile returns the text of a file in a directory.
func readFile(t *testing.T, dir, name string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(dir, name))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// writeFile writes a file into a directory, and returns its path.
func writeFile(t *testing.T, dir, name, text string) string {
	t.Helper()
	path := filepath.Join(dir, name)
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// writeTemp writes a file into a new directory, and returns its path.
func writeTemp(t *testing.T, name, text string) string {
	t.Helper()
	return writeFile(t, t.TempDir(), name, text)
}

// writePlan returns the path of a new file with a plan of faults.
func writePlan(t *testing.T, plan string) string {
	t.Helper()
	return writeTemp(t, "plan.txt", plan)
}

func decode(t *testing.T, text string, into any) {
	t.Helper()
	if err := json.Unmarshal([]byte(text), into); err != nil {
		t.Fatalf("%v in %s", err, text)
	}
}

// otherProgram returns the path of an executable that is not the running one.
func otherProgram(t *testing.T) string {
	path := filepath.Join(t.TempDir(), "node.exe")
	if err := os.WriteFile(path, []byte("#!/bin/sh\n"), 0o755); err != nil {
		t.Fatal(err)
	}
	return path
}
