package wire

import (
	"encoding/json"
	"reflect"
	"strings"
	"testing"
)

// compareWithSplitting fails if the fast path panics, or reads valid JSON otherwise than the plain
// one.
func compareWithSplitting(t *testing.T, text string) {
	t.Helper()
	got, ok := decodeOrdered(text, body)
	if !ok || !json.Valid([]byte(text)) {
		return
	}
	if want, err := decodeAny(text, body); err != nil || !reflect.DeepEqual(got, want) {
		t.Fatalf("%s\ngot  %+v\nwant %+v, %v", text, got, want, err)
	}
}

func sampleBodies() (bodies []string) {
	for _, m := range sampleMessages() {
		for _, commands := range []Commands{JSONCommands, Base64Commands} {
			text, _ := AppendBody(nil, m, commands)
			bodies = append(bodies, string(text))
		}
	}
	return bodies
}

// Each body is changed at every position: cut off there, without that byte, and with an insertion.
func TestOrderedBodiesAndTheirNeighbors(t *testing.T) {
	for _, text := range sampleBodies() {
		if _, ok := decodeOrdered(text, body); !ok {
			t.Errorf("%s does not take the fast path", text)
		}
		for i := range len(text) {
			compareWithSplitting(t, text[:i])
			compareWithSplitting(t, text[:i]+text[i+1:])
			for _, added := range []string{" ", `\"}`, `,"term":9`, `,"Index":9`, `,"quiet":true`} {
				compareWithSplitting(t, text[:i]+added+text[i:])
			}
		}
	}
}

func FuzzOrdered(f *testing.F) {
	for _, text := range sampleBodies() {
		f.Add(text)
	}
	f.Fuzz(compareWithSplitting)
}

func plainClosingQuote(text string, at int) int {
	for at++; at < len(text) && text[at] != '"'; at++ {
		if text[at] == '\\' {
			at++
		}
	}
	return min(at, len(text))
}

func FuzzClosingQuote(f *testing.F) {
	for _, rest := range []string{``, `"`, `a","`, `\`, `\"`, `\""`, `\\""`, `\\\""`} {
		f.Add(`\`, rest)
	}
	f.Fuzz(func(t *testing.T, before, rest string) {
		text, at := before+`"`+rest, len(before)
		if got, want := closingQuote(text, at), plainClosingQuote(text, at); got != want {
			t.Errorf("%q from %d: got %d, want %d", text, at, got, want)
		}
	})
}

func BenchmarkClosingQuote(b *testing.B) {
	text := `"` + strings.Repeat("x", 48<<10) + `"`
	run := func(path string, find func(string, int) int) {
		b.Run(path, func(b *testing.B) {
			for b.Loop() {
				find(text, 0)
			}
		})
	}
	run("plain", plainClosingQuote)
	run("fast", closingQuote)
}
