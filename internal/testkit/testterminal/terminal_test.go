package testterminal

import (
	"strings"
	"testing"
)

func TestTerminal(t *testing.T) {
	full := strings.Repeat("x", Columns)
	filler := strings.Repeat("a\n", Rows-1)
	for _, c := range []struct {
		name, output, screen string
		lines, leftovers     int
	}{
		{"a full row does not wrap", full + "\r\n", full + "\n\n", 2, 0},
		{"a longer one wraps", full + "y\r\n", full + "\ny\n\n", 2, 0},
		{"a wide character takes two cells", full[1:] + "益", full[1:] + "\n益\n", 1, 0},
		{"colors take none", "\x1b[1;31m" + full + "\x1b[0m", full + "\n", 1, 0},
		{"erased progress", "1 s\r\x1b[K2 s\r\x1b[Kdone", "done\n", 1, 0},
		{"progress that stays", "9 s\r10 s\r\ndone", "10 s\ndone\n", 2, 1},
		{"progress that wraps", full + "1\r\x1b[K", full + "\n\n", 1, 1},
		{"scrolling", "gone\r\n" + strings.ReplaceAll(filler, "\n", "\r\n"), filler + "\n", 25, 0},
	} {
		term, err := Emulate(c.output)
		if err != nil {
			t.Fatalf("%s: %v", c.name, err)
		}
		if term.Screen() != c.screen {
			t.Errorf("%s: the screen is %q, want %q", c.name, term.Screen(), c.screen)
		}
		if got := len(term.linesFrom(0)); got != c.lines {
			t.Errorf("%s: %d lines, want %d", c.name, got, c.lines)
		}
		if got := term.leftovers(); len(got) != c.leftovers {
			t.Errorf("%s: the leftovers are %q, want %d", c.name, got, c.leftovers)
		}
	}
	if _, err := Emulate("\x1b[?7l"); err == nil {
		t.Error("an unknown control sequence was accepted")
	}
}

func TestCheckLayout(t *testing.T) {
	wide := strings.Repeat("x", Columns)
	for output, fits := range map[string]bool{
		"Result: a\n":                            true,
		"Result: a\nReport: /" + wide + "\n":     true,
		"Result: " + wide + "\n":                 false,
		"9 s\r10 s\nResult: a\n":                 false,
		"Result: a" + strings.Repeat("\n", Rows): false,
	} {
		term, err := Emulate(output)
		if err != nil {
			t.Fatal(err)
		}
		if err := term.CheckLayout("Result:"); (err == nil) != fits {
			t.Errorf("%q: %v", output, err)
		}
	}
}
