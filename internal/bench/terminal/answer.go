package terminal

import (
	"cmp"
	"slices"
	"strings"

	"maelraft/internal/base/printable"
	"maelraft/internal/bench/result"
	"maelraft/internal/bench/summary"
)

// Answer prints an answer, and after it the closing line if there is a verdict. A quiet printer
// prints only that line, and what was not checked.
func (p *Printer) Answer(a summary.Answer) {
	p.Unchecked(a.Unchecked)
	p.explain(a)
	if a.Verdict != "" {
		p.Verdict(a.Verdict)
	}
}

// Unchecked makes a quiet printer say what was not checked. It uses stderr, because scripts compare
// the quiet output with the closing line.
func (p *Printer) Unchecked(all []result.Unchecked) {
	if !p.quiet {
		return
	}
	for _, u := range all {
		p.Alert(u.Text)
	}
}

// AnswerVerbatim is like Answer for output whose form is fixed. Only a terminal gets the answer: a
// pipe and the log of CopyTo get just the closing line.
func (p *Printer) AnswerVerbatim(a summary.Answer) {
	if p.terminal {
		p.Clear()
		NewPrinter(p.w, p.quiet).explain(a)
	}
	if a.Verdict != "" {
		p.Verdict(a.Verdict)
	}
}

// explain prints an answer without the closing line.
func (p *Printer) explain(a summary.Answer) {
	if p.quiet {
		return
	}
	p.write("", "")
	result, rest := layOut(a, p.screen())
	p.write(colorOf(a.Verdict), result)
	if len(rest) > 0 {
		p.write("", strings.Join(rest, "\n"))
	}
}

// height returns how many rows Printer.Answer prints.
func height(a summary.Answer, s printable.Screen) int {
	result, rest := layOut(a, s)
	return 1 + heightOf(s, []string{result}, rest, closing(a))
}

func closing(a summary.Answer) []string {
	if a.Verdict == "" {
		return nil
	}
	return []string{closingLine(a.Verdict)}
}

// layOut returns the line with the result, and the rows between it and the closing line. On a
// terminal, the evidence gets the rows that the other parts and the next prompt leave.
func layOut(a summary.Answer, s printable.Screen) (result string, rest []string) {
	verdict := strings.ToUpper(cmp.Or(string(a.Verdict), "no verdict"))
	result = strings.Join(wrapAll(s, "", strings.TrimSpace("Result: "+verdict+" "+a.Scope)), "\n")

	text, _ := a.Finding.SplitText()
	before := wrapAll(s, "  ", a.Finding.Named(text))
	after := wrapAll(s, "  ", slices.Concat(strings.Split(a.Finding.Advice, "\n"), a.Notes)...)
	if a.Report != "" { // it is not wrapped, because a path may contain spaces
		after = append(after, "Report: "+printable.Line(a.Report))
	}
	if a.Repeat != "" {
		after = append(after, wrapAll(s, "", "Repeat: "+a.Repeat)...)
	}
	room := s.Rows - 1 - heightOf(s, []string{result}, before, after, closing(a))
	return result, slices.Concat(before, evidenceOf(a, s).rows(room), after)
}

// evidenceOf returns the evidence of the finding. A terminal selects from all its lines.
func evidenceOf(a summary.Answer, s printable.Screen) excerpt {
	e := excerpt{screen: s, lines: a.Finding.Evidence, whole: "in the report"}
	_, e.quoted = a.Finding.SplitText()
	if !s.IsTerminal() {
		e.lines = summary.ClipAll(e.lines, summary.MaxHeadlineProof)
	}
	switch story, transcripts := e.lines.Split(); {
	case a.DetailsAbove && len(transcripts) == 0: // the details have no transcripts
		e.whole = "above"
	case len(story) > summary.MaxPageProof && !a.DetailsAbove: // the report clips them too
		e.whole = "in results.json"
	}
	return e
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
