package jsonl

import (
	"bytes"
	"encoding/json"
	"testing"

	"pgregory.net/rapid"

	"maelraft/internal/testkit/testseed"
)

// drawJSON returns a value whose strings and names look like parts of a message.
func drawJSON(t *rapid.T, depth int) any {
	if depth == 0 {
		scalars := []any{1, `"`, `\`, `{"msg_id":3}`, `","msg_id":4,"`, nil, true, "src", ":", "}}"}
		return rapid.SampledFrom(scalars).Draw(t, "scalar")
	}
	if rapid.Bool().Draw(t, "list") {
		return []any{drawJSON(t, depth-1), "msg_id", drawJSON(t, depth-1)}
	}
	return map[string]any{"msg_id": drawJSON(t, depth-1), "body": drawJSON(t, depth-1), "src": 1}
}

func TestScannerFindsTheSameOriginAsParse(t *testing.T) {
	testseed.Check(t, func(t *rapid.T) {
		name := rapid.StringN(1, 10, -1)
		line, _ := json.Marshal(map[string]any{
			"src": name.Draw(t, "src"), "dest": name.Draw(t, "dest"), "more": drawJSON(t, 2),
			"body": map[string]any{"msg_id": rapid.Int64().Draw(t, "msg_id"), "value": drawJSON(t, 3)},
		})
		if rapid.Bool().Draw(t, "indent") {
			var b bytes.Buffer
			_ = json.Indent(&b, line, "\t", "  ")
			line = b.Bytes()
		}
		var s scanner
		cut := rapid.IntRange(0, len(line)).Draw(t, "cut")
		s.scan(line[:cut])
		s.scan(line[cut:])
		if m, err := Parse(line); err != nil || s.Origin != m.Origin() {
			t.Fatalf("found %+v in %s, %v", s.Origin, line, err)
		}
	})
}

func TestSalvage(t *testing.T) {
	for line, want := range map[string]Origin{
		`{"src":"c1","dest":"n1","body":{"msg_id":5,"ke`:   {"c1", "n1", 5, true},
		`{"src":"c1","dest":"n1","body":{"msg_id":5`:       {"c1", "n1", 0, false}, // it may be 57
		`{"src":"c1","dest":"n1","body":{"msg_id":5.0,`:    {"c1", "n1", 0, false},
		`{"src":"c1","body":{"x":{"msg_id":5,"dest":"n1"}`: {Src: "c1"},
		"{\"src\":\"\xff\",":                               {},
	} {
		if got := Salvage([]byte(line)); got != want {
			t.Errorf("%q: got %+v, want %+v", line, got, want)
		}
	}
}

// FuzzScanner checks that the scanner's memory is bounded, and that its result does not depend on
// how the text is split.
func FuzzScanner(f *testing.F) {
	f.Add([]byte(`{"src":"c1","dest":"n1","body":{"msg_id":5}}`), uint(3))
	f.Fuzz(func(t *testing.T, text []byte, cut uint) {
		var s scanner
		cut %= uint(len(text) + 1)
		s.scan(text[:cut])
		s.scan(text[cut:])
		if len(s.token) > maxToken+1 || s.Origin != Salvage(text) {
			t.Fatalf("%+v", s)
		}
	})
}
