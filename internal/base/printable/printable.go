// Package printable makes text from a node or a file safe to print. Such text could otherwise move
// the cursor, hide or reorder what follows, or start a line that looks like a verdict.
//
// Control characters (C0, DEL, C1), bidirectional controls, line separators and invalid UTF-8 are
// replaced by Go escape sequences such as \x1b. Tabs remain. Escaping twice changes nothing.
//
// The package also has the program's own use of a terminal: its size, the fitting of text to that
// size, a status line, and color.
package printable

import (
	"fmt"
	"io"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Line escapes text that must stay on one line: newlines are escaped, too.
func Line(text string) string { return strings.ReplaceAll(Lines(text), "\n", `\n`) }

// Lines escapes text and keeps its newlines.
func Lines(text string) string {
	var b strings.Builder
	for len(text) > 0 {
		r, size := utf8.DecodeRuneInString(text)
		invalid := r == utf8.RuneError && size == 1
		if invalid || isUnsafe(r) {
			b.WriteString(strings.Trim(strconv.QuoteToASCII(text[:size]), `"`))
		} else {
			b.WriteString(text[:size])
		}
		text = text[size:]
	}
	return b.String()
}

func isUnsafe(r rune) bool {
	if r == '\n' || r == '\t' {
		return false
	}
	return unicode.In(r, unicode.Cc, unicode.Bidi_Control, unicode.Zl, unicode.Zp)
}

// Layout is text whose newlines are the program's own. Sprintf keeps them.
type Layout string

// Sprintf is fmt.Sprintf that escapes each argument with Line, so that only the format and
// arguments of type Layout can start a line. It does not support * widths, %T and %p.
func Sprintf(format string, args ...any) string {
	if false {
		_ = fmt.Sprintf(format, args...) // makes go vet check the callers' formats
	}
	escaped := make([]any, len(args))
	for i, arg := range args {
		escaped[i] = argument{arg}
	}
	return fmt.Sprintf(format, escaped...)
}

// Fprintf appends the result of Sprintf to b.
func Fprintf(b *strings.Builder, format string, args ...any) {
	b.WriteString(Sprintf(format, args...))
}

// argument formats a value and escapes the result.
type argument struct{ value any }

func (a argument) Format(f fmt.State, verb rune) {
	escape := Line
	if _, own := a.value.(Layout); own {
		escape = Lines
	}
	_, _ = io.WriteString(f, escape(fmt.Sprintf(fmt.FormatString(f, verb), a.value)))
}

// Writer escapes a stream with Lines. It is not safe for concurrent use.
type Writer struct {
	out     io.Writer
	partial []byte // the first bytes of a character, which the next Write completes
}

// NewWriter returns a Writer to out. If the stream ends within a character, that one is dropped.
func NewWriter(out io.Writer) *Writer { return &Writer{out: out} }

// Write implements io.Writer.
func (w *Writer) Write(p []byte) (int, error) {
	text := append(w.partial, p...)
	end := 0
	for utf8.FullRune(text[end:]) {
		_, size := utf8.DecodeRune(text[end:])
		end += size
	}
	w.partial = text[end:]
	if _, err := io.WriteString(w.out, Lines(string(text[:end]))); err != nil {
		return 0, err
	}
	return len(p), nil
}
