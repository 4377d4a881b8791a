package bench

import (
	"os"
	"path/filepath"
	"testing"

	"maelraft/internal/bench/options"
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

// with returns the default options, with every non-zero field of more copied over them.
func with(more options.Flags) options.Request {
	return options.Request{Flags: options.Default().With(more)}
}
