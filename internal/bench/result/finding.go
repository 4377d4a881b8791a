package result

import (
	"fmt"
	"slices"
	"strings"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/cluster/protocol"
	"maelraft/internal/bench/cluster/stderr"
	"maelraft/internal/bench/evidence"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/result/subject"
)

// Finding is one thing that went wrong in a test: what was seen, and what to do about it if the
// run shows that.
type Finding struct {
	// Name is that of the anomaly or of the broken rule, or "".
	Name string `json:"name,omitempty"`
	// Text says what was seen.
	Text string `json:"text"`
	// Subject says what the finding is about, like that of a Cause.
	Subject subject.Subject `json:"subject,omitzero"`
	// Evidence has the operations and messages that show it, one per line. A short display omits
	// the wrong one last.
	Evidence evidence.Lines `json:"evidence,omitempty"`
	// Advice names the cause and the remedy. It is "" if the evidence does not decide.
	Advice string `json:"advice,omitempty"`
	// Verdict is the one that this finding alone leads to, by the rules that count.
	Verdict checker.Verdict `json:"verdict"`

	// Wrong are the operations that are involved, or whose results are missing.
	Wrong []*history.Op `json:"-"`
	// Blamed are those of them to mark, or nil for all.
	Blamed []*history.Op `json:"-"`

	// Faults is the part of Text that names the faults around these operations, or "".
	Faults string `json:"-"`

	// TellsCut reports that the advice says what a power cut has lost.
	TellsCut bool `json:"-"`

	// At most one of these is set: the part of the Result that the finding is about.
	Anomaly   *checker.Anomaly    `json:"-"`
	Violation *protocol.Violation `json:"-"`
	Raft      *RaftFinding        `json:"-"`
	Scenario  *Scenario           `json:"-"`

	// Quoted has lines of Text after the first as data, as far as they are more than remarks.
	Quoted evidence.Lines `json:"-"`

	severity severity
}

// About is like [Cause.About].
func (f Finding) About() subject.Subject { return f.Subject.OrReleasedFinding(f.Name, f.Text) }

// AllFindings returns Findings, or their equivalent for a Result that was built without Conclude.
func (r Result) AllFindings() []Finding {
	if r.Findings == nil {
		return r.listFindings()
	}
	return r.Findings
}

// listFindings returns a finding for each cause, and then for the broken rules of Raft and the
// scenarios that do not affect the verdict. It gives no advice, which needs the messages.
func (r Result) listFindings() (all []Finding) {
	for _, c := range r.AllCauses().AboutNodes().Listed(r.Quirks) {
		f := r.findingOf(c)
		f.Verdict, f.severity = c.Verdict(r.Quirks), r.AllCauses().weightOf(c)
		all = append(all, f)
	}
	slices.SortStableFunc(all, func(a, b Finding) int {
		return slices.Compare(r.rank(a), r.rank(b))
	})
	for _, broken := range r.Raft.CausesFirst() {
		isListed := func(f Finding) bool { return f.Raft != nil && f.Raft.Rule == broken.Rule }
		if !slices.ContainsFunc(all, isListed) {
			all = append(all, raftFinding(broken))
		}
	}
	for _, s := range r.Scenarios {
		if !s.Reached {
			all = append(all, Finding{
				Name: "scenario " + s.Name, Text: s.Outcome(), Verdict: checker.Valid, Scenario: &s,
				Subject: subject.Of(subject.Scenario, s.Name),
			})
		}
	}
	return all
}

// rank returns the key by which findings are sorted. Those that do not make the test invalid come
// last and keep their order, except for a crash and a blocking violation.
func (r Result) rank(f Finding) []int {
	// Maelstrom silences a node that prints a blocking line, so it leads even if it does not count.
	blocksInvalidTest := f.severity == blocking && r.Verdict == checker.Invalid
	leads := f.severity == crashed || blocksInvalidTest
	if f.Verdict != checker.Invalid && !leads {
		return []int{int(strictOnly) + 1}
	}
	return []int{int(f.severity), f.causalRank()}
}

// causalRank orders findings of one severity. A rejected line can explain a broken rule of Raft,
// and both can explain an anomaly in the history.
func (f Finding) causalRank() int {
	anomalies := len(consequences) + 2
	switch {
	case f.Violation != nil && !f.Violation.Mild && !slices.ContainsFunc(f.Wrong, hasNullReply):
		return 0
	case f.Raft != nil:
		return 2 + slices.Index(consequences, f.Raft.Rule)
	case f.Anomaly != nil:
		return anomalies
	}
	return anomalies + 1
}

func hasNullReply(o *history.Op) bool { return o.NullReply != nil }

// findingOf returns the finding that describes a cause.
func (r Result) findingOf(c Cause) Finding {
	about := c.About()
	if c.Op != nil {
		f := Finding{Text: c.Text, Subject: about}
		if _, found := c.Op.Violation(); found {
			f = r.findingOf(Cause{Text: c.Text, Subject: about})
		}
		f.Wrong = []*history.Op{c.Op}
		return f
	}
	if v := r.violationOf(c); v != nil {
		return ViolationFinding(v)
	}
	isNamed := func(name string) bool {
		return about.Name == name && (about.Kind == subject.History || about.Kind == subject.Raft)
	}
	for _, broken := range r.Raft.CausesFirst() {
		if isNamed(broken.Rule) {
			return raftFinding(broken)
		}
	}
	counting, other := Readings(r.Checked, r.Quirks)
	for _, a := range slices.Concat(counting.Anomalies, other.Anomalies) {
		if isNamed(a.Name) && !a.Undecided {
			f := AnomalyFinding(&a)
			f.Subject = about
			return f
		}
	}
	return Finding{Text: c.Text, Subject: about, Quoted: c.Quoted}
}

// violationOf returns the violation of the result that a cause is about, or nil.
func (r Result) violationOf(c Cause) *protocol.Violation {
	if v := c.Subject.Violation; slices.Contains(r.Violations, v) {
		return v
	}
	// A stored run has decoded copies.
	for _, v := range r.Violations {
		if (c.Subject.Kind == "" || c.Subject.Kind == subject.Protocol) && c.Text == v.Error() {
			return v
		}
	}
	return nil
}

// AnomalyFinding describes an anomaly of the history.
func AnomalyFinding(a *checker.Anomaly) Finding {
	return Finding{
		Name: a.Name, Text: a.Meaning, Evidence: a.Evidence(), Wrong: a.Ops, Blamed: a.Offenders(),
		Anomaly: a,
	}
}

func raftFinding(f RaftFinding) Finding {
	proof := evidence.OfKind(evidence.Message, f.Proof...)
	if last := len(proof) - 1; last >= 0 && len(f.Nodes) > 0 { // it has broken the rule
		proof[last].Wrong, proof[last].Node, proof[last].At = true, f.Nodes[0], f.At
	}
	return Finding{
		Name: f.Title(), Text: f.FullText(), Evidence: proof, Verdict: checker.Valid,
		Raft: &f, Subject: subject.Of(subject.Raft, f.Rule),
	}
}

// ViolationFinding describes a violation of the protocol.
func ViolationFinding(v *protocol.Violation) Finding {
	f := Finding{
		Name: fmt.Sprintf("node %s broke the protocol", v.Node), Text: v.Why,
		Violation: v, Subject: subject.OfViolation(v),
	}
	if v.Asks != "" {
		f.Text += ". The protocol requires: " + v.Asks + "."
	}
	if v.Line != "" {
		f.Evidence = evidence.Lines{{Node: v.Node, At: v.At, Text: v.Line}}
	}
	return f
}

// Summary returns the name and the text of a finding in one line. Of an error that quotes a node,
// it keeps the first line, and the exception or the last line of the node's stderr.
func (f Finding) Summary() string {
	text, quoted := f.SplitText()
	if len(quoted) > 0 {
		text += " " + stderr.Gist(quoted)
	}
	return f.Named(text)
}

// SplitText separates the first line of the text from the further lines, in which an error quotes
// a node.
func (f Finding) SplitText() (first string, quoted evidence.Lines) {
	lines := strings.Split(strings.TrimSpace(f.Text), "\n")
	return lines[0], evidence.Recall(lines[1:], f.Quoted)
}

// Named puts the finding's name before a text.
func (f Finding) Named(text string) string {
	if f.Name == "" || text == "" {
		return f.Name + text
	}
	return f.Name + ": " + text
}
