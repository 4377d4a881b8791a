package logs

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/evidence"
	"maelraft/internal/bench/history"
)

// reading is the state of one check, official or strict.
type reading struct {
	checker.Reading
	logs
	first *log                 // the first log with an anomaly, or nil
	lost  map[*history.Op]bool // the acknowledged sends whose messages are lost
}

func newReading(steps []Step) *reading {
	return &reading{Verdict: checker.Valid, logs: collect(steps), lost: map[*history.Op]bool{}}
}

// proof has the operations of an anomaly.
type proof struct {
	ops    []*history.Op // those that it is about
	blamed []*history.Op // the wrong one or the contradicting pair; the story is about the last
	cited  []*history.Op // others without which they do not contradict each other; may contain nil
}

// against returns a proof about one wrong operation.
func against(op *history.Op, cited ...*history.Op) proof {
	return proof{ops: []*history.Op{op}, blamed: []*history.Op{op}, cited: cited}
}

// pair returns two operations to blame, or one if it contradicts itself.
func pair(a, b *history.Op) []*history.Op { return slices.Compact([]*history.Op{a, b}) }

// blameMissing returns what to blame if a poll lacks a message that the witness has shown. The poll
// alone is wrong if the message was acknowledged before it began.
func blameMissing(v *value, witness, poll *history.Op) []*history.Op {
	if witness == v.sent && witness.Before(poll) {
		return []*history.Op{poll}
	}
	return pair(witness, poll)
}

// report adds an anomaly at an offset of a log, with a table of the sends and polls near that
// offset.
func (r *reading) report(name string, l *log, offset int64, p proof, format string, args ...any) {
	a := checker.Anomaly{Name: name, Key: l.key, Offset: offset, Ops: p.ops, Blamed: p.blamed}
	if r.Counts[name] < checker.MaxExamples { // the others are only counted
		a.Cite(slices.Concat(p.blamed, p.cited)...)
		a.Story = evidence.Lines{evidence.Of(p.blamed[len(p.blamed)-1], format, args...)}
		a.Table = l.quote(offset, slices.Concat(p.ops, p.blamed))
		r.first = cmp.Or(r.first, l)
	}
	r.Add(a)
}

const (
	around       = 3  // offsets shown on each side of an anomaly
	maxOtherRows = 8  // rows for operations that are not part of the anomaly
	maxLetters   = 30 // characters shown of a value
)

// quote returns a table of the log around an offset, with a row for each send and poll there.
func (l *log) quote(offset int64, about []*history.Op) *checker.Table {
	i, _ := slices.BinarySearch(l.offsets, offset)
	offsets := l.offsets[max(0, i-around):min(len(l.offsets), i+around+1)]
	if len(offsets) == 0 {
		return nil
	}
	t := &checker.Table{
		Caption: fmt.Sprintf("The log of key %s, with the sends and polls of these offsets. A "+
			"dash marks a skipped message.", l.key),
		Head: []string{"offset"},
	}
	whole := checker.Row{Name: "the log"}
	for _, o := range offsets {
		var values []string
		for _, v := range l.at[o] {
			values = append(values, short(v.text))
		}
		t.Head = append(t.Head, fmt.Sprint(o))
		whole.Cells = append(whole.Cells,
			checker.Cell{Text: strings.Join(values, " or "), Wrong: len(values) > 1})
	}
	t.Rows = []checker.Row{whole}
	others := 0
	for _, s := range l.byOperation() {
		near := slices.DeleteFunc(slices.Clone(s.messages), func(m Message) bool {
			return m.Offset < offsets[0] || m.Offset > offsets[len(offsets)-1]
		})
		concerned := slices.Contains(about, s.Op)
		if !concerned && len(near) > 0 {
			others++
		}
		switch {
		case concerned:
			t.Rows = append(t.Rows, s.quote(near, offsets, offset))
		case len(near) > 0 && others <= maxOtherRows:
			t.Rows = append(t.Rows, s.quote(near, offsets, unknownOffset))
		}
	}
	return t
}

// byOperation returns the observations in order, merged into one per operation. A final operation
// polls several times.
func (l *log) byOperation() (all []observation) {
	for _, s := range l.observations {
		if last := len(all) - 1; last >= 0 && all[last].Op == s.Op {
			all[last].messages = append(all[last].messages, s.messages...)
			continue
		}
		s.messages = slices.Clone(s.messages)
		all = append(all, s)
	}
	return all
}

// quote returns the table row of an observation. For a poll, it marks an offset as skipped if it
// lies between returned messages or is the wanted one.
func (s observation) quote(messages []Message, offsets []int64, wanted int64) checker.Row {
	did := "returned"
	if s.sent {
		did = "appended"
	}
	row := checker.Row{Name: fmt.Sprintf("%v: %s %s",
		s.Returned.Time.Round(time.Millisecond), who(s.Op), did)}
	for _, offset := range offsets {
		var values []string
		before, after := false, false
		for _, m := range messages {
			if m.Offset == offset {
				values = append(values, short(m.Value))
			}
			before, after = before || m.Offset < offset, after || m.Offset > offset
		}
		cell := checker.Cell{Text: strings.Join(values, " and ")}
		isBetween := before && after
		if len(values) == 0 && !s.sent && (isBetween || offset == wanted) {
			cell = checker.Cell{Text: "-", Wrong: true}
		}
		row.Cells = append(row.Cells, cell)
	}
	return row
}

func short(value string) string { return fmt.Sprintf("%.*s", maxLetters, value) }

// who names the node that served an operation, or its process if the history has no nodes.
func who(op *history.Op) string {
	if op.Node == "" {
		return fmt.Sprintf("the node of process %d", op.Process)
	}
	return op.Node
}
