package terminal

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"maelraft/internal/base/printable"
	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/cluster/stderr"
	"maelraft/internal/bench/result"
	"maelraft/internal/bench/result/transcript"
	"maelraft/internal/bench/summary"
	"maelraft/internal/testkit/testseed"
)

// drawnFinding is a finding in which each line of evidence has one tag, such as story@3.
type drawnFinding struct {
	result.Finding
	lines int
	// The tags of the story's wrong line, and of the wrong operation's request and reply. Each is
	// "" if there is none.
	wrong, request, reply string
}

var (
	tag        = regexp.MustCompile(`(story|message|cited)@\d+@`)
	countOfCut = regexp.MustCompile(`\((\d+) more (line|event)`)
)

// text returns the end of a new line, of drawn length, and its tag.
func (d *drawnFinding) text(t *rapid.T, kind string) (text, tag string) {
	d.lines++
	tag = fmt.Sprintf("%s@%d@", kind, d.lines)
	words := rapid.SampledFrom([]int{0, 0, 0, 12, 30}).Draw(t, "words")
	return tag + strings.Repeat(" word", words), tag
}

// drawStory adds a story in the form of one of the checkers. The wrong operation is at n7.
func (d *drawnFinding) drawStory(t *rapid.T, form string) {
	n := rapid.IntRange(1, summary.MaxHeadlineProof+6).Draw(t, "story")
	wrong := rapid.IntRange(0, n-1).Draw(t, "wrong")
	for i := range n {
		line, tag := d.text(t, "story")
		at := 2*time.Second + time.Duration(i-wrong)*50*time.Millisecond
		switch {
		case form == "register" && i <= wrong:
			line = "   1.0000 s to    2.0000 s  process 1   " + line
		case form == "transaction":
			line = fmt.Sprintf("T%d is [%s] at n7, %v to 9s", i+1, line, at)
		case form == "node" && i == wrong:
			line = "n7 " + line
		case form == "node":
			line = "n70 " + line
		case form == "proof" && i <= wrong:
			d.Raft.Proof = append(d.Raft.Proof, line)
		}
		if i == wrong && form != "prose" {
			d.wrong = tag
		}
		d.Evidence = append(d.Evidence, line)
	}
}

func (d *drawnFinding) drawTranscript(t *rapid.T) transcript.Transcript {
	var request, reply string
	request, d.request = d.text(t, "message")
	all := transcript.Transcript{"2.000 s  c1 -> n7  " + request}
	for range rapid.SampledFrom([]int{0, 0, 1, 2, 5, 12}).Draw(t, "calls") {
		call, _ := d.text(t, "message")
		mark := rapid.SampledFrom([]string{transcript.Own, transcript.Unsure}).Draw(t, "mark")
		all = append(all, mark+"n7 -> n1  "+call)
	}
	reply, d.reply = d.text(t, "message")
	return append(all, transcript.Own+"n7 -> c1  "+reply).Excerpt(12)
}

func drawFinding(t *rapid.T) drawnFinding {
	d := drawnFinding{
		Name: "wrong", Text: "It is.", Verdict: checker.Invalid,
	}
	forms := []string{"register", "transaction", "node", "proof", "prose"}
	form, operations := rapid.SampledFrom(forms).Draw(t, "form"), 0
	switch form {
	case "proof":
		d.Raft = &result.RaftFinding{}
	case "transaction", "node": // only the transcript tells which is wrong
		operations = rapid.IntRange(1, 2).Draw(t, "operations")
	default:
		operations = rapid.IntRange(0, 3).Draw(t, "operations")
	}
	d.drawStory(t, form)
	var all []transcript.Transcript
	for range operations {
		all = append(all, d.drawTranscript(t))
	}
	d.Evidence = append(d.Evidence, transcript.Join(all)...)
	if rapid.Bool().Draw(t, "exception") {
		text, _ := d.text(t, "cited")
		d.Evidence = append(d.Evidence, stderr.Cite("n7", text))
	}
	return d
}

// counted returns the sum of the counts of omitted lines or events.
func counted(text string) (sum int) {
	for _, match := range countOfCut.FindAllStringSubmatch(text, -1) {
		n, _ := strconv.Atoi(match[1]) // it has only digits
		sum += n
	}
	return sum
}

// check returns what is wrong with a screen that has room for evidence, or "".
func (d drawnFinding) check(text string) string {
	has := func(tag string) bool { return strings.Contains(text, tag) }
	shown := len(tag.FindAllString(text, -1))
	switch {
	case has("message@") && !(has(d.request) && has(d.reply)):
		return "the diagram lacks the wrong operation"
	case has("story@") && !has(d.wrong):
		return "the story lacks the wrong line"
	case shown+counted(text) != d.lines:
		return fmt.Sprintf("%d of %d lines are shown, and %d counted",
			shown, d.lines, counted(text))
	}
	return ""
}

func TestShortenedAnswerKeepsTheEvidence(t *testing.T) {
	t.Parallel()
	const frame = 5 // the result, the finding, the report, the closing line and the prompt
	step := 1
	if testing.Short() {
		step = 4
	}
	testseed.Check(t, func(t *rapid.T) {
		d := drawFinding(t)
		r := result.Result{Verdict: checker.Invalid, Findings: []result.Finding{d.Finding}}
		a := summary.AnswerOf(r)
		if d.Raft == nil && rapid.Bool().Draw(t, "stage") { // a stage's text has the evidence
			a.Finding = result.Finding{Text: "It is.\n" + strings.Join(d.Evidence, "\n")}
		}
		columns := rapid.SampledFrom([]int{40, 80, 80, 120}).Draw(t, "columns")
		for rows := frame + rapid.IntRange(1, step).Draw(t, "room"); rows <= 30; rows += step {
			s := printable.Screen{Columns: columns, Rows: rows}
			_, rest := layOut(a, s)
			text := strings.Join(rest, "\n")
			if heightOf(s, rest)+3 > rows { // and the result, the closing line and the prompt
				t.Fatalf("%v: the answer does not fit:\n%s", s, text)
			}
			if problem := d.check(text); problem != "" {
				t.Fatalf("%v: %s:\n%s", s, problem, text)
			}
		}
	})
}

// A terminal has the wrong operation even if a headline clips it. The report then lacks lines too.
func TestClippedEvidenceIsInTheResults(t *testing.T) {
	t.Parallel()
	f := result.Finding{Text: "It is.", Evidence: sentences(40, 0)}
	a := summary.AnswerOf(result.Result{Verdict: checker.Invalid, Findings: []result.Finding{f}})
	stage := summary.Answer{Finding: result.Finding{Text: f.Text, Evidence: a.Finding.Evidence}}
	for want, a := range map[string]summary.Answer{"step39": a, "step15": stage} {
		_, rest := layOut(a, printable.Screen{Columns: 80, Rows: 15})
		text := strings.Join(rest, "\n")
		if strings.Count(text, "step")+counted(text) != 40 || !strings.Contains(text, want) ||
			!strings.Contains(text, "more lines in results.json)") {
			t.Errorf("want %s and a count of the others:\n%s", want, text)
		}
	}
	if _, rest := layOut(a, printable.Screen{}); !slices.Contains(rest, "    ... and 24 more") {
		t.Errorf("a pipe got %q", rest)
	}
}

func TestShortenedEventsAreCounted(t *testing.T) {
	t.Setenv("NO_COLOR", "1")
	r := result.Result{Verdict: checker.Valid, Store: "store"}
	a := summary.AnswerOf(r)
	a.Repeat = longAnswer().Repeat
	testseed.Check(t, func(t *rapid.T) {
		words := rapid.SliceOfN(rapid.SampledFrom([]int{0, 0, 20, 40}), 0, 20).Draw(t, "events")
		for rows := endRows + promptRows + 1; rows <= 30; rows++ {
			terminal := &fakeTerminal{Columns: 80, Rows: rows}
			p := NewPrinter(terminal, false)
			for i, n := range words {
				p.Event("story@%d@%s", i, strings.Repeat(" word", n))
			}
			p.Conclude(r, a)
			text := strings.Join(terminal.kept(), "\n")
			above, _, _ := strings.Cut(text, "Verdict based on")
			shown := tag.FindAllString(above, -1)
			last := len(shown) - 1
			hasGap := last >= 0 && shown[last] != fmt.Sprintf("story@%d@", last)
			if hasGap || len(shown)+counted(above) != len(words) {
				t.Fatalf("%d rows miscount %d events:\n%s", rows, len(words), text)
			}
			if terminal.Height(strings.TrimSpace(above))+endRows+promptRows > rows {
				t.Fatalf("%d rows leave too few to the result:\n%s", rows, text)
			}
		}
	})
}
