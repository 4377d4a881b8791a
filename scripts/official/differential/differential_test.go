package main

import (
	"bytes"
	"io"
	"os"
	"strings"
	"testing"
)

func readTable(t testing.TB) string {
	text, err := os.ReadFile("table.txt")
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func TestTableIsComplete(t *testing.T) {
	rows, err := parseTable(readTable(t))
	if err != nil {
		t.Fatal(err)
	}
	if len(rows) < 150 {
		t.Errorf("the table has %d rows, want at least 150", len(rows))
	}
	passes := map[string]bool{}
	for _, r := range rows {
		if r.official == unrecorded {
			t.Errorf("%s: no official exit code", r.name())
		}
		if r.ours == r.official && !strings.HasPrefix(r.reason, "chance:") {
			t.Errorf("%s: a declared difference with equal exit codes", r.name())
		}
		if r.habit == "none" && r.official == "0" {
			passes[r.node] = true
		}
	}
	for name := range programs {
		if !passes[name] {
			t.Errorf("no row shows that the node %s is correct without a habit", name)
		}
	}
}

func TestBadRows(t *testing.T) {
	for text, want := range map[string]string{
		"echo echo_ok none":                          "needs a node",
		"ekho echo_ok none 0":                        "unknown node",
		"echo echo_ok nune 0":                        "unknown habit",
		"echo echo_ok drop 0":                        "form drop:FIELD",
		"echo echo_ok set:a=b 0":                     "form set:FIELD=JSON",
		"echo echo_ok none 3":                        "unknown exit code",
		"echo echo_ok none 0 1 we are stricter":      "a difference needs",
		"echo echo_ok none 0 1 crash:":               "a difference needs",
		"echo echo_ok none 0\necho  echo_ok  none 1": "line 2: echo echo_ok none is there twice",
	} {
		if _, err := parseTable(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: error %v, want %q", text, err, want)
		}
	}
}

func FuzzTable(f *testing.F) {
	f.Add("# a comment\necho echo_ok once:set:a=[1] 2 0 crash: of the checker")
	f.Fuzz(func(t *testing.T, text string) {
		rows, _ := parseTable(text)
		for _, r := range rows {
			again, err := parseTable(r.String())
			if r.line = 0; err != nil || len(again) != 1 || again[0] != r {
				t.Errorf("%q reads back as %v, %v", r, again, err)
			}
		}
	})
}

func TestHabits(t *testing.T) {
	const request = `{"src":"c1","body":{"type":"echo","msg_id":7,"x":1,"echo":[0,{}]}}`
	reply := func(fields string) string {
		return `{"body":{` + fields + `},"dest":"c1","src":""}` + "\n"
	}
	correct := reply(`"echo":[0,{}],"in_reply_to":7,"type":"echo_ok"`)
	for habit, want := range map[string]string{
		"none":              correct,
		"omit-zero":         correct,
		"once:silent":       correct,
		"later:silent":      correct,
		"silent":            "",
		"twice":             correct + correct,
		"envelope:src=null": strings.Replace(correct, `""`, "null", 1),
		"null-empty":        reply(`"echo":[0,null],"in_reply_to":7,"type":"echo_ok"`),
		"float:echo":        reply(`"echo":[0.0,{}],"in_reply_to":7,"type":"echo_ok"`),
		"string:echo":       reply(`"echo":["0",{}],"in_reply_to":7,"type":"echo_ok"`),
		"drop:echo":         reply(`"in_reply_to":7,"type":"echo_ok"`),
		"set:echo=1.0":      reply(`"echo":1.0,"in_reply_to":7,"type":"echo_ok"`),
		"echo": reply(
			`"echo":[0,{}],"in_reply_to":7,"msg_id":7,"type":"echo_ok","x":1`),
		"error:code=13": reply(`"code":13,"in_reply_to":7,"text":"a habit","type":"error"`),
	} {
		var out, log bytes.Buffer
		r := row{node: "echo", message: "echo_ok", habit: habit}
		if err := runNode(r, strings.NewReader(request), &out, &log); err != nil {
			t.Fatal(err)
		}
		if out.String() != want {
			t.Errorf("%s: got %s, want %s", habit, &out, want)
		}
		if varied := strings.Contains(log.String(), variedMark); varied != (want != correct) {
			t.Errorf("%s: the log reports a change: %t", habit, varied)
		}
	}
}

func TestOnlyRefusedRequestsHaveNoEffect(t *testing.T) {
	const requests = `{"body":{"type":"write","key":1,"value":0}} {"body":{"type":"read","key":1}}`
	for habit, want := range map[string]string{
		"refuse:code=11": `"code":20`,
		"error:code=11":  `"value":0`,
	} {
		var out bytes.Buffer
		r := row{node: "lin-kv", message: "write_ok", habit: habit}
		if err := runNode(r, strings.NewReader(requests), &out, io.Discard); err != nil {
			t.Fatal(err)
		}
		if !strings.Contains(out.String(), want) {
			t.Errorf("%s: got %s, want a read with %s", habit, &out, want)
		}
	}
}

func TestJudge(t *testing.T) {
	plain := row{habit: "silent", official: "1"}
	declared := row{habit: "silent", official: hang, ours: "1"}
	for _, c := range []struct {
		row     row
		result  result
		matches bool
	}{
		{plain, result{code: "1", varied: true}, true},
		{plain, result{code: "0", varied: true}, false},
		{plain, result{code: "1"}, false},
		{plain, result{code: "1", varied: true, err: io.EOF}, false},
		{declared, result{code: "1", varied: true}, true},
		{declared, result{code: "0", varied: true}, false},
		{declared, result{code: hang, varied: true}, false},
	} {
		if err := judge(c.row, c.result); (err == nil) != c.matches {
			t.Errorf("row %v, result %+v: %v", c.row, c.result, err)
		}
	}
}
