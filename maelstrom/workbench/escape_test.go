package workbench

import (
	"bufio"
	"encoding/json"
	"errors"
	"io"
	"strings"
	"testing"

	"maelraft/maelstrom/cli"

	"maelraft/maelstrom/workbench/report"
)

// forgery tries to hide what follows it, and to print a verdict.
const forgery = "words\x1b[8m\u009b\u202e\r\n" + report.LineValid + "\n"

func checkEscaped(t *testing.T, what, text string) {
	t.Helper()
	forged := strings.Contains(text, "\n"+report.LineValid)
	if forged || strings.ContainsAny(text, "\x1b\u009b\u202e\r") {
		t.Errorf("%s is not escaped: %q", what, text)
	}
	if !strings.Contains(text, `words\x1b[8m`) {
		t.Errorf("%s lacks the node's text: %q", what, text)
	}
}

// forger answers every request with an error whose text is the forgery.
func forger(_ []string, _ *gate, in io.Reader, out io.WriteCloser, _ io.Writer) int {
	for lines := bufio.NewScanner(in); lines.Scan(); {
		var m struct {
			Src, Dest string
			Body      map[string]any
		}
		if err := json.Unmarshal(lines.Bytes(), &m); err != nil {
			return 1
		}
		reply := map[string]any{"type": "error", "code": 11, "text": forgery}
		if m.Body["type"] == "init" {
			reply = map[string]any{"type": "init_ok"}
		}
		reply["in_reply_to"] = m.Body["msg_id"]
		_ = json.NewEncoder(out).Encode(map[string]any{"src": m.Dest, "dest": m.Src, "body": reply})
	}
	return 0
}

func TestNodeTextIsEscaped(t *testing.T) {
	t.Parallel()
	o := toyOptions(t, 1)
	o.Workload, o.NodeCount, o.Rate = "echo", 1, 10
	r, text, err := runIn(t, "none", o, func(b *bench) { b.launch = launch(forger) })
	if err != nil {
		t.Fatal(err)
	}
	checkEscaped(t, "the output of test", text)

	var out strings.Builder
	if _, err := Check(t.Context(), CheckOptions{Files: []string{r.Store}}, &out); err != nil {
		t.Fatal(err)
	}
	checkEscaped(t, "the output of check", out.String())
	checkEscaped(t, "an error", cli.ErrorText(errors.New(forgery)))
}
