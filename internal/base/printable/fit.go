package printable

import (
	"regexp"
	"slices"
	"strings"
)

// minColumns is the width to which text is fitted on a terminal that is even narrower.
const minColumns = 20

// Fit rearranges the lines of an escaped text that are wider than the screen: it splits a table
// between its columns, and wraps any other line.
func (s Screen) Fit(text string) string {
	if !s.IsTerminal() {
		return text
	}
	var fitted []string
	for lines := strings.Split(text, "\n"); len(lines) > 0; {
		n := max(tableLength(lines), 1)
		for _, line := range splitTable(lines[:n], s.Columns) {
			fitted = append(fitted, s.Wrap(line)...)
		}
		lines = lines[n:]
	}
	return strings.Join(fitted, "\n")
}

// Wrap breaks a line that is wider than the screen between words, and indents the continuation.
//
// What a user may paste stays intact. A command continues after a backslash, as in a shell. A path
// that is too long for any row is left to the terminal, which copies it as one line.
func (s Screen) Wrap(line string) []string {
	columns := max(s.Columns, minColumns)
	if !s.IsTerminal() || Width(line) <= columns {
		return []string{line}
	}
	line = strings.TrimRight(line, " ")
	margin := strings.Repeat(" ", hangingIndent(line, columns))
	if at := commandStart(line); at >= 0 {
		rows := wrapProse(line[:at], margin, columns)
		last := len(rows) - 1
		if at == indentOf(line) && at > 0 { // or it would look like the next command
			margin += "  "
		}
		gap := line[len(strings.TrimRight(line[:at], " ")):at]
		return append(rows[:last], wrapCommand(rows[last]+gap, line[at:], margin, columns)...)
	}
	return wrapProse(line, margin, columns)
}

// WrapAll wraps each line and ends it with a newline. Unlike Wrap, it also breaks a path.
func (s Screen) WrapAll(lines []string) string {
	var text strings.Builder
	columns := max(s.Columns, minColumns)
	for _, line := range lines {
		for _, row := range s.Wrap(line) {
			for s.IsTerminal() && Width(row) > columns {
				fits, rest := cut(row, columns)
				text.WriteString(fits + "\n")
				row = "  " + rest
			}
			text.WriteString(row + "\n")
		}
	}
	return text.String()
}

// itemNumber matches the start of an item in a numbered list.
var itemNumber = regexp.MustCompile(`^\d+\. `)

// hangingIndent returns the column in which a line continues: that of its last cell if it has
// cells and enough room remains, and otherwise that of its first word. A line that is not indented
// continues with an indentation, so that no text from a node starts a row.
func hangingIndent(line string, columns int) int {
	indent := indentOf(line)
	if gap := strings.LastIndex(line, cellGap); gap > indent {
		if lastCell := Width(line[:gap+len(cellGap)]); lastCell <= columns*2/3 {
			return lastCell
		}
	}
	indent += len(itemNumber.FindString(line[indent:]))
	return min(max(indent, 2), columns/2)
}

// proseWord matches a word with the spaces before it. A quoted command counts as one word.
var proseWord = regexp.MustCompile(` *('maelraft [^']{1,40}'[^ ]*|[^ ]+)`)

// wrapProse returns at least one row.
func wrapProse(line, margin string, columns int) (rows []string) {
	row := ""
	for _, spaced := range proseWord.FindAllString(line, -1) {
		word := strings.TrimLeft(spaced, " ")
		fitsAlone := Width(margin+word) <= columns
		switch {
		case Width(row+spaced) <= columns, !fitsAlone && isPath(word):
			row += spaced
		case fitsAlone && row == "":
			row = margin + word
		case fitsAlone:
			rows, row = append(rows, row), margin+word
		default:
			if Width(row) >= columns-len(margin) { // which also keeps a path in it intact
				rows, row, spaced = append(rows, row), margin, word
			}
			for row += spaced; Width(row) > columns; {
				fits, rest := cutWord(row, columns)
				rows, row = append(rows, fits), margin+rest
			}
		}
	}
	return append(rows, row)
}

// cutWord is cut for a row that ends in a long word. It prefers to cut after a comma, which suits JSON.
func cutWord(row string, columns int) (fits, rest string) {
	fits, _ = cut(row, columns)
	if end := strings.LastIndex(fits, ",") + 1; Width(fits[:end]) > columns*3/4 {
		fits = fits[:end]
	}
	return fits, row[len(fits):]
}

// isPath reports whether a word looks like a path or a URL, and not like JSON.
func isPath(word string) bool {
	return strings.ContainsAny(word, `/\`) && !strings.ContainsAny(word, `{["`)
}

// A line ends with a command if a label announces one, or if the program's name and flags stand on
// their own or after a colon.
var (
	labeledCommand = regexp.MustCompile(`^ *(?:Repeat:|Replay:|repeat ) +([^ ].*)$`)
	bareCommand    = regexp.MustCompile(`(?:^ *|: +)([^ ]*mael(?:raft|strom) [a-z]+ (?:[^ ]+ )?-.*[^.,:;])$`)
)

// commandStart returns the index of the command with which a line ends, or -1.
func commandStart(line string) int {
	for _, command := range []*regexp.Regexp{labeledCommand, bareCommand} {
		if match := command.FindStringSubmatchIndex(line); match != nil {
			return match[2]
		}
	}
	return -1
}

// shellWord matches a word of a shell command, in which quoted and escaped spaces do not count.
var shellWord = regexp.MustCompile(`(?:'[^']*'|"(?:\\.|[^"\\])*"|\\.|[^ ])+`)

// wrapCommand appends a command to the start of a row. It keeps a flag and its value together if
// they fit a row.
func wrapCommand(row, command, margin string, columns int) (rows []string) {
	const continued = ` \`
	words := shellWord.FindAllString(command, -1)
	row += words[0]
	for i := 1; i < len(words); i++ {
		word := words[i]
		if word == "#" { // a comment cannot be continued, so each of its rows is one
			comment := strings.Join(words[i+1:], " ")
			return slices.Concat(rows, []string{row}, wrapProse(margin+"# "+comment, margin+"# ", columns))
		}
		if i+1 < len(words) && strings.HasPrefix(word, "-") && !strings.HasPrefix(words[i+1], "-") {
			if both := word + " " + words[i+1]; Width(margin+both+continued) <= columns {
				word, i = both, i+1
			}
		}
		end := continued
		if i == len(words)-1 || words[i+1] == "#" {
			end = ""
		}
		if Width(row+" "+word+end) <= columns {
			row += " " + word
		} else {
			rows, row = append(rows, row+continued), margin+word
		}
	}
	return append(rows, row)
}
