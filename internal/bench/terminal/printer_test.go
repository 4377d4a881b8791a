package terminal

import (
	"bytes"
	"strings"
	"testing"

	"maelraft/internal/base/printable"
	"maelraft/internal/bench/checker"
)

func TestVerdictHasColorOnlyOnTheTerminal(t *testing.T) {
	t.Setenv("TERM", "xterm")
	t.Setenv("NO_COLOR", "")
	for verdict, want := range map[checker.Verdict]string{
		checker.Valid:   printable.Green.Paint(LineValid),
		checker.Invalid: printable.Red.Paint(LineInvalid),
		checker.Unknown: printable.Yellow.Paint(LineUnknown),
	} {
		var terminal, files strings.Builder
		NewPrinter(&files, true).Verdict(verdict)
		p := NewPrinter(&terminal, true)
		p.terminal = true
		p.CopyTo(&files)
		p.Verdict(verdict)
		if terminal.String() != want+"\n" || strings.Contains(files.String(), "\x1b") {
			t.Errorf("%s: the terminal got %q, and the files %q", verdict, &terminal, &files)
		}
	}
}

func TestNoColorTurnsColorOff(t *testing.T) {
	t.Setenv("TERM", "xterm")
	t.Setenv("NO_COLOR", "1")
	var terminal strings.Builder
	p := NewPrinter(&terminal, true)
	p.terminal = true
	p.Verdict(checker.Valid)
	if terminal.String() != LineValid+"\n" {
		t.Errorf("got %q", &terminal)
	}
}

// On a terminal the progress line is rewritten and cleared.
func TestTerminalLine(t *testing.T) {
	t.Parallel()
	out := &bytes.Buffer{}
	p := NewPrinter(out, false)
	p.terminal = true
	p.status("long line")
	p.status("short")
	p.line("done")
	if got := out.String(); got != "\rlong line\rshort    \r           \rdone\n" {
		t.Errorf("%q", got)
	}
}
