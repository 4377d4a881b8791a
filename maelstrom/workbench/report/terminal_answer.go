package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"maelraft/maelstrom/internal/base/printable"
	"maelraft/maelstrom/workbench/checker"
	"maelraft/maelstrom/workbench/internal/stderr"
	"maelraft/maelstrom/workbench/internal/transcript"
)

// Answer is the block that ends the output of a test or of a series of tests. On a terminal it is
// the last screen.
type Answer struct {
	// Verdict is "" if an error has left the run without one.
	Verdict checker.Verdict
	// Scope qualifies the verdict, or is "".
	Scope string
	// Finding is the one to start with. It is zero for a valid run.
	Finding Finding
	// Notes follow the finding. Like its advice, they are never cut.
	Notes []string
	// Report is the path of the report, and Repeat the command that repeats the run. Each may be "".
	Report, Repeat string
	// DetailsAbove is set if the output before the answer has all the evidence.
	DetailsAbove bool
}

// Answer returns the answer for a test, without the command that repeats it.
func (r Result) Answer() Answer {
	h := r.headline()
	a := Answer{Verdict: h.Verdict, Scope: h.Scope, Finding: h.Finding, Report: r.page()}
	if h.Hint != "" {
		a.Notes = []string{h.Hint}
	}
	return a
}

// Summary returns the name and the text of a finding in one line. Of an error that quotes a node, it
// keeps the first line, and the exception or the last line of the node's stderr.
func (f Finding) Summary() string {
	lines := strings.Split(strings.TrimSpace(f.Text), "\n")
	if len(lines) > 1 {
		lines[0] += " " + stderr.Gist(lines)
	}
	return f.named(lines[0])
}

// named puts the finding's name before a text.
func (f Finding) named(text string) string {
	if f.Name == "" || text == "" {
		return f.Name + text
	}
	return f.Name + ": " + text
}

// Answer prints an answer, and after it the closing line if there is a verdict. A quiet printer
// prints only that line.
func (p *Printer) Answer(a Answer) {
	if !p.quiet {
		p.write("", "")
		result, rest := a.layOut(p.screen())
		p.write(colorOf(a.Verdict), result)
		if len(rest) > 0 {
			p.write("", strings.Join(rest, "\n"))
		}
	}
	if a.Verdict != "" {
		p.Verdict(a.Verdict)
	}
}

// height returns how many rows Printer.Answer prints.
func (a Answer) height(s printable.Screen) int {
	result, rest := a.layOut(s)
	return 1 + heightOf(s, []string{result}, rest, a.closing())
}

func (a Answer) closing() []string {
	if a.Verdict == "" {
		return nil
	}
	return []string{closingLine(a.Verdict)}
}

// layOut returns the line with the result, and the rows between it and the closing line. On a
// terminal, the evidence gets the rows that the other parts and the next prompt leave.
func (a Answer) layOut(s printable.Screen) (result string, rest []string) {
	verdict := strings.ToUpper(cmp.Or(string(a.Verdict), "no verdict"))
	result = strings.Join(wrapAll(s, "", strings.TrimSpace("Result: "+verdict+" "+a.Scope)), "\n")

	// An error's further lines quote a node, and are evidence.
	text, quoted, _ := strings.Cut(strings.TrimSpace(a.Finding.Text), "\n")
	before := wrapAll(s, "  ", a.Finding.named(text))
	after := wrapAll(s, "  ", slices.Concat(strings.Split(a.Finding.Advice, "\n"), a.Notes)...)
	if a.Report != "" { // it is not wrapped, because a path may contain spaces
		after = append(after, "Report: "+printable.Line(a.Report))
	}
	if a.Repeat != "" {
		after = append(after, wrapAll(s, "", "Repeat: "+a.Repeat)...)
	}
	e := evidence{screen: s, lines: a.Finding.Evidence, whole: "in the report"}
	if a.DetailsAbove {
		e.whole = "above"
	}
	if quoted != "" {
		e.lines = slices.Concat(strings.Split(quoted, "\n"), e.lines)
	}
	room := s.Rows - 1 - heightOf(s, []string{result}, before, after, a.closing())
	return result, slices.Concat(before, e.rows(room), after)
}

// evidence is the part of an answer that is cut to fit a screen.
type evidence struct {
	screen printable.Screen
	lines  []string
	whole  string // where the lines are that do not fit
}

// maxEvidenceRows is how many rows one line of evidence keeps if not all the evidence fits.
const maxEvidenceRows = 3

// evidenceIndent sets the evidence off from the finding's text.
const evidenceIndent = "    "

// rows returns the evidence in at most room rows of a terminal. The messages of the operations come
// last, and leave the other lines a part of the room.
func (e evidence) rows(room int) []string {
	const minStoryRows = 5
	story, all := transcript.Split(e.lines)
	needed := heightOf(e.screen, wrapAll(e.screen, evidenceIndent, story...))
	messages := e.messageRows(all, room-min(needed, max(room/2, minStoryRows)))
	e.lines = story
	return append(e.storyRows(room-heightOf(e.screen, messages)), messages...)
}

// messageRows returns the longest excerpts of transcripts that fit. If none do, it omits the first
// transcript, because the last has the wrong result.
func (e evidence) messageRows(all []transcript.Transcript, room int) []string {
	if !e.screen.IsTerminal() || len(all) == 0 {
		return wrapAll(e.screen, evidenceIndent, transcript.Join(all)...)
	}
	for n := max(room, transcript.MinLines); n >= transcript.MinLines; n-- {
		var excerpts []transcript.Transcript
		for _, t := range all {
			excerpts = append(excerpts, t.Excerpt(n))
		}
		rows := wrapAll(e.screen, evidenceIndent, transcript.Join(excerpts)...)
		if heightOf(e.screen, rows) <= room {
			return rows
		}
	}
	return e.messageRows(all[1:], room)
}

// storyRows returns the lines in at most room rows. If it must cut, it says so.
func (e evidence) storyRows(room int) []string {
	all := wrapAll(e.screen, evidenceIndent, e.lines...)
	if !e.screen.IsTerminal() || len(all) == 0 || heightOf(e.screen, all) <= room {
		return all
	}
	var first, last []string
	room-- // for the line about the cut
	take := func(line string) ([]string, bool) {
		rows := e.shortened(wrapAll(e.screen, evidenceIndent, line))
		room -= heightOf(e.screen, rows)
		return rows, room >= 0
	}
	lines, isLog := e.lines, false
	takeFromEnd := func(wanted func(line string) bool) {
		for ; len(lines) > 0 && wanted(lines[len(lines)-1]); lines = lines[:len(lines)-1] {
			rows, fits := take(lines[len(lines)-1])
			if !fits {
				return
			}
			last = append(rows, last...)
		}
	}
	// The end stays: a story ends with its conclusion, and a stack trace with its summary.
	takeFromEnd(func(line string) bool { return last == nil || stderr.IsSummary(line) })
	for ; len(lines) > 0 && !isLog; lines = lines[1:] {
		rows, fits := take(lines[0])
		if !fits {
			break
		}
		first, isLog = append(first, rows...), lines[0] == stderr.LastLines
	}
	takeFromEnd(func(string) bool { return isLog }) // a log keeps its latest lines
	cut := "(the whole lines are " + e.whole + ")"
	if len(lines) > 0 {
		cut = fmt.Sprintf("(%s %s)", printable.Count(len(lines), "more line", "more lines"), e.whole)
	}
	return slices.Concat(first, []string{evidenceIndent + cut}, last)
}

// shortened returns the first rows of a line of evidence, and marks a cut.
func (e evidence) shortened(rows []string) []string {
	const mark = " ..."
	if len(rows) <= maxEvidenceRows {
		return rows
	}
	last := []rune(rows[maxEvidenceRows-1])
	for len(last) > 0 && printable.Width(string(last)+mark) > e.screen.Columns {
		last = last[:len(last)-1]
	}
	return append(rows[:maxEvidenceRows-1], string(last)+mark)
}

// wrapAll returns the rows of the lines that are not empty, escaped and indented.
func wrapAll(s printable.Screen, indent string, lines ...string) (rows []string) {
	for _, line := range lines {
		if line != "" {
			rows = append(rows, s.Wrap(indent+printable.Line(line))...)
		}
	}
	return rows
}

func heightOf(s printable.Screen, parts ...[]string) (rows int) {
	for _, line := range slices.Concat(parts...) {
		rows += s.Height(line + "\n")
	}
	return rows
}
