package printable

import (
	"slices"
	"strings"
)

// fullLine is the least width at which a page's author is assumed to have broken a paragraph.
const fullLine = 76

// Reflow is Fit for a page whose paragraphs are already broken into lines. It joins the lines of a
// paragraph that is too wide, and breaks it anew.
func (s Screen) Reflow(page string) string {
	if !s.IsTerminal() {
		return page
	}
	columns := max(s.Columns, minColumns)
	isWide := func(line string) bool { return Width(line) > columns }
	var rows []string
	for lines := strings.Split(page, "\n"); len(lines) > 0; {
		n := 1
		for n < len(lines) && continues(lines[n-1], lines[n]) {
			n++
		}
		if paragraph := lines[:n]; isProse(lines[0]) && slices.ContainsFunc(paragraph, isWide) {
			rows = append(rows, rewrap(paragraph, columns)...)
		} else {
			rows = append(rows, paragraph...)
		}
		lines = lines[n:]
	}
	return s.Fit(strings.Join(rows, "\n"))
}

func rewrap(paragraph []string, columns int) []string {
	text := paragraph[0]
	for _, line := range paragraph[1:] {
		text += " " + strings.TrimSpace(line)
	}
	margin := min(textStart(paragraph[0]), columns/2)
	return wrapProse(text, strings.Repeat(" ", margin), columns)
}

// continues reports whether next goes on with the paragraph of line: it starts under that one's
// text, with a word for which line had no room.
func continues(line, next string) bool {
	word, _, _ := strings.Cut(strings.TrimSpace(next), " ")
	if !isProse(line) || !isProse(next) || Width(line+" "+word) <= fullLine {
		return false
	}
	return indentOf(next) == textStart(line) && textStart(next) == indentOf(next)
}

// isProse reports whether a line is neither empty, nor a command, nor a message.
func isProse(line string) bool {
	text := strings.TrimSpace(line)
	return text != "" && text[0] != '{' && commandStart(line) < 0
}

// textStart returns the column in which a line's text starts, after any label, bullet or number.
func textStart(line string) int {
	indent := indentOf(line)
	if gap := strings.LastIndex(line, cellGap); gap > indent {
		return Width(line[:gap+len(cellGap)])
	}
	if strings.HasPrefix(line[indent:], "- ") {
		return indent + len("- ")
	}
	return indent + len(itemNumber.FindString(line[indent:]))
}

func indentOf(line string) int { return len(line) - len(strings.TrimLeft(line, " ")) }
