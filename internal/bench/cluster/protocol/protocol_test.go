package protocol

import (
	"strings"
	"testing"
)

func TestParseLine(t *testing.T) {
	t.Parallel()
	deep := strings.Repeat("[", 1001) + strings.Repeat("]", 1001)
	long := strings.Repeat("7", 1001)
	for _, c := range []struct {
		line        string
		why, quirky string // part of the error without and with quirks; "" if there is none
	}{
		{`{"src":"n0","dest":"c1","body":{"type":"x"}}`, "", ""},
		{` {"id":3,"src":"n0","dest":"c1","body":{}} `, "", ""},
		{``, "blank", "blank"},
		{`   `, "blank", "blank"},
		{`hello`, "not JSON", "not JSON"},
		{`[1]`, "a JSON array", "a JSON array"},
		{`null`, "null", "null"},
		{`{"src":"n0","dest":"c1","body":{}`, "not JSON", "not JSON"},
		{`{"src":"n0","dest":"c1","body":{}} x`, "something follows", ""},
		{`{"src":"n0","dest":"c1","body":{}}{}`, "without a newline between", ""},
		{`{"src":"n0","dest":"c1","body":{}} done`, "something follows", ""},
		{`{"src":"n0","dest":"c1"}`, "no body", ""},
		{`{"src":"n0","dest":"c1","body":null}`, "not an object", ""},
		{`{"src":"n0","dest":"c1","body":"x"}`, "not an object", "not an object"},
		{`{"src":"n0","dest":"c1","body":[1]}`, "not an object", "not an object"},
		{`{"dest":"c1","body":{}}`, "src is missing", "src is missing"},
		{`{"src":1,"dest":"c1","body":{}}`, "src is missing", "src is missing"},
		{`{"src":"n0","body":{}}`, "dest is missing", "dest is missing"},
		{`{"src":"n0","dest":null,"body":{}}`, "dest is missing", "dest is missing"},
		{`{"src":"n0","dest":"c1","body":{},"time":1}`, `"time"`, `"time"`},
		{`{"Src":"n0","src":"n0","dest":"c1","body":{}}`, `"Src"`, `"Src"`},
		{`{"id":"3","src":"n0","dest":"c1","body":{}}`, "id is not", "id is not"},
		{`{"id":1.5,"src":"n0","dest":"c1","body":{}}`, "id is not", "id is not"},
		{`{"src":"n0","dest":"c1","body":{"v":` + deep + `}}`, "nested", "nested"},
		{`{"src":"n0","dest":"c1","body":{"v":` + long + `}}`, "too long", "too long"},
		{`{"src":"n0","dest":"c1","body":{"v":"` + long + `[[{{\""}}`, "", ""},
		{"{\"src\":\"n0\",\"dest\":\"c1\",\"body\":{\"v\":\"\xff\"}}", "UTF-8", ""},
	} {
		for quirks, want := range map[bool]string{false: c.why, true: c.quirky} {
			m, f := ParseLine([]byte(c.line), quirks)
			switch {
			case want == "" && f != nil:
				t.Errorf("quirks %v: %.60s: %s", quirks, c.line, f.Why)
			case want == "" && (m.Src != "n0" || m.Dest != "c1" || len(m.Body) == 0):
				t.Errorf("quirks %v: %.60s: %+v", quirks, c.line, m)
			case want != "" && (f == nil || !strings.Contains(f.Why, want) || f.Asks == ""):
				t.Errorf("quirks %v: %.60s: %+v, want %q", quirks, c.line, f, want)
			}
		}
	}
}

func TestExcerptIsOneLine(t *testing.T) {
	t.Parallel()
	got := Excerpt([]byte("a\n\x00\xff" + strings.Repeat("é", 400)))
	if strings.ContainsAny(got, "\n\x00") || !strings.HasPrefix(got, "a\uFFFD\uFFFD\uFFFDé") || !strings.HasSuffix(got, "(804 bytes)") {
		t.Error(got)
	}
}

// Error omits the rule and the line if they are empty, as for a malformed reply.
func TestViolationOmitsEmptyFields(t *testing.T) {
	if got := (&Violation{Node: "n0", Why: "it is wrong"}).Error(); got != "node n0 broke the protocol: it is wrong" {
		t.Error(got)
	}
}

// Only with quirks does ParseLine accept what Maelstrom's parser accepts beyond the protocol.
func TestQuirksAcceptControlsAndEmptyBodies(t *testing.T) {
	for body, want := range map[string]string{
		"{\t\"a\":\"\\\"\t\\\\\"\t}": "{\t" + `"a":"\"\u0009\\"` + "\t}",
		`[]`:                         `{}`,
		`""`:                         `{}`,
	} {
		line := []byte(`{"src":"n0","dest":"n1","body":` + body + `}`)
		if m, f := ParseLine(line, true); f != nil || string(m.Body) != want {
			t.Errorf("%q: body %q and fault %v, want %q", body, m.Body, f, want)
		}
		if _, f := ParseLine(line, false); f == nil {
			t.Errorf("%q is accepted without quirks", body)
		}
	}
}

func TestInvisibleCausesAreNamed(t *testing.T) {
	t.Parallel()
	const message = `{"src":"n0","dest":"c1","body":{}}`
	wide := strings.Join(strings.Split(message, ""), "\x00")
	for line, want := range map[string]string{
		"\uFEFF" + message:    "byte order mark (EF BB BF)",
		"\xff\xfe" + wide:     "UTF-16",
		"\xfe\xff\x00" + wide: "UTF-16",
		wide:                  "UTF-16",
		"\x00" + wide:         "UTF-16",
		message + message:     "newline",
	} {
		if _, f := ParseLine([]byte(line), false); f == nil || !strings.Contains(f.Why, want) {
			t.Errorf("%q: %+v", line, f)
		}
	}
}
