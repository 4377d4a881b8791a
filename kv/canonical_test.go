package kv

import (
	"fmt"
	"testing"
)

func plainStringEnd(text []byte, at int) int {
	for at++; at < len(text); at++ {
		switch text[at] {
		case '"':
			return at + 1
		case '\\':
			at++ // skip the escaped character
		}
	}
	return len(text)
}

func FuzzStringEnd(f *testing.F) {
	for _, rest := range []string{``, `"`, `a","`, `\`, `\"`, `\""`, `\\""`, `\\\""`} {
		f.Add(`\`, rest)
	}
	f.Fuzz(func(t *testing.T, before, rest string) {
		text, at := []byte(before+`"`+rest), len(before)
		if got, want := stringEnd(text, at), plainStringEnd(text, at); got != want {
			t.Errorf("%q from %d: got %d, want %d", text, at, got, want)
		}
	})
}

func BenchmarkStringEnd(b *testing.B) {
	text := fmt.Appendf(nil, `"%0100d"`, 7)
	run := func(path string, find func([]byte, int) int) {
		b.Run(path, func(b *testing.B) {
			for b.Loop() {
				find(text, 0)
			}
		})
	}
	run("plain", plainStringEnd)
	run("fast", stringEnd)
}
