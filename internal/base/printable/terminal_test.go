package printable

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestFilesAndPipesAreNotTerminals(t *testing.T) {
	null, nullErr := os.Open(os.DevNull)
	file, fileErr := os.Create(filepath.Join(t.TempDir(), "file"))
	zero, zeroErr := os.Open("/dev/zero") // a character device, as a terminal is
	r, w, pipeErr := os.Pipe()
	if err := errors.Join(nullErr, zeroErr, fileErr, pipeErr); err != nil {
		t.Fatal(err)
	}
	for _, f := range []*os.File{null, zero, file, r, w} {
		if IsTerminal(f) {
			t.Errorf("%s counts as a terminal", f.Name())
		}
		f.Close()
	}
	if IsTerminal(&strings.Builder{}) {
		t.Error("a buffer counts as a terminal")
	}
}

func TestColorAllowed(t *testing.T) {
	for _, c := range []struct {
		term, noColor string
		want          bool
	}{{"xterm", "", true}, {"xterm", "0", false}, {"dumb", "", false}, {"", "", false}} {
		t.Setenv("TERM", c.term)
		t.Setenv("NO_COLOR", c.noColor)
		if got := ColorAllowed(); got != c.want {
			t.Errorf("TERM=%s NO_COLOR=%s: got %v", c.term, c.noColor, got)
		}
	}
}

func TestStatusLineCoversWhatItReplaces(t *testing.T) {
	var terminal strings.Builder
	var line StatusLine
	line.Erase(&terminal)
	line.Show(&terminal, "a\nb")
	line.Show(&terminal, "c")
	line.Erase(&terminal)
	line.Erase(&terminal)
	if got, want := terminal.String(), "\ra\\nb\rc   \r      \r"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
