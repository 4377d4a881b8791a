package page

import (
	"cmp"
	"slices"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/result"
	"maelraft/internal/bench/summary"
)

// Limits of what the page shows for each kind of anomaly.
const (
	maxCaseOps = 10
	maxCell    = 60 // bytes
	maxRows    = 100
)

// caseData is a diagram of operations whose results contradict each other.
type caseData struct {
	Ops    []caseOp        `json:"ops"`
	Arrows []checker.Arrow `json:"arrows"`
}

// caseOp is a bar in time, in milliseconds.
type caseOp struct {
	Node string  `json:"node"`
	From float64 `json:"from"`
	To   float64 `json:"to"`
	Text string  `json:"text"`
}

// courseData is a checker's time series chart.
type courseData struct {
	Axis  string       `json:"axis"`
	Lines []courseLine `json:"lines"`
}

// courseLine has points of three numbers: a time in milliseconds, and the lowest and the highest
// value.
type courseLine struct {
	Name   string       `json:"name"`
	Apart  bool         `json:"apart"`
	Points [][3]float64 `json:"points"`
}

// maxLinePoints is how many points a line has.
const maxLinePoints = 500

// newCourse converts a chart. It downsamples long lines by keeping the highest point of each
// interval.
func newCourse(c *checker.Chart) *courseData {
	if c == nil {
		return nil
	}
	d := &courseData{Axis: c.Axis}
	for _, l := range c.Lines {
		line := courseLine{Name: l.Name, Apart: l.Apart}
		n := min(len(l.Points), maxLinePoints)
		for i := range n {
			stretch := l.Points[i*len(l.Points)/n : (i+1)*len(l.Points)/n]
			p := slices.MaxFunc(stretch, func(a, b checker.Point) int { return cmp.Compare(a.High, b.High) })
			line.Points = append(line.Points, [3]float64{millis(p.At), p.Low, p.High})
		}
		d.Lines = append(d.Lines, line)
	}
	return d
}

// addFindings adds the findings with their pictures. An anomaly gets a diagram of its operations
// only if it has no table or visualization of its own.
func (p *view) addFindings(r result.Result) {
	p.Findings = shownFindings(r)
	picture := picture(r)
	for i := range p.Findings {
		f := &p.Findings[i]
		if f.Leads {
			p.Leading = f
		}
		switch a := f.Anomaly; {
		case a == nil:
		case picture != nil && a.Page == picture.Page:
			f.Table, f.HasPicture, picture = clipTable(a.Table), true, nil
		case a.Table != nil:
			f.Table = clipTable(a.Table)
		case a.Page == "" && len(a.Ops) > 1:
			f.Case = len(p.Data.Cases)
			p.Data.Cases = append(p.Data.Cases, newCase(*a))
		}
	}
}

func newCase(a checker.Anomaly) (c caseData) {
	for i, o := range a.Ops[:min(len(a.Ops), maxCaseOps)] {
		text := opText(o)
		if i < len(a.Captions) {
			text = a.Captions[i]
		}
		c.Ops = append(c.Ops, caseOp{
			summary.Clip(o.Node, maxCell), millis(o.Invoked.Time), millis(o.Returned.Time),
			summary.Clip(text, 4*maxCell),
		})
	}
	c.Arrows = slices.DeleteFunc(slices.Clone(a.Arrows), func(w checker.Arrow) bool {
		return max(w.From, w.To) >= maxCaseOps
	})
	return c
}

// clipTable returns a copy of bounded size, because the cells may quote nodes.
func clipTable(t *checker.Table) *checker.Table {
	if t == nil {
		return nil
	}
	small := checker.Table{Caption: summary.Clip(t.Caption, summary.MaxShownText)}
	for _, head := range t.Head {
		small.Head = append(small.Head, summary.Clip(head, maxCell))
	}
	for _, row := range t.Rows[:min(len(t.Rows), maxRows)] {
		row.Name, row.Cells = summary.Clip(row.Name, maxCell), slices.Clone(row.Cells)
		for i := range row.Cells {
			row.Cells[i].Text = summary.Clip(row.Cells[i].Text, maxCell)
		}
		small.Rows = append(small.Rows, row)
	}
	return &small
}
