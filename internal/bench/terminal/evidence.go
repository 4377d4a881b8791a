package terminal

import (
	"fmt"
	"regexp"
	"slices"

	"maelraft/internal/base/printable"
	"maelraft/internal/bench/cluster/stderr"
	"maelraft/internal/bench/result/transcript"
	"maelraft/internal/bench/summary"
)

// evidence is the part of an answer that is reduced to fit a screen. A line stays whole or is
// omitted. Only an excerpt of a node's stderr, or the last step of a schedule, may lose its end.
// The story and the transcripts each omit the wrong operation last, and one row counts the lines
// that they omit.
type evidence struct {
	screen printable.Screen
	quoted []string // the further lines of an error
	lines  []string
	proof  []string // those of the lines that are the messages of a broken rule of Raft
	whole  string   // where the lines are that do not fit
}

const (
	// evidenceIndent sets the evidence off from the finding's text.
	evidenceIndent = "    "
	// maxExcerptRows is how many rows a line of stderr keeps if not all the evidence fits.
	maxExcerptRows = 3
	// The messages leave shortStoryRows to the other lines, which are the story. They leave only
	// minStoryRows, for two lines and a count, if otherwise no call would fit.
	shortStoryRows, minStoryRows = 5, 3
	// oneCall and twoCalls are the lengths of the excerpts that keep that many calls.
	oneCall, twoCalls = transcript.MinLines + 1, transcript.MinLines + 2
)

// story is the evidence that precedes the transcripts.
type story struct {
	lines   []string
	wrong   int // the index of the line with the wrong operation or message, or -1
	omitted int // how many other lines of the evidence the story has to count
}

// rows returns the evidence in at most room rows of a terminal. The story and the messages of the
// operations share the room. A cited exception gets the rest, if the story is complete.
func (e evidence) rows(room int) []string {
	others, all := transcript.Split(e.lines)
	complete := e.wrap(slices.Concat(e.quoted, others, transcript.Join(all))...)
	if !e.screen.IsTerminal() || e.height(complete) <= room {
		return complete
	}
	quoted, inText := transcript.Split(e.quoted) // a stage has its evidence in the text
	e.quoted, all = quoted, append(inText, all...)
	lines := slices.Concat(e.quoted, slices.DeleteFunc(slices.Clone(others), stderr.IsCitation))
	cited := len(e.quoted) + len(others) - len(lines)
	lines, clipped := withoutClipMarks(lines)
	s := story{lines: lines, wrong: wrongLine(lines, e.proof, all), omitted: cited + clipped}

	messages := e.wrap(transcript.Join(all)...)
	if e.height(e.wholeStory(s))+e.height(messages) > room {
		var dropped int
		messages, dropped = e.messageRows(all, room, s)
		if dropped > 0 && s.omitted == 0 { // the count takes a row too
			messages, dropped = e.messageRows(all, room, story{s.lines, s.wrong, dropped})
		}
		s.omitted += dropped
	}
	room -= e.height(messages)
	if i := slices.IndexFunc(others, stderr.IsCitation); i >= 0 {
		rows := e.wholeStory(story{s.lines, s.wrong, s.omitted - 1})
		if exception := e.abbreviate(others[i], room-e.height(rows)); exception != nil {
			return slices.Concat(rows, exception, messages)
		}
	}
	return append(e.storyRows(s, room), messages...)
}

// wholeStory returns the rows of all lines of a story, and of its count.
func (e evidence) wholeStory(s story) []string {
	return append(e.wrap(s.lines...), e.omission(s.omitted)...)
}

// withoutClipMarks removes the counts that clipAll has left among the lines, and returns their sum.
func withoutClipMarks(lines []string) (rest []string, clipped int) {
	for _, line := range lines {
		var n int
		_, _ = fmt.Sscanf(line, summary.ClipMark, &n) // the comparison decides
		if line == fmt.Sprintf(summary.ClipMark, n) {
			clipped += n
		} else {
			rest = append(rest, line)
		}
	}
	return rest, clipped
}

// messageRows returns the excerpts of the transcripts, and the number of lines of the operations
// that it omits. It omits these from the start, because the last has the wrong result. The excerpts
// get half of the room, or more if the story is short or if the calls need it.
func (e evidence) messageRows(
	all []transcript.Transcript, room int, s story,
) (rows []string, omitted int) {
	story := e.height(e.wholeStory(s))
	least := minStoryRows
	if s.wrong >= 0 {
		least = max(least, e.height(e.wrap(s.lines[s.wrong]))+1) // and the count
	}
	most := room - min(story, least)
	share := max(room-min(story, room/2), e.height(e.excerpts(all, twoCalls)))
	share = min(share, room-min(story, shortStoryRows), most)

	hasCalls := func(t transcript.Transcript) bool { return len(t) >= transcript.MinLines }
	for _, minLines := range []int{oneCall, transcript.MinLines} {
		for _, limit := range []int{share, most} {
			for i := range all {
				if minLines == oneCall && !slices.ContainsFunc(all[i:], hasCalls) {
					break
				}
				if rows := e.longestExcerpts(all[i:], minLines, limit); rows != nil {
					return rows, transcript.Count(all[:i])
				}
			}
		}
	}
	return nil, transcript.Count(all)
}

// longestExcerpts returns the longest excerpts that fit, or nil if those of minLines do not.
func (e evidence) longestExcerpts(all []transcript.Transcript, minLines, room int) []string {
	longest := 0
	for _, t := range all {
		longest = max(longest, len(t))
	}
	for n := max(min(room, longest), minLines); n >= minLines; n-- {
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

// storyRows returns a story in at most room rows. If lines are omitted, it counts them.
func (e evidence) storyRows(s story, room int) []string {
	if all := e.wholeStory(s); e.height(all) <= room {
		return all
	}
	e.lines = s.lines
	c := &cut{evidence: e, wrong: s.wrong, omitted: s.omitted, to: len(s.lines)}
	c.room = room - e.height(e.omission(len(s.lines)+s.omitted))
	if len(e.quoted) == 0 && len(s.lines) > 0 && numberedStep.MatchString(s.lines[0]) {
		return c.lastSteps(room)
	}
	if c.room < 0 {
		return nil
	}
	if c.keepWrong() {
		c.keepEnds()
	}
	return c.rows()
}

// numberedStep matches a step of a schedule, or a range of steps.
var numberedStep = regexp.MustCompile(`^ *\d+(-\d+)?\. `)

// cut is a story whose middle is omitted, except for the wrong line.
type cut struct {
	evidence                     // its lines are those of the story
	wrong, omitted      int      // as in a story
	room                int      // the rows that are left
	first, middle, last []string // the rows that are kept; middle has the wrong line
	from, to            int      // the lines between first and last
}

// rows returns the rows that are kept, and the count in place of the first omitted line.
func (c *cut) rows() []string {
	omitted := c.omitted + c.to - c.from
	if c.middle != nil {
		omitted--
	}
	return slices.Concat(c.first, c.omission(omitted), c.middle, c.last)
}

// lastSteps returns the end of a schedule in at most room rows. The mistake shows there, whereas
// every schedule begins with an election.
func (c *cut) lastSteps(room int) []string {
	for c.keepLast() {
	}
	if len(c.last) == 0 { // the step's number shows that others are omitted
		return c.abbreviate(c.lines[len(c.lines)-1], room)
	}
	return c.rows()
}

// keepWrong keeps the wrong line. It returns false if that does not fit: other lines without it
// would show only what was right.
func (c *cut) keepWrong() (fits bool) {
	if c.wrong < 0 {
		return true
	}
	rows, fits := c.fit(c.wrong)
	if fits {
		c.middle = rows
	}
	return fits
}

// keepEnds keeps as much of both ends as fits: a story ends with its conclusion, and a stack trace
// with its summary.
func (c *cut) keepEnds() {
	if len(c.quoted) == 0 && c.wrong < 0 {
		c.keepFirst()
	}
	for c.keepLast() && c.to > 0 && stderr.IsSummary(c.lines[c.to-1]) {
	}
	for !c.isInLog() && c.keepFirst() {
	}
	for c.isInLog() && c.keepLast() { // a log keeps its latest lines
	}
}

// fit returns the rows of a line between first and last, and takes their room if they fit.
func (c *cut) fit(i int) (rows []string, fits bool) {
	if c.from == c.to {
		return nil, false
	}
	if i == c.wrong && c.middle != nil { // it has its room, and joins one of the ends
		rows, c.middle = c.middle, nil
		return rows, true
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

// omission returns the row that counts the omitted lines, or nil if there are none. It says where
// they are, unless that takes another row.
func (e evidence) omission(n int) []string {
	if n == 0 {
		return nil
	}
	count := printable.Count(n, "more line", "more lines")
	if rows := e.wrap(fmt.Sprintf("(%s %s)", count, e.whole)); e.height(rows) == 1 {
		return rows
	}
	return e.wrap("(" + count + ")")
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
