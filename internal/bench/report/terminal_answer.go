package report

import (
	"cmp"
	"slices"
	"strings"

	"maelraft/internal/base/printable"
	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/cluster/stderr"
	"maelraft/internal/bench/diagnosis/transcript"
	"maelraft/internal/bench/figures"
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
	// Unchecked is what a valid verdict does not cover. A quiet printer shows it in place of Notes.
	Unchecked []figures.Unchecked
	// Report is the path of the report, and Repeat the command that repeats the run. Each may be "".
	Report, Repeat string
	// DetailsAbove is set if the output before the answer has all the evidence.
	DetailsAbove bool
}

// Answer returns the answer for a test, without the command that repeats it.
func (r Result) Answer() Answer {
	h := r.headline()
	a := Answer{Verdict: h.Verdict, Scope: h.Scope, Finding: r.FirstFinding(), Report: r.page()}
	if h.Hint != "" {
		a.Notes = []string{h.Hint}
	}
	a.Notes = append(a.Notes, h.Remarks...)
	if a.Verdict == checker.Valid {
		a.Unchecked = r.Unchecked()
	}
	return a
}

// Summary returns the name and the text of a finding in one line. Of an error that quotes a node, it
// keeps the first line, and the exception or the last line of the node's stderr.
func (f Finding) Summary() string {
	text, quoted := f.splitText()
	if len(quoted) > 0 {
		text += " " + stderr.Gist(quoted)
	}
	return f.named(text)
}

// splitText separates the first line of the text from the further lines, in which an error quotes
// a node.
func (f Finding) splitText() (first string, quoted []string) {
	lines := strings.Split(strings.TrimSpace(f.Text), "\n")
	return lines[0], lines[1:]
}

// named puts the finding's name before a text.
func (f Finding) named(text string) string {
	if f.Name == "" || text == "" {
		return f.Name + text
	}
	return f.Name + ": " + text
}

// Answer prints an answer, and after it the closing line if there is a verdict. A quiet printer
// prints only that line, and what was not checked.
func (p *Printer) Answer(a Answer) {
	p.Unchecked(a.Unchecked)
	p.explain(a)
	if a.Verdict != "" {
		p.Verdict(a.Verdict)
	}
}

// Unchecked makes a quiet printer say what was not checked. It uses stderr, because scripts compare
// the quiet output with the closing line.
func (p *Printer) Unchecked(all []figures.Unchecked) {
	if !p.quiet {
		return
	}
	for _, u := range all {
		p.Alert(u.Text)
	}
}

// AnswerVerbatim is like Answer for output whose form is fixed. Only a terminal gets the answer: a
// pipe and the log of CopyTo get just the closing line.
func (p *Printer) AnswerVerbatim(a Answer) {
	if p.terminal {
		p.Clear()
		NewPrinter(p.w, p.quiet).explain(a)
	}
	if a.Verdict != "" {
		p.Verdict(a.Verdict)
	}
}

// explain prints an answer without the closing line.
func (p *Printer) explain(a Answer) {
	if p.quiet {
		return
	}
	p.write("", "")
	result, rest := a.layOut(p.screen())
	p.write(colorOf(a.Verdict), result)
	if len(rest) > 0 {
		p.write("", strings.Join(rest, "\n"))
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

	text, _ := a.Finding.splitText()
	before := wrapAll(s, "  ", a.Finding.named(text))
	after := wrapAll(s, "  ", slices.Concat(strings.Split(a.Finding.Advice, "\n"), a.Notes)...)
	if a.Report != "" { // it is not wrapped, because a path may contain spaces
		after = append(after, "Report: "+printable.Line(a.Report))
	}
	if a.Repeat != "" {
		after = append(after, wrapAll(s, "", "Repeat: "+a.Repeat)...)
	}
	room := s.Rows - 1 - heightOf(s, []string{result}, before, after, a.closing())
	return result, slices.Concat(before, a.evidence(s).rows(room), after)
}

// evidence returns the evidence of the finding. A terminal selects from all its lines, because the
// wrong operation may be among those that a headline clips.
func (a Answer) evidence(s printable.Screen) evidence {
	f := a.Finding
	e := evidence{screen: s, lines: f.Evidence, whole: "in the report"}
	_, e.quoted = f.splitText()
	if f.Raft != nil {
		e.proof = f.Raft.Proof
	}
	// A caller may have replaced the evidence.
	if s.IsTerminal() && slices.Equal(f.Evidence, clipAll(f.unclipped, maxHeadlineProof)) {
		e.lines = clipAll(f.unclipped, len(f.unclipped))
	}
	switch story, transcripts := transcript.Split(e.lines); {
	case a.DetailsAbove && len(transcripts) == 0: // the details have no transcripts
		e.whole = "above"
	case len(story) > maxHeadlineProof && !a.DetailsAbove: // the report clips them too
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
