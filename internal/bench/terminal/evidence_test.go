package terminal

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"maelraft/internal/base/printable"
	"maelraft/internal/bench/cluster/stderr"
	"maelraft/internal/bench/evidence"
)

// sentences returns n numbered sentences of the given number of words.
func sentences(n, words int) (all evidence.Lines) {
	for i := range n {
		all = append(all, evidence.Remarkf("step%d%s end%d", i, strings.Repeat(" word", words), i))
	}
	return all
}

// transcribed returns a transcript with the given number of calls.
func transcribed(name string, calls int) evidence.Lines {
	lines := evidence.Lines{{Kind: evidence.Request, At: time.Second, Text: "c1 -> n0  " + name}}
	for i := range calls {
		text := fmt.Sprintf("n0 -> lin-kv  %s-call%d", name, i)
		lines = append(lines, evidence.Line{Kind: evidence.Call, Text: text})
	}
	return append(lines, evidence.Line{Kind: evidence.Reply, Text: "n0 -> c1  " + name + "_ok"})
}

// shown returns the evidence as one line of words. It fails if the rows exceed the room.
func shown(t *testing.T, e excerpt, columns, room int) string {
	t.Helper()
	e.screen, e.whole = printable.Screen{Columns: columns, Rows: 24}, "above"
	rows := e.rows(room)
	if e.height(rows) > max(room, 0) {
		t.Errorf("%d columns: more than %d rows:\n%s", columns, room, strings.Join(rows, "\n"))
	}
	return strings.Join(strings.Fields(strings.Join(rows, " ")), " ")
}

func TestEvidenceCutsNoSentence(t *testing.T) {
	t.Parallel()
	story := sentences(4, 70)
	withCalls := slices.Concat(story, transcribed("add", 6))
	for _, e := range []excerpt{{lines: withCalls}, {quoted: story}} {
		for _, columns := range []int{30, 80, 200} {
			for room := -1; room < 40; room++ {
				text := shown(t, e, columns, room)
				for i, line := range story.Strings() {
					starts := strings.Contains(text, fmt.Sprint("step", i))
					if starts != strings.Contains(text, line) {
						t.Errorf("%dx%d cuts line %d: %s", columns, room, i, text)
					}
				}
			}
		}
	}
}

func TestStoryKeepsBothEndsAndCountsTheRest(t *testing.T) {
	t.Parallel()
	const want = "step0 end0 step1 end1 (7 more lines above) step9 end9"
	if text := shown(t, excerpt{lines: sentences(10, 0)}, 80, 4); text != want {
		t.Error(text)
	}
}

func TestScheduleKeepsItsLastSteps(t *testing.T) {
	t.Parallel()
	last := "12." + strings.Repeat(" word", 20) // two rows
	e := excerpt{lines: evidence.OfKind(evidence.Step, " 1. first", " 2-9. writes", "10. third", "11. fourth", last)}
	for room, want := range []string{
		"",
		"12." + strings.Repeat(" word", 13) + " wor ...",
		last,
		"(4 more lines above) " + last,
		"(3 more lines above) 11. fourth " + last,
	} {
		if text := shown(t, e, 80, room); text != want {
			t.Errorf("%d rows have %q, want %q", room, text, want)
		}
	}
}

// An exception takes only the row that would count it.
func TestExceptionDisplacesNothing(t *testing.T) {
	t.Parallel()
	story, calls := sentences(3, 1), transcribed("txn", 4) // 9 rows
	exception := evidence.Line{Kind: evidence.Exception, Node: "n0"}
	exception.Text = "node.py:3: KeyError:" + strings.Repeat(" key", 60)
	with := excerpt{lines: slices.Concat(story, evidence.Lines{exception}, calls)}
	without := excerpt{lines: slices.Concat(story, calls)}
	lines := regexp.MustCompile(`end\d|txn\S*`)
	for room := range 11 {
		got, want := shown(t, with, 80, room), shown(t, without, 80, room)
		lost := len(lines.FindAllString(want, -1)) - len(lines.FindAllString(got, -1))
		// Its count needs a row. In a transcript, that costs a second line for the count of calls.
		if lost > 2 || room == 10 && lost > 0 {
			t.Errorf("%d rows have %q, and without the exception %q", room, got, want)
		}
	}
	text := shown(t, with, 80, 10)
	if !strings.Contains(text, "KeyError") || !strings.Contains(text, "... 1.000 s") {
		t.Errorf("the spare row lacks the start of the exception: %s", text)
	}
	if text := shown(t, with, 80, 20); !strings.Contains(text, exception.String()) {
		t.Errorf("the exception is not whole: %s", text)
	}
}

func TestCallsStayWhenRoomIsShort(t *testing.T) {
	t.Parallel()
	add, read, localRead := transcribed("add", 6), transcribed("read", 6), transcribed("read", 0)
	for _, c := range []struct {
		last evidence.Lines
		room int
		want []string
	}{
		{read, 15, []string{"add-call0", "add-call5", "read-call0", "read-call5"}},
		{read, 11, []string{"read-call0"}},
		{read, 7, []string{"read-call0"}},
		{localRead, 10, []string{"add-call0"}},
	} {
		text := shown(t, excerpt{lines: slices.Concat(sentences(16, 1), add, c.last)}, 80, c.room)
		for _, want := range append(c.want, "step0", "step15") {
			if !strings.Contains(text, want) {
				t.Errorf("%d rows lack %q: %s", c.room, want, text)
			}
		}
	}
}

func TestLongLineOfStderrIsAbbreviated(t *testing.T) {
	t.Parallel()
	e := excerpt{quoted: stderr.QuoteLines([]string{"fatal:" + strings.Repeat(" word", 100)})}
	text := shown(t, e, 80, 5)
	if !strings.Contains(text, "fatal:") || !strings.HasSuffix(text, "...") {
		t.Error(text)
	}
}
