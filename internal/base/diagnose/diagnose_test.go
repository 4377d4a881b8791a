package diagnose

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/internal/base/printable"
)

func TestExplainGuessesNoCause(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		seen      Silence
		want, not string
	}{
		{Silence{}, "Nothing has arrived", "has been read"},
		{Silence{Sent: 9}, "has been read", "unread"},
		{Silence{Sent: 9, Lines: 2}, "2 lines", "flush"},
		{Silence{Sent: 9, Unread: 9}, "not read any", "flush"},
		{Silence{Sent: 9, Unread: 4}, "4 bytes", "blocked"},
		{Silence{Unfinished: []byte("{}")}, "not the newline that must end it", "flush"},
		{Silence{Unfinished: []byte("{")}, "line is: {", "whole"},
		{Silence{Unfinished: []byte("\uFEFF{}")}, "byte order mark", "handler"},
	} {
		got := c.seen.Explain()
		if !strings.Contains(got, c.want) || strings.Contains(got, c.not) {
			t.Errorf("%+v: %s", c.seen, got)
		}
	}
}

func TestInputStaysRecentAcrossPeriods(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var in Input
		for i := range int64(20) {
			in.Add(1)
			if total, recent := in.Sent(); total != i+1 || recent < min(total, 4) || recent > 8 {
				t.Errorf("write %d: %d of %d bytes are recent", i, recent, total)
			}
			time.Sleep(staleAfter / 4)
		}
	})
}

// FuzzOutput checks that the unfinished line does not depend on how the output is split, and that
// its description is safe to print.
func FuzzOutput(f *testing.F) {
	f.Add("a\nb", "c\x1b")
	f.Add("\xff\xfe{\x00\n", "\x00")
	f.Add("{}\r", strings.Repeat("x", 2*maxLineStart))
	f.Fuzz(func(t *testing.T, first, second string) {
		var o Output
		_, _ = o.Write([]byte(first))
		_, _ = o.Write([]byte(second))
		lines := strings.Split(first+second, "\n")
		want := strings.TrimLeft(lines[len(lines)-1], "\x00")
		got, _ := o.Unfinished()
		if string(got) != want[:min(len(want), maxLineStart)] {
			t.Errorf("got %q, want %q", got, want)
		}
		if text := (Silence{Unfinished: got}).Explain(); text != printable.Line(text) {
			t.Errorf("%q is not printable", text)
		}
	})
}
