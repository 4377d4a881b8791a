package printable

import (
	"errors"
	"strings"
	"testing"
	"unicode/utf8"
)

var escapes = map[string]string{
	"ordinary \"text\"\t\\ ヽ(‘ー`)ノ \ufffd": "ordinary \"text\"\t\\ ヽ(‘ー`)ノ \ufffd",

	"\x1b]0;title\a":           `\x1b]0;title\a`,
	"a\r\nb\b\x00\x7f\f\v":     `a\r\nb\b\x00\x7f\f\v`,
	"\u009b8m\u0085":           `\u009b8m\u0085`,
	"\x9b8m\xff":               `\x9b8m\xff`,
	"\u202e\u2066\u200f\u061c": `\u202e\u2066\u200f\u061c`,
	"\u2028\u2029":             `\u2028\u2029`,
}

func TestLine(t *testing.T) {
	for text, want := range escapes {
		if got := Line(text); got != want {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
}

func TestSprintfEscapesArguments(t *testing.T) {
	got := Sprintf("%-3s|%v|%v|%5.1f\n%s",
		"a", errors.New("b\nc"), []string{"\r"}, 2.25, Layout("d\n\x1b"))
	if want := `a  |b\nc|[\r]|  2.2` + "\nd\n" + `\x1b`; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

// The result is safe and stable, and does not depend on how a stream is split.
func FuzzLines(f *testing.F) {
	for text := range escapes {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		text += "\n"
		got := Lines(text)
		if !utf8.ValidString(got) || strings.ContainsFunc(got, isUnsafe) || Lines(got) != got {
			t.Errorf("Lines returns %q", got)
		}
		var stream strings.Builder
		w := NewWriter(&stream)
		for _, b := range []byte(text) {
			if n, err := w.Write([]byte{b}); n != 1 || err != nil {
				t.Fatal(n, err)
			}
		}
		if stream.String() != got {
			t.Errorf("Writer writes %q, want %q", stream.String(), got)
		}
	})
}
