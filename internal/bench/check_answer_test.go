package bench

import (
	"bytes"
	"os"
	"strings"
	"testing"

	"maelraft/internal/base/printable"
	"maelraft/internal/bench/result/resultfile"
	"maelraft/internal/bench/store"
)

// lastScreenOfCheck returns the rows that a terminal of 80x24 shows above the next prompt.
func lastScreenOfCheck(t *testing.T, files ...string) string {
	t.Helper()
	out := &struct {
		bytes.Buffer
		printable.Screen
	}{Columns: 80, Rows: 24}
	if _, err := Check(t.Context(), CheckOptions{Files: files}, out); err != nil {
		t.Fatal(err)
	}
	rows := strings.Split(out.String(), "\n")
	for _, row := range rows {
		if printable.Width(row) > out.Columns && !strings.Contains(row, os.TempDir()) {
			t.Errorf("too wide: %s", row)
		}
	}
	return strings.Join(rows[max(0, len(rows)-out.Rows):], "\n")
}

func TestCheckEndsWithItsAnswer(t *testing.T) {
	t.Parallel()
	write := both("write", "'value':1")
	valid := saveHistory(t, ownHistory(write))
	invalid := saveHistory(t, ownHistory(write, "read; ; 'value':2"))
	screen := lastScreenOfCheck(t, valid, invalid, valid, valid, valid)
	for _, want := range []string{
		"Result: INVALID for 1 of 5 histories", invalid, "not-linearizable: ", "read 2: ok",
		"Analysis invalid!",
	} {
		if !strings.Contains(screen, want) {
			t.Errorf("the last screen lacks %q:\n%s", want, screen)
		}
	}
}

// The test had the messages, so its finding may have advice that the history cannot give.
func TestCheckRepeatsTheFindingOfAStoredRun(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	for name, text := range map[string]string{
		store.HistoryFile: ownHistory(both("write", "'value':1"), "read; ; 'value':2"),
		resultfile.Name: `{"verdict":"invalid","official":"invalid","strict":"invalid","reasons":["x"],` +
			`"findings":[{"text":"What was seen.","advice":"What to do.","verdict":"invalid"}]}`,
	} {
		writeFile(t, dir, name, text)
	}
	if screen := lastScreenOfCheck(t, dir); !strings.Contains(screen, "What to do.") {
		t.Error(screen)
	}
}
