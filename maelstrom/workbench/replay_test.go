package workbench

import (
	"strings"
	"testing"

	"maelraft/maelstrom/internal/base/printable"
	"maelraft/maelstrom/workbench/report"
)

func TestStackTraceLeavesTheStoryOnTheScreen(t *testing.T) {
	t.Parallel()
	terminal := printable.Screen{Columns: 80, Rows: 24}
	for _, c := range []struct {
		name, crash string
		screen      printable.Screen
		hasTrace    bool
	}{
		{"pipe", `raise ValueError("oops")`, printable.Screen{}, true},
		{"terminal", `raise ValueError("oops")`, terminal, false},
		{"no exception", `sys.exit("oops")`, terminal, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			command := ReplayCommand{
				File:   writeTemp(t, "schedule.json", secondVote),
				Bin:    pythonRaft(t, "self.start_election()", c.crash),
				Output: virtualOutput{Store: t.TempDir()},
			}
			out := struct {
				strings.Builder
				printable.Screen
			}{Screen: c.screen}
			err := command.replay(t.Context(), report.NewPrinter(&out, false), &virtualSummary{})
			if err != nil {
				t.Fatal(err)
			}
			text := out.String()
			if !strings.Contains(text, "oops") || strings.Contains(text, "Traceback") != c.hasTrace {
				t.Errorf("got\n%s", text)
			}
		})
	}
}
