package jsonl

import (
	"fmt"
	"reflect"
	"strings"
	"testing"
)

const (
	usualRequest = `{"id":7,"src":"c1","dest":"n1","body":` +
		`{"type":"cas","msg_id":3,"key":1,"from":-2,"to":null}}`
	usualAppend = `{"id":8,"src":"n0","dest":"n1","body":{"type":"append_entries","term":1,` +
		`"message":{"PrevIndex":8456,"PrevTerm":1,"Entries":[{"Index":8457,"Term":1,"By":"n0",` +
		`"Seq":6108730143,"Command":{"client":"c42","id":280,"seen":8447,"op":"write","key":2,` +
		`"value":0}}],"Commit":8447},"early_commit":true}}`
	usualWithDuplicates = `{"body":{"a":1},"dest":"n1","body":{"b":[[],{},false],"b":""}}`
)

// compareWithPlain fails if the fast path accepts a text that the plain parser reads otherwise.
func compareWithPlain(t *testing.T, line []byte) {
	t.Helper()
	if got, ok := parseUsual(line); ok {
		if want, err := parseAny(line); err != nil || !reflect.DeepEqual(got, want) {
			t.Fatalf("%q: got the message %+v, want %+v, %v", line, got, want, err)
		}
	}
	if got, ok := parseUsualObject(line); ok {
		if want, err := parseAnyObject(line); err != nil || !reflect.DeepEqual(got, want) {
			t.Fatalf("%q: got the object %+v, want %+v, %v", line, got, want, err)
		}
	}
}

// Each line is changed at every position: cut off there, without that byte, and with another.
func TestUsualLinesAndTheirNeighbors(t *testing.T) {
	for _, line := range []string{usualRequest, usualAppend, usualWithDuplicates} {
		_, isMessage := parseUsual([]byte(line))
		if _, isObject := parseUsualObject([]byte(line)); !isMessage || !isObject {
			t.Errorf("%s does not take the fast path", line)
		}
		for i := range len(line) {
			compareWithPlain(t, []byte(line[:i]))
			compareWithPlain(t, []byte(line[:i]+line[i+1:]))
			for _, c := range []byte("{}[]\",:\\-01.e \t\x00\x7f\xff") {
				compareWithPlain(t, []byte(line[:i]+string([]byte{c})+line[i:]))
				compareWithPlain(t, []byte(line[:i]+string([]byte{c})+line[i+1:]))
			}
		}
	}
}

func TestUsualLinesKeepTheLimits(t *testing.T) {
	for _, body := range []string{
		`{"a":` + strings.Repeat("[", MaxDepth) + strings.Repeat("]", MaxDepth) + `}`,
		strings.Repeat(`{"a":`, MaxDepth+1) + "1" + strings.Repeat("}", MaxDepth+1),
		"{" + strings.Repeat(`"a":1,`, MaxFields) + `"a":1}`,
	} {
		if _, err := Parse(fmt.Appendf(nil, `{"dest":"n1","body":%s}`, body)); err == nil {
			t.Errorf("Parse accepts the body %.20s...", body)
		}
		if _, err := ParseObject([]byte(body)); err == nil {
			t.Errorf("ParseObject accepts %.20s...", body)
		}
	}
}

func FuzzParseUsual(f *testing.F) {
	for _, line := range []string{usualRequest, usualAppend, usualWithDuplicates} {
		f.Add([]byte(line))
	}
	f.Fuzz(compareWithPlain)
}

func BenchmarkParse(b *testing.B) {
	for _, c := range []struct{ name, line string }{
		{"request", usualRequest},
		{"append", usualAppend},
		{"unusual", strings.Replace(usualRequest, "null", `"é"`, 1)},
	} {
		run := func(path string, parse func([]byte) (Message, error)) {
			b.Run(c.name+"/"+path, func(b *testing.B) {
				for line := []byte(c.line); b.Loop(); {
					if _, err := parse(line); err != nil {
						b.Fatal(err)
					}
				}
			})
		}
		run("plain", parseAny)
		run("fast", Parse)
	}
}
