package canonical

import (
	"fmt"
	"strings"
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
		if got, want := StringEnd(text, at), plainStringEnd(text, at); got != want {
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
	run("fast", StringEnd)
}

func TestEqual(t *testing.T) {
	exponent := strings.Repeat("7", maxComparedNumber)
	for pair, want := range map[[2]string]bool{
		{`{"a":1.0,"b":2}`, ` { "b":2, "a":10E-1 }`}: true,
		{`1`, `1.0`}: false,
		{`{`, `{`}:   false,
		{"[1e" + exponent + "]", "[ 1e" + exponent + " ]"}: true,
		{"1e" + exponent[2:], "1E" + exponent[2:]}:         true,
		{"1e" + exponent, "1E" + exponent}:                 false,
	} {
		if got := Equal([]byte(pair[0]), []byte(pair[1])); got != want {
			t.Errorf("%.40q: got %t", pair, got)
		}
	}
}
