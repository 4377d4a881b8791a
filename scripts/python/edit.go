package python

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// Edit returns the path of a copy of a program, in which each pair of edits has replaced a text. It
// copies the whole directory, because the program may import the other files.
func Edit(t testing.TB, program string, edits ...string) string {
	t.Helper()
	dir := t.TempDir()
	data, err := os.ReadFile(program)
	if err = errors.Join(err, os.CopyFS(dir, os.DirFS(filepath.Dir(program)))); err != nil {
		t.Fatal(err)
	}
	source, edited := string(data), filepath.Join(dir, filepath.Base(program))
	for edit := range slices.Chunk(edits, 2) {
		if !strings.Contains(source, edit[0]) {
			t.Fatalf("%s does not contain %q", program, edit[0])
		}
		source = strings.ReplaceAll(source, edit[0], edit[1])
	}
	if err := os.WriteFile(edited, []byte(source), 0o755); err != nil {
		t.Fatal(err)
	}
	return edited
}
