package terminal

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"maelraft/internal/base/printable"
	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/evidence"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/result"
	"maelraft/internal/bench/summary"
	"maelraft/internal/testkit/testseed"
)

// drawnFinding is a finding in which each line of evidence has one tag, such as story@3.
type drawnFinding struct {
	result.Finding
	lines int
	wrong []string // the tags of the story's wrong lines
	// The tags of the wrong operation's request and reply, or "".
	request, reply string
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

// drawStory adds a story. It marks one line or a pair as wrong, or has one about an operation.
func (d *drawnFinding) drawStory(t *rapid.T, form string, op *history.Op) {
	n := rapid.IntRange(1, summary.MaxHeadlineProof+6).Draw(t, "story")
	wrong, partner := rapid.IntRange(0, n-1).Draw(t, "wrong"), rapid.IntRange(0, n-1).Draw(t, "pair")
	for i := range n {
		text, tag := d.text(t, "story")
		line := evidence.Line{Text: text}
		if i == wrong && form != "prose" || i == partner && form == "pair" {
			line.Op, line.Wrong = op, form != "cycle"
			d.wrong = append(d.wrong, tag)
		}
		d.Evidence = append(d.Evidence, line)
	}
}

func (d *drawnFinding) drawTranscript(t *rapid.T, op *history.Op) evidence.Transcript {
	var request, reply string
	request, d.request = d.text(t, "message")
	all := evidence.Transcript{{Kind: evidence.Request, Op: op, Text: "c1 -> n7  " + request}}
	for range rapid.SampledFrom([]int{0, 0, 1, 2, 5, 12}).Draw(t, "calls") {
		call, _ := d.text(t, "message")
		kind := rapid.SampledFrom([]evidence.Kind{evidence.Call, evidence.UnsureCall}).Draw(t, "kind")
		all = append(all, evidence.Line{Kind: kind, Text: "n7 -> n1  " + call})
	}
	reply, d.reply = d.text(t, "message")
	return append(all, evidence.Line{Kind: evidence.Reply, Text: "n7 -> c1  " + reply}).Excerpt(12)
}

func drawFinding(t *rapid.T) drawnFinding {
	d := drawnFinding{
		Name: "wrong", Text: "It is.", Verdict: checker.Invalid,
	}
	form, least := rapid.SampledFrom([]string{"one", "pair", "cycle", "prose"}).Draw(t, "form"), 0
	if form == "cycle" { // only the transcript tells which line to keep
		least = 1
	}
	op := &history.Op{}
	d.drawStory(t, form, op)
	var all []evidence.Transcript
	for range rapid.IntRange(least, 3).Draw(t, "operations") {
		all = append(all, d.drawTranscript(t, op))
	}
	d.Evidence = append(d.Evidence, evidence.Join(all)...)
	if rapid.Bool().Draw(t, "exception") {
		text, _ := d.text(t, "cited")
		d.Evidence = append(d.Evidence, evidence.Line{Kind: evidence.Exception, Node: "n7", Text: text})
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
	wrong := slices.DeleteFunc(slices.Clone(d.wrong), func(tag string) bool { return !has(tag) })
	switch {
	case has("message@") && !(has(d.request) && has(d.reply)):
		return "the diagram lacks the wrong operation"
	case strings.Count(text, "story@") > len(wrong) && len(wrong) < len(d.wrong):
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
		if rapid.Bool().Draw(t, "stage") { // a stage's text has the evidence
			text := "It is.\n" + strings.Join(d.Evidence.Strings(), "\n")
			a.Finding = result.Finding{Text: text, Quoted: d.Evidence}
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

// A terminal has the wrong operation even if a pipe does not get it. The report then lacks lines too.
func TestClippedEvidenceIsInTheResults(t *testing.T) {
	t.Parallel()
	f := result.Finding{Text: "It is.", Evidence: sentences(40, 0)}
	a := summary.AnswerOf(result.Result{Verdict: checker.Invalid, Findings: []result.Finding{f}})
	f.Evidence = summary.ClipAll(f.Evidence, summary.MaxPageProof)
	stage := summary.Answer{Finding: f}
	for want, a := range map[string]summary.Answer{"step39": a, "step0": stage} {
		_, rest := layOut(a, printable.Screen{Columns: 80, Rows: 15})
		text := strings.Join(rest, "\n")
		if strings.Count(text, "step")+counted(text) != 40 || !strings.Contains(text, want) ||
			!strings.Contains(text, "more lines in results.json)") {
			t.Errorf("want %s and a count of the others:\n%s", want, text)
		}
	}
	if _, rest := layOut(a, printable.Screen{}); !slices.Contains(rest, "    ... and 24 more") ||
		!slices.Contains(rest, "    step39 end39") {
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
