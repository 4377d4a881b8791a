package report

import (
	"fmt"
	"regexp"
	"slices"

	"maelraft/maelstrom/internal/base/printable"
	"maelraft/maelstrom/workbench/internal/stderr"
	"maelraft/maelstrom/workbench/internal/transcript"
)

// evidence is the part of an answer that is reduced to fit a screen. A line stays whole or is
// omitted. Only an excerpt of a node's stderr, or the last step of a schedule, may lose its end.
type evidence struct {
	screen printable.Screen
	quoted []string // the further lines of an error
	lines  []string
	whole  string // where the lines are that do not fit
}

const (
	// evidenceIndent sets the evidence off from the finding's text.
	evidenceIndent = "    "
	// maxExcerptRows is how many rows a line of stderr keeps if not all the evidence fits.
	maxExcerptRows = 3
	// The messages leave shortStoryRows to the other lines, which are the story. They leave only
	// minStoryRows, for its ends and a count, if otherwise no call would fit.
	shortStoryRows, minStoryRows = 5, 3
	// oneCall and twoCalls are the lengths of the excerpts that keep that many calls.
	oneCall, twoCalls = transcript.MinLines + 1, transcript.MinLines + 2
)

// rows returns the evidence in at most room rows of a terminal. The story and the messages of the
// operations share the room. A cited exception gets the rest, if both are complete.
func (e evidence) rows(room int) []string {
	others, all := transcript.Split(e.lines)
	complete := e.wrap(slices.Concat(e.quoted, others, transcript.Join(all))...)
	if !e.screen.IsTerminal() || e.height(complete) <= room {
		return complete
	}
	story := slices.Concat(e.quoted, slices.DeleteFunc(slices.Clone(others), stderr.IsCitation))
	storyRows, messages := e.wrap(story...), e.wrap(transcript.Join(all)...)
	if rest := room - e.height(storyRows) - e.height(messages); rest >= 0 {
		exception := others[slices.IndexFunc(others, stderr.IsCitation)]
		return slices.Concat(storyRows, e.abbreviate(exception, rest), messages)
	}
	messages = e.messageRows(all, room, e.height(storyRows))
	return append(e.storyRows(story, room-e.height(messages)), messages...)
}

// messageRows returns the excerpts of the transcripts, given the height of the whole story. They
// get half of the room, or more if the story is short or if the calls need it.
func (e evidence) messageRows(all []transcript.Transcript, room, story int) []string {
	share := max(room-min(story, room/2), e.height(e.excerpts(all, twoCalls)))
	share = min(share, room-min(story, shortStoryRows))
	for _, limit := range []int{share, room - min(story, minStoryRows)} {
		if rows := e.excerptsWithCalls(all, limit); rows != nil {
			return rows
		}
	}
	for rest := all; len(rest) > 0; rest = rest[1:] {
		if rows := e.longestExcerpts(rest, transcript.MinLines, share); rows != nil {
			return rows
		}
	}
	return nil
}

// excerptsWithCalls returns excerpts that fit and show a call, or nil. It omits operations from the
// start, because the last has the wrong result.
func (e evidence) excerptsWithCalls(all []transcript.Transcript, room int) []string {
	hasCalls := func(t transcript.Transcript) bool { return len(t) >= transcript.MinLines }
	for rest := all; slices.ContainsFunc(rest, hasCalls); rest = rest[1:] {
		if rows := e.longestExcerpts(rest, oneCall, room); rows != nil {
			return rows
		}
	}
	for i, t := range slices.Backward(all) {
		if rows := e.longestExcerpts(all[i:i+1], oneCall, room); rows != nil && hasCalls(t) {
			return rows
		}
	}
	return nil
}

// longestExcerpts returns the longest excerpts that fit, or nil if those of minLines do not.
func (e evidence) longestExcerpts(all []transcript.Transcript, minLines, room int) []string {
	for n := max(room, minLines); n >= minLines; n-- {
		if rows := e.excerpts(all, n); e.height(rows) <= room {
			return rows
		}
	}
	return nil
}

// excerpts returns the rows of the transcripts, each reduced to n lines.
func (e evidence) excerpts(all []transcript.Transcript, n int) []string {
	var reduced []transcript.Transcript
	for _, t := range all {
		reduced = append(reduced, t.Excerpt(n))
	}
	return e.wrap(transcript.Join(reduced)...)
}

// storyRows returns the lines in at most room rows. If it omits lines, it counts them.
func (e evidence) storyRows(lines []string, room int) []string {
	if all := e.wrap(lines...); len(all) == 0 || e.height(all) <= room {
		return all
	}
	if len(e.quoted) == 0 && numberedStep.MatchString(lines[0]) {
		return e.lastSteps(lines, room)
	}
	if room -= e.height(e.omission(len(lines))); room < 0 {
		return nil
	}
	c := &cut{evidence: e, lines: lines, room: room, to: len(lines)}
	// Both ends stay: a story ends with its conclusion, and a stack trace with its summary.
	if len(e.quoted) == 0 {
		c.keepFirst()
	}
	for c.keepLast() && c.to > 0 && stderr.IsSummary(lines[c.to-1]) {
	}
	for !c.isInLog() && c.keepFirst() {
	}
	for c.isInLog() && c.keepLast() { // a log keeps its latest lines
	}
	return slices.Concat(c.first, e.omission(c.to-c.from), c.last)
}

// numberedStep matches a step of a schedule, or a range of steps.
var numberedStep = regexp.MustCompile(`^ *\d+(-\d+)?\. `)

// lastSteps returns the end of a schedule in at most room rows. The mistake shows there, whereas
// every schedule begins with an election.
func (e evidence) lastSteps(steps []string, room int) []string {
	left := room - e.height(e.omission(len(steps)))
	c := &cut{evidence: e, lines: steps, room: left, to: len(steps)}
	for c.keepLast() {
	}
	if len(c.last) == 0 { // the step's number shows that others are omitted
		return e.abbreviate(steps[len(steps)-1], room)
	}
	return append(e.omission(c.to), c.last...)
}

// cut is a story whose middle is omitted.
type cut struct {
	evidence
	lines       []string
	room        int      // the rows that are left
	first, last []string // the rows that are kept
	from, to    int      // the omitted lines
}

// fit returns the rows of an omitted line, and takes their room if they fit.
func (c *cut) fit(i int) (rows []string, fits bool) {
	if c.from == c.to {
		return nil, false
	}
	rows = c.wrap(c.lines[i])
	if i < len(c.quoted) && stderr.IsExcerpt(c.lines[i]) {
		rows = c.abbreviate(c.lines[i], maxExcerptRows)
	}
	if fits = c.height(rows) <= c.room; fits {
		c.room -= c.height(rows)
	}
	return rows, fits
}

// keepFirst keeps the first omitted line if it fits, and reports whether it does.
func (c *cut) keepFirst() bool {
	rows, fits := c.fit(c.from)
	if fits {
		c.first, c.from = append(c.first, rows...), c.from+1
	}
	return fits
}

// keepLast is keepFirst for the last omitted line.
func (c *cut) keepLast() bool {
	rows, fits := c.fit(c.to - 1)
	if fits {
		c.last, c.to = append(rows, c.last...), c.to-1
	}
	return fits
}

// isInLog reports whether the omitted lines are the start of a node's log.
func (c *cut) isInLog() bool { return c.from > 0 && c.lines[c.from-1] == stderr.LastLines }

// omission returns the row that counts the omitted lines, or nil if there are none.
func (e evidence) omission(n int) []string {
	if n == 0 {
		return nil
	}
	return e.wrap(fmt.Sprintf("(%s %s)", printable.Count(n, "more line", "more lines"), e.whole))
}

// abbreviate returns a line in at most limit rows, and marks a cut.
func (e evidence) abbreviate(line string, limit int) []string {
	const mark = " ..."
	rows := e.wrap(line)
	if e.height(rows) <= limit {
		return rows
	}
	for len(rows) > 0 && e.height(rows[:len(rows)-1]) >= limit {
		rows = rows[:len(rows)-1]
	}
	if len(rows) == 0 {
		return nil
	}
	last := []rune(rows[len(rows)-1])
	for len(last) > 0 && printable.Width(string(last)+mark) > e.screen.Columns {
		last = last[:len(last)-1]
	}
	return append(rows[:len(rows)-1], string(last)+mark)
}

func (e evidence) wrap(lines ...string) []string {
	return wrapAll(e.screen, evidenceIndent, lines...)
}

func (e evidence) height(rows []string) int { return heightOf(e.screen, rows) }
