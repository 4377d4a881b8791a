package terminal

import (
	"slices"

	"maelraft/internal/base/printable"
	"maelraft/internal/bench/evidence"
)

// excerpt is the part of an answer that is reduced to fit a screen. A line stays whole or is
// omitted. Only an excerpt of a node's stderr, or the last step of a schedule, may lose its end.
// The story and the transcripts each omit the wrong operation last, and one row counts the lines
// that they omit.
type excerpt struct {
	screen printable.Screen
	quoted evidence.Lines // the further lines of an error
	lines  evidence.Lines
	whole  string // where the lines are that do not fit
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
	oneCall, twoCalls = evidence.MinLines + 1, evidence.MinLines + 2
)

// story is the evidence that precedes the transcripts.
type story struct {
	lines   evidence.Lines
	wrong   []int // the indexes of the lines with the wrong operations or message
	omitted int   // how many other lines of the evidence the story has to count
}

// plus returns a story that counts more omitted lines.
func (s story) plus(omitted int) story {
	s.omitted += omitted
	return s
}

// rows returns the evidence in at most room rows of a terminal. The story and the messages of the
// operations share the room. A cited exception gets the rest, if the story is complete.
func (e excerpt) rows(room int) []string {
	others, all := e.lines.Split()
	complete := e.wrap(slices.Concat(e.quoted, others, evidence.Join(all))...)
	if !e.screen.IsTerminal() || e.height(complete) <= room {
		return complete
	}
	quoted, inText := e.quoted.Split() // a stage has its evidence in the text
	e.quoted, all = quoted, append(inText, all...)
	s := storyOf(slices.Concat(quoted, others), all)

	messages := e.wrap(evidence.Join(all)...)
	if e.height(e.wholeStory(s))+e.height(messages) > room {
		var dropped int
		messages, dropped = e.messageRows(all, room, s)
		if dropped > 0 && s.omitted == 0 { // the count takes a row too
			messages, dropped = e.messageRows(all, room, s.plus(dropped))
		}
		s = s.plus(dropped)
	}
	room -= e.height(messages)
	if i := others.Index(evidence.Exception); i >= 0 {
		rows := e.wholeStory(s.plus(-1))
		if exception := e.abbreviate(others[i], room-e.height(rows)); exception != nil {
			return slices.Concat(rows, exception, messages)
		}
	}
	return append(e.storyRows(s, room), messages...)
}

// storyOf returns the story of some lines. If they blame no operation, as in a cycle, the one whose
// transcript comes last takes that place.
func storyOf(lines evidence.Lines, all []evidence.Transcript) (s story) {
	for _, l := range lines {
		if l.Is(evidence.Exception, evidence.Omitted) {
			s.omitted += max(l.Count, 1)
			continue
		}
		if l.Wrong {
			s.wrong = append(s.wrong, len(s.lines))
		}
		s.lines = append(s.lines, l)
	}
	if len(s.wrong) > 0 || len(all) == 0 {
		return s
	}
	last := all[len(all)-1][0].Op
	for i, l := range s.lines {
		if l.Op != nil && l.Op == last {
			s.wrong = []int{i}
		}
	}
	return s
}

// wholeStory returns the rows of all lines of a story, and of its count.
func (e excerpt) wholeStory(s story) []string {
	return append(e.wrap(s.lines...), e.omission(s.omitted)...)
}

// messageRows returns the excerpts of the transcripts, and the number of lines of the operations
// that it omits. It omits these from the start, because the last has the wrong result. The excerpts
// get half of the room, or more if the story is short or if the calls need it.
func (e excerpt) messageRows(
	all []evidence.Transcript, room int, s story,
) (rows []string, omitted int) {
	story := e.height(e.wholeStory(s))
	least := 1 // the count
	for _, i := range s.wrong {
		least += e.height(e.wrap(s.lines[i]))
	}
	most := room - min(story, max(least, minStoryRows))
	share := max(room-min(story, room/2), e.height(e.excerpts(all, twoCalls)))
	share = min(share, room-min(story, shortStoryRows), most)

	hasCalls := func(t evidence.Transcript) bool { return len(t) >= evidence.MinLines }
	for _, minLines := range []int{oneCall, evidence.MinLines} {
		for _, limit := range []int{share, most} {
			for i := range all {
				if minLines == oneCall && !slices.ContainsFunc(all[i:], hasCalls) {
					break
				}
				if rows := e.longestExcerpts(all[i:], minLines, limit); rows != nil {
					return rows, evidence.Count(all[:i])
				}
			}
		}
	}
	return nil, evidence.Count(all)
}

// longestExcerpts returns the longest excerpts that fit, or nil if those of minLines do not.
func (e excerpt) longestExcerpts(all []evidence.Transcript, minLines, room int) []string {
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
func (e excerpt) excerpts(all []evidence.Transcript, n int) []string {
	var reduced []evidence.Transcript
	for _, t := range all {
		reduced = append(reduced, t.Excerpt(n))
	}
	return e.wrap(evidence.Join(reduced)...)
}

// storyRows returns a story in at most room rows. If lines are omitted, it counts them.
func (e excerpt) storyRows(s story, room int) []string {
	if all := e.wholeStory(s); e.height(all) <= room {
		return all
	}
	e.lines = s.lines
	c := &cut{excerpt: e, omitted: s.omitted, kept: map[int][]string{}, to: len(s.lines)}
	c.room = room - e.height(e.omission(len(s.lines)+s.omitted))
	if len(e.quoted) == 0 && len(s.lines) > 0 && s.lines[0].Kind == evidence.Step {
		return c.lastSteps(room)
	}
	if c.room < 0 {
		return nil
	}
	for _, i := range slices.Backward(s.wrong) {
		c.keep(i)
	}
	if len(c.kept) == len(s.wrong) { // other lines without them would show only what was right
		c.keepEnds()
	}
	return c.rows()
}

// cut is a story whose middle is omitted, except for the wrong lines.
type cut struct {
	excerpt                   // its lines are those of the story
	omitted  int              // as in a story
	room     int              // the rows that are left
	kept     map[int][]string // the rows of each line that is kept
	from, to int              // the middle
}

// rows returns the rows that are kept, and the count in place of the first omitted line.
func (c *cut) rows() (all []string) {
	for i := range len(c.lines) + 1 {
		if i == c.from {
			all = append(all, c.omission(c.omitted+len(c.lines)-len(c.kept))...)
		}
		all = append(all, c.kept[i]...)
	}
	return all
}

// lastSteps returns the end of a schedule in at most room rows. The mistake shows there, whereas
// every schedule begins with an election.
func (c *cut) lastSteps(room int) []string {
	for c.keepLast() {
	}
	if len(c.kept) == 0 { // the step's number shows that others are omitted
		return c.abbreviate(c.lines[len(c.lines)-1], room)
	}
	return c.rows()
}

// keepEnds keeps as much of both ends as fits: a story ends with its conclusion, and a stack trace
// with its summary.
func (c *cut) keepEnds() {
	startsWithOperation := len(c.lines) > 0 && c.lines[0].Kind == evidence.Operation
	if len(c.quoted) == 0 && (len(c.kept) == 0 || startsWithOperation) {
		c.keepFirst()
	}
	for c.keepLast() && c.to > 0 && c.lines[c.to-1].Is(evidence.LogSummary, evidence.LogGist) {
	}
	for !c.isInLog() && c.keepFirst() {
	}
	for c.isInLog() && c.keepLast() { // a log keeps its latest lines
	}
}

// keep keeps a line if it fits, and reports whether it does.
func (c *cut) keep(i int) bool {
	if _, isKept := c.kept[i]; isKept {
		return true
	}
	rows := c.wrap(c.lines[i])
	if c.lines[i].Is(evidence.LogLine, evidence.LogSummary, evidence.LogGist) {
		rows = c.abbreviate(c.lines[i], maxExcerptRows)
	}
	if c.height(rows) > c.room {
		return false
	}
	c.kept[i], c.room = rows, c.room-c.height(rows)
	return true
}

// keepFirst keeps the first line of the middle if it fits, and reports whether it does.
func (c *cut) keepFirst() bool {
	if c.from == c.to || !c.keep(c.from) {
		return false
	}
	c.from++
	return true
}

// keepLast is keepFirst for the last line of the middle.
func (c *cut) keepLast() bool {
	if c.from == c.to || !c.keep(c.to-1) {
		return false
	}
	c.to--
	return true
}

// isInLog reports whether the omitted lines are the start of a node's log.
func (c *cut) isInLog() bool { return c.from > 0 && c.lines[c.from-1].Kind == evidence.LogHeading }

// omission returns the row that counts the omitted lines, or nil if there are none. It says where
// they are, unless that takes another row.
func (e excerpt) omission(n int) []string {
	if n == 0 {
		return nil
	}
	count := printable.Count(n, "more line", "more lines")
	if rows := e.wrap(evidence.Remarkf("(%s %s)", count, e.whole)); e.height(rows) == 1 {
		return rows
	}
	return e.wrap(evidence.Remarkf("(%s)", count))
}

// abbreviate returns a line in at most limit rows, and marks a cut.
func (e excerpt) abbreviate(line evidence.Line, limit int) []string {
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

func (e excerpt) wrap(lines ...evidence.Line) []string {
	return wrapAll(e.screen, evidenceIndent, evidence.Lines(lines).Strings()...)
}

func (e excerpt) height(rows []string) int { return heightOf(e.screen, rows) }
