package protocol

import (
	"bytes"
	"encoding/json"
	"reflect"
	"strings"
	"testing"
	"unicode/utf8"
)

// FuzzParseLine checks that encoding/json agrees with ParseLine on every accepted line, and that
// quirks never reject a line that the strict rules accept.
func FuzzParseLine(f *testing.F) {
	for _, line := range []string{
		`{"src":"n0","dest":"c1","body":{"type":"x"}}`, ` {"id":3,"src":"n0","dest":"c1","body":{}} `, `{"src":"n0","dest":"c1","body":{}} x`,
		`{"src":"n0","dest":"c1","body":null}`, `{"Src":"n0","src":"n0","dest":"c1","body":{}}`, `{"src":"\u006e","dest":"","body":{"type":null}}`,
		"{\"src\":\"n0\",\"dest\":\"c1\",\"body\":{\"v\":\"\xff\"}}", `[1]`, "", strings.Repeat("[", maxNesting+1),
	} {
		f.Add([]byte(line))
	}
	f.Fuzz(func(t *testing.T, line []byte) {
		before := bytes.Clone(line)
		m, Fault := ParseLine(line, false)
		if !bytes.Equal(before, line) {
			t.Fatalf("%q was changed to %q", before, line)
		}
		compareParsers(t, line)
		quirky, mild := ParseLine(line, true)
		if Fault != nil {
			if Fault.Why == "" || Fault.Asks == "" {
				t.Fatalf("%q was rejected without a reason", line)
			}
			return
		}
		if mild != nil || quirky.Src != m.Src || quirky.Dest != m.Dest || !bytes.Equal(quirky.Body, m.Body) {
			t.Fatalf("%q is %+v, but with quirks %+v, %+v", line, m, quirky, mild)
		}
		var plain map[string]any
		if err := json.Unmarshal(line, &plain); err != nil || !utf8.Valid(line) {
			t.Fatalf("%q was accepted: %v", line, err)
		}
		body, isObject := plain["body"].(map[string]any)
		if !isObject || plain["src"] != m.Src || plain["dest"] != m.Dest || !json.Valid(m.Body) {
			t.Fatalf("%q was accepted as %+v", line, m)
		}
		if kind, named := body["type"].(string); named && kind != m.Kind {
			t.Fatalf("%q has type %q, not %q", line, kind, m.Kind)
		}
	})
}

// compareParsers requires that encoding/json reads the same message from a line that ParseLine
// accepts.
func compareParsers(t *testing.T, line []byte) {
	m, f := ParseLine(line, false)
	if f != nil {
		return
	}
	fields, _ := parseObject(line, false)
	if slow, f := readEnvelope(fields, false); f != nil || !reflect.DeepEqual(slow, m) {
		t.Fatalf("%q is %+v, but for encoding/json %+v, %+v", line, m, slow, f)
	}
}
