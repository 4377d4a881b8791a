// Package checker defines the results that all checkers share: verdicts, anomalies with their
// explanations, figures, tables and charts. Its subpackages hold one checker for each data type:
// registers, sets, counters, logs and transactions (isolation). This package is for maelraft's own
// use.
package checker

import (
	"encoding/json"
	"fmt"
	"slices"

	"maelraft/internal/bench/evidence"
	"maelraft/internal/bench/history"
)

// Verdict is the result of checking a history.
type Verdict string

// The verdicts.
const (
	Valid   Verdict = "valid"
	Invalid Verdict = "invalid"
	Unknown Verdict = "unknown" // there was nothing to check, or the checker gave up
)

// Worse returns the worse verdict, as Jepsen does: Invalid, then Unknown, then Valid.
func Worse(a, b Verdict) Verdict {
	for _, v := range []Verdict{Invalid, Unknown} {
		if a == v || b == v {
			return v
		}
	}
	return Valid
}

// Result holds the two verdicts on a history, with their evidence.
type Result struct {
	// Official reproduces Maelstrom's checker, including its blind spots, so that results are
	// comparable with Maelstrom's.
	Official Reading `json:"official"`
	// Strict also includes the checks that Maelstrom omits.
	Strict Reading `json:"strict"`
	// Summary is an optional one-line conclusion of the strict check.
	Summary string `json:"summary,omitempty"`
	// Chart shows the whole test, or is nil.
	Chart *Chart `json:"-"`
	// Figures are statistics, under Maelstrom's names where it has them.
	Figures []Figure `json:"figures,omitempty"`
}

// Figure is a named statistic.
type Figure struct {
	Name  string  `json:"name"`
	Value float64 `json:"value"`
	Unit  string  `json:"unit,omitempty"`
}

// Figure returns the value of a figure, if there is one of that name.
func (r Result) Figure(name string) (float64, bool) {
	for _, f := range r.Figures {
		if f.Name == name {
			return f.Value, true
		}
	}
	return 0, false
}

// Explain sets the Meaning of each anomaly from a map by anomaly name. It keeps a Meaning that the
// checker has already set, because that one is more specific.
func (r Result) Explain(meanings map[string]string) Result {
	for _, reading := range []Reading{r.Official, r.Strict} {
		for i := range reading.Anomalies {
			if meaning, ok := meanings[reading.Anomalies[i].Name]; ok &&
				reading.Anomalies[i].Meaning == "" {
				reading.Anomalies[i].Meaning = meaning
			}
		}
	}
	return r
}

// MaxExamples is how many anomalies of one name are kept. A broken node produces millions.
const MaxExamples = 8

// Reading is the result of one check, official or strict: a verdict and the anomalies found.
type Reading struct {
	Verdict   Verdict        `json:"verdict"`
	Counts    map[string]int `json:"counts,omitempty"`    // anomalies by name
	Anomalies []Anomaly      `json:"anomalies,omitempty"` // up to MaxExamples per name
	// Doubts say why the check, or a part of it, was not decided, and what the user can do.
	Doubts []string `json:"doubts,omitempty"`
	// Lists has the elements, keys or sums that Maelstrom's results enumerate, by name.
	Lists map[string][]int `json:"-"`
}

// Kinds returns the names of the anomalies in the order in which they were found. Checkers report
// lost data first, and otherwise causes before their consequences.
func (r Reading) Kinds() (names []string) {
	for _, a := range r.Anomalies {
		if !slices.Contains(names, a.Name) {
			names = append(names, a.Name)
		}
	}
	return names
}

// List appends items to one of the Lists.
func (r *Reading) List(name string, items ...int) {
	if r.Lists == nil {
		r.Lists = map[string][]int{}
	}
	r.Lists[name] = append(r.Lists[name], items...)
}

// Add records an anomaly and sets the verdict to Invalid.
func (r *Reading) Add(a Anomaly) {
	if r.Counts == nil {
		r.Counts = map[string]int{}
	}
	r.Verdict = Invalid
	r.Counts[a.Name]++
	if r.Counts[a.Name] <= MaxExamples {
		r.Anomalies = append(r.Anomalies, a)
	}
}

// Doubt records a check that could not be decided. The verdict becomes Unknown, unless it is
// already Invalid.
func (r *Reading) Doubt(name, format string, args ...any) {
	verdict := Worse(r.Verdict, Unknown)
	r.Report(name, nil, format, args...)
	if r.Counts[name] <= MaxExamples {
		r.Anomalies[len(r.Anomalies)-1].Undecided = true
	}
	r.Verdict = verdict
}

// GiveUp records why a check has no verdict, and what the user can do. The verdict becomes Unknown,
// unless it is already Invalid. Unlike Doubt, it adds no entry to the anomalies.
func (r *Reading) GiveUp(format string, args ...any) {
	r.Verdict = Worse(r.Verdict, Unknown)
	text := fmt.Sprintf(format, args...)
	if len(r.Doubts) < MaxExamples && !slices.Contains(r.Doubts, text) {
		r.Doubts = append(r.Doubts, text)
	}
}

// Report adds an anomaly whose Story is a single formatted line, about the last of the operations.
func (r *Reading) Report(name string, ops []*history.Op, format string, args ...any) {
	a := Anomaly{Name: name, Ops: ops}
	if r.Counts[name] < MaxExamples {
		a.Story = evidence.Lines{evidence.Remarkf(format, args...)}
		if len(ops) > 0 {
			a.Story[0] = evidence.Of(ops[len(ops)-1], format, args...)
		}
	}
	r.Add(a)
}

// MalformedReply is the anomaly of a reply that violates the protocol. It applies to all workloads.
const MalformedReply = "malformed-reply"

// ReportMalformed adds an anomaly for each operation with a malformed reply.
func (r *Reading) ReportMalformed(h *history.History) {
	for _, op := range h.Ops {
		if text, found := op.Violation(); found {
			r.Malformed(op, "answered a "+op.Operation.Entry().F+": "+text)
		}
	}
}

// Malformed adds an anomaly for a malformed reply. why completes a sentence whose subject is the
// node.
func (r *Reading) Malformed(op *history.Op, why string) {
	r.Add(Anomaly{
		Name: MalformedReply, Ops: []*history.Op{op},
		Meaning: "A node sent a reply that the protocol does not allow.",
		Story:   evidence.Lines{evidence.Of(op, "%s %s", op.Node, why)},
	})
}

// Flood is the anomaly of nodes that send each other messages without end. It is also the name of
// the note that records a flood; the note's value is a description.
const Flood = "message-flood"

// ReportFloods adds an anomaly for each Flood note.
func (r *Reading) ReportFloods(h *history.History) {
	for _, n := range h.Notes {
		var story string
		if n.F == Flood && json.Unmarshal(n.Value, &story) == nil {
			r.Add(Anomaly{
				Name: Flood, Story: evidence.Remarks(story),
				Meaning: "Nodes send messages without end.",
			})
		}
	}
}

// Anomaly is a violation found in a history.
type Anomaly struct {
	// Name is the one that the literature uses, where it has one.
	Name string `json:"name"`
	// Undecided marks an entry of Reading.Doubt, which proves no violation.
	Undecided bool `json:"undecided,omitempty"`
	// Meaning says in the workload's terms what is wrong. It guesses no cause.
	Meaning string `json:"meaning"`
	// Story describes this instance of the anomaly, one step per line.
	Story evidence.Lines `json:"story"`
	// Key is the key of the log or the store at which the anomaly is, or "" if the checker names
	// none. Offset is the place in that log, or -1 if it is not known.
	Key    string `json:"-"`
	Offset int64  `json:"-"`
	// Ops are the operations involved. The report draws them as bars on a time axis, connected by
	// Arrows. Captions label the bars; without captions, Op.String is used.
	Ops      []*history.Op `json:"operations,omitempty"`
	Arrows   []Arrow       `json:"arrows,omitempty"`
	Captions []string      `json:"-"`
	// Blamed has those of the Ops that the history proves wrong, or else those that contradict each
	// other. The other Ops only set up what they contradict. If it is nil, all Ops are blamed
	// that Cite has not added.
	Blamed []*history.Op `json:"-"`
	// FirstLost is the first of all the writes that are lost like this one, or nil.
	FirstLost *history.Op `json:"-"`
	// Table shows the data involved, or is nil.
	Table *Table `json:"table,omitempty"`
	// Page is the checker's own visualization, a complete HTML page, or "".
	Page string `json:"-"`

	cited int // how many operations Cite has appended to Ops
}

// Cite completes the proof: it appends the operations that Ops lacks, and skips nil.
func (a *Anomaly) Cite(ops ...*history.Op) {
	for _, op := range ops {
		if op != nil && !slices.Contains(a.Ops, op) {
			a.Ops = append(slices.Clip(a.Ops), op)
			a.cited++
		}
	}
}

// WithoutCited returns the anomaly with only those Ops whose positions depend on its name alone.
func (a Anomaly) WithoutCited() Anomaly {
	a.Ops = a.Ops[:len(a.Ops)-a.cited]
	a.cited = 0
	return a
}

// Offenders returns the operations that a display marks as wrong.
func (a Anomaly) Offenders() []*history.Op {
	if a.Blamed == nil {
		return a.WithoutCited().Ops
	}
	return a.Blamed
}

// Evidence returns the story, in which the lines of the blamed operations are marked.
func (a Anomaly) Evidence() evidence.Lines {
	lines, blamed := slices.Clone(a.Story), a.Blamed
	if offenders := a.Offenders(); len(offenders) == 1 {
		blamed = offenders
	}
	for i, l := range lines {
		lines[i].Wrong = l.Op != nil && slices.Contains(blamed, l.Op)
	}
	return lines
}

// Arrow points from one operation of an anomaly to another that must be ordered after it.
type Arrow struct {
	From  int    `json:"from"` // indexes into Ops
	To    int    `json:"to"`
	Label string `json:"label"`
}
