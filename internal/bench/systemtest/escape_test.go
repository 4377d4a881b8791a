package systemtest

import (
	"errors"
	"strings"
	"testing"

	"maelraft/internal/base/cli"
	"maelraft/internal/bench"
	"maelraft/internal/bench/terminal"
)

// forgery tries to hide what follows it, and to print a verdict.
const forgery = "words\x1b[8m\u009b\u202e\r\n" + terminal.LineValid + "\n"

func checkEscaped(t *testing.T, what, text string) {
	t.Helper()
	forged := strings.Contains(text, "\n"+terminal.LineValid)
	if forged || strings.ContainsAny(text, "\x1b\u009b\u202e\r") {
		t.Errorf("%s is not escaped: %q", what, text)
	}
	if !strings.Contains(text, `words\x1b[8m`) {
		t.Errorf("%s lacks the node's text: %q", what, text)
	}
}

// forger answers each echo with an error whose text is the forgery.
func forger(n *sketch) {
	n.on["echo"] = func(m letter) { n.answer(m, "error", fields{"code": 11, "text": forgery}) }
}

func TestNodeTextIsEscaped(t *testing.T) {
	t.Parallel()
	o := toyOptions(t, 1)
	o.Workload, o.NodeCount, o.Rate = "echo", 1, 10
	r, text := mustRun(t, "none", o, using(launchSketch(forger)))
	checkEscaped(t, "the output of test", text)
	_, text = mustCheck(t, bench.CheckOptions{}, r.Store)
	checkEscaped(t, "the output of check", text)
	checkEscaped(t, "an error", cli.ErrorText(errors.New(forgery)))
}
