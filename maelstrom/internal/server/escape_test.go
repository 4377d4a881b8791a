package server

import (
	"io"
	"os/exec"
	"strings"
	"testing"

	"maelraft/maelstrom/transport"
)

func TestTableEscapesNodeText(t *testing.T) {
	t.Parallel()
	table, _ := tableOf(t, &transport.Remote{Status: transport.Status{Node: "n1\x1b[8m\nn2"}})
	if !strings.Contains(table, `n1\x1b[8m\nn2`) {
		t.Errorf("%q", table)
	}
}

func TestProgramLogIsEscaped(t *testing.T) {
	t.Parallel()
	shell, err := exec.LookPath("sh")
	if err != nil {
		t.Skip(err)
	}
	var log strings.Builder
	node := Program(shell, []string{"-c", `printf 'a\033[8m\n' >&2`})
	_ = node(t.Context(), strings.NewReader(""), io.Discard, &log) // the error is the exit status
	if want := `a\x1b[8m` + "\n"; log.String() != want {
		t.Errorf("got %q, want %q", log.String(), want)
	}
}
