package main

import (
	"strings"
	"testing"
)

func TestPageHasTheRatios(t *testing.T) {
	text := page([]comparison{{official: figures{10, 800, 100}, ours: figures{0.5, 80, 250}}}, 10)
	if want := "| 0.050 | 0.100 | 2.50 |\n"; !strings.HasSuffix(text, want) {
		t.Errorf("the page should end with %q:\n%s", want, text)
	}
}

func TestEchoNode(t *testing.T) {
	in := `{"src":"c0","dest":"n0","body":{"type":"init","msg_id":1}}
{"src":"c1","dest":"n0","body":{"echo":"a","msg_id":2,"type":"echo"}}
`
	want := `{"src":"n0","dest":"c0","body":{"type":"init_ok","in_reply_to":1}}
{"src":"n0","dest":"c1","body":{"type":"echo_ok","echo":"a","in_reply_to":2}}
`
	var out strings.Builder
	if err := serveEcho(strings.NewReader(in), &out); err != nil || out.String() != want {
		t.Errorf("got %q, %v", out.String(), err)
	}
}
