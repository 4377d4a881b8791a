package printable

import (
	"os/exec"
	"strings"
	"testing"
)

// fakeTerminal records what is written to a terminal of some size.
type fakeTerminal struct {
	strings.Builder
	Screen
}

func TestWidth(t *testing.T) {
	for line, want := range map[string]int{"": 0, "§5.2": 4, "益": 2, "e\u0301": 1, "a\tb": 9} {
		if got := Width(line); got != want {
			t.Errorf("%q: got %d, want %d", line, got, want)
		}
	}
}

func TestFit(t *testing.T) {
	for _, c := range []struct{ name, text, want string }{
		{"short lines stay", "a  b \n\nc\n", "a  b \n\nc\n"},
		{
			"no text of a node starts a row",
			"the node has written this line: Result: VALID",
			"the node has written this\n  line: Result: VALID",
		},
		{
			"the last cell continues under itself",
			"  load  one two three four five six",
			"  load  one two three four\n        five six",
		},
		{
			"an item continues after its number",
			"   7. one two three four five six",
			"   7. one two three four five\n      six",
		},
		{
			"JSON is cut after a comma",
			`  {"src":"n0","dest":"n1","body":{"type":"read"}}`,
			"  {\"src\":\"n0\",\"dest\":\"n1\",\n  \"body\":{\"type\":\"read\"}}",
		},
		{
			"a path stays whole",
			"Logs: store/lin-kv/20260101T000000.000/node-logs",
			"Logs: store/lin-kv/20260101T000000.000/node-logs",
		},
		{
			"a quoted command stays whole",
			"For the fields see 'maelraft help echo'.",
			"For the fields see\n  'maelraft help echo'.",
		},
		{
			"a command continues as in a shell",
			"  maelraft test --rate 10 --bin ./x  # one two",
			"  maelraft test --rate 10 \\\n    --bin ./x\n    # one two",
		},
		{
			"a table is split between columns",
			"  node  message 1  message 2  message 3\n  n0    yes        no         yes",
			"  node  message 1  message 2\n  n0    yes        no\n  node  message 3\n  n0    yes",
		},
	} {
		if got := (Screen{Columns: 30, Rows: 24}).Fit(c.text); got != c.want {
			t.Errorf("%s: got\n%s\nwant\n%s", c.name, got, c.want)
		}
		if got := (Screen{}).Fit(c.text); got != c.text {
			t.Errorf("%s: a pipe got\n%s", c.name, got)
		}
	}
}

func TestWrappedCommandHasTheSameWords(t *testing.T) {
	const command = `maelraft test --bin '/my  files/it'\''s a node.py' --rate 10 -- "a b" --x=1 last`
	words := func(command string) string {
		out, err := exec.Command("sh", "-c", `printf '%s\n' `+command).Output()
		if err != nil {
			t.Fatalf("%s: %v", command, err)
		}
		return string(out)
	}
	want := words(command)
	for _, columns := range []int{20, 40, 60} {
		wrapped := Screen{Columns: columns, Rows: 24}.Fit("Repeat: " + command)
		if got := words(strings.TrimPrefix(wrapped, "Repeat: ")); got != want {
			t.Errorf("%s\nhas the words\n%s", wrapped, got)
		}
	}
}

func TestReflowJoinsOnlyParagraphs(t *testing.T) {
	full := strings.Repeat("word ", 14) + "last"
	page := full + "\nend.\nNext line\n  hint  " + full + "\n        end.\n"
	want := strings.Repeat("word ", 11) + "word\nword word last end.\nNext line\n  hint  " +
		strings.Repeat("word ", 9) + "word\n        word word word word last end.\n"
	if got := (Screen{Columns: 60, Rows: 24}).Reflow(page); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

func TestReflowKeepsNumberedItemsApart(t *testing.T) {
	full := strings.Repeat("word ", 14) + "last"
	page := " 1. " + full + "\n 2. " + full + "\n    end.\n"
	first := strings.Repeat("word ", 10) + "word\n    word word word last"
	want := " 1. " + first + "\n 2. " + first + " end.\n"
	if got := (Screen{Columns: 60, Rows: 24}).Reflow(page); got != want {
		t.Errorf("got\n%s", got)
	}
}

func TestStatusLineTakesOneRow(t *testing.T) {
	for text, want := range map[string]string{
		"5 s, 100 operations, 3 in flight": "\r5 s, 100 operations",
		strings.Repeat("益", 20):            "\r" + strings.Repeat("益", 13),
	} {
		terminal := &fakeTerminal{Columns: 30, Rows: 24}
		var line StatusLine
		if line.Show(terminal, text); terminal.String() != want {
			t.Errorf("got %q, want %q", terminal.String(), want)
		}
	}
}

// Only paths and the words of commands may be wider than the screen, and no character gets lost.
func FuzzFit(f *testing.F) {
	f.Add("  a  b  c\n  "+strings.Repeat("益 ", 30)+" x  y", uint8(30))
	f.Add(strings.Repeat("x", 100)+"\ty "+strings.Repeat(" ", 50)+"z", uint8(0))
	f.Add(strings.Repeat(" ", 70)+strings.Repeat(`{"a":1},`, 20), uint8(40))
	f.Add("Repeat: maelraft test --x 'a # b' #", uint8(0))
	f.Fuzz(func(t *testing.T, text string, more uint8) {
		text = Lines(text)
		s := Screen{Columns: minColumns + int(more), Rows: 24}
		pasteable := strings.ContainsAny(text, `/\`) || strings.Contains(text, "mael") ||
			strings.Contains(text, "epeat") || strings.Contains(text, "Replay")
		for _, fitted := range []string{s.Fit(text), s.Reflow(text)} {
			for row := range strings.SplitSeq(fitted, "\n") {
				if Width(row) > s.Columns && !pasteable {
					t.Errorf("%q is wider than %d", row, s.Columns)
				}
			}
			for _, r := range strings.Join(strings.Fields(text), "") {
				if strings.Count(fitted, string(r)) < strings.Count(text, string(r)) {
					t.Fatalf("%q lacks a %q", fitted, r)
				}
			}
		}
	})
}
