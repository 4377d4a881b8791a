package judge

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/cluster/clock"
	"maelraft/internal/bench/cluster/load"
	"maelraft/internal/bench/cluster/network"
	"maelraft/internal/bench/cluster/protocol"
	"maelraft/internal/bench/faults"
	"maelraft/internal/bench/figures"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/raft/scenario"
	"maelraft/internal/bench/result"
	"maelraft/internal/bench/result/wording"
	"maelraft/internal/bench/workload/kafka"
	"maelraft/internal/bench/workload/linkv"
)

// historyOf returns operations that take a second each, one after another. An operation has a
// function, and may have a failure, the node n1 and the word final, as in "read timeout n1 final".
// Its process is its position.
func historyOf(script string) *history.History {
	h := &history.History{}
	for text := range strings.FieldsFuncSeq(script, func(r rune) bool { return r == ',' }) {
		i := len(h.Ops)
		o := &history.Op{
			Process: i, Node: "n0", Phase: history.Load, Outcome: history.OK,
			Invoked:  history.Moment{Index: 2 * i, Time: time.Duration(i) * time.Second},
			Returned: history.Moment{Index: 2*i + 1, Time: time.Duration(i+1) * time.Second},
		}
		for word := range strings.FieldsSeq(text) {
			applyWord(o, word)
		}
		h.Ops = append(h.Ops, o)
	}
	return h
}

func applyWord(o *history.Op, word string) {
	switch word {
	case "read":
		o.Operation = &linkv.Read{}
	case "write":
		o.Operation = &linkv.Write{}
	case "cas":
		o.Operation = &linkv.CAS{}
	case "crash":
		o.Operation, o.Outcome = &kafka.Crash{}, history.Info
	case "null-set", "empty-set": // as a lenient client records them
		o.Operation = &setRead{history.Compact{Given: word == "empty-set"}}
	case "n1":
		o.Node = word
	case "final":
		o.Phase = history.Final
	case "timeout":
		o.Outcome, o.Code = history.Info, history.Timeout
	case "stopped":
		o.Outcome, o.Code = history.Info, history.Stopped
	case "unavailable":
		o.Outcome, o.Code = history.Fail, 11
	case "unsupported":
		o.Outcome, o.Code = history.Fail, 10
	case "mismatch":
		o.Outcome, o.Code = history.Fail, history.Precondition
	case "missing":
		o.Outcome, o.Code = history.Fail, history.NotFound
	case "malformed", "garbled": // two rules of the protocol
		o.Outcome, o.Code = history.Info, history.Malformed
		o.Text = wording.MalformedReply("it is odd", word, nil)
	case "null-list", "null-object":
		o.NullReply = &history.NullReply{Text: word, Mild: word == "null-list"}
	default:
		panic(word)
	}
}

type setRead struct{ set history.Compact }

func (r *setRead) Entry() history.Entry { return history.Entry{F: "read", Value: &r.set} }

// silent is a load in which n0 answers nothing for six client timeouts.
var silent = "read n1," + strings.Repeat("read timeout,", 6)

// often repeats an operation too often for its failure to be chance.
func often(op string) string { return strings.Repeat(op+",", 40) }

type edit = func(*Evidence)

// evidenceOf returns the evidence of a test of three nodes, whose history the checker accepts.
func evidenceOf(script string, edits ...edit) *Evidence {
	e := &Evidence{History: historyOf(script)}
	e.checked.Official.Verdict, e.checked.Strict.Verdict = checker.Valid, checker.Valid
	e.Test.Nodes.Names = protocol.Names(3)
	ops := InPhase(e.History.Ops, history.Load)
	e.Facts = &figures.Facts{
		Nodes: e.Test.Nodes.Names, Ops: ops, End: time.Duration(len(ops)) * time.Second,
		Phases: []faults.Phase{{}}, Patience: time.Second, ElectionTimeout: time.Millisecond,
	}
	for _, edit := range edits {
		edit(e)
	}
	e.Facts.Conclude()
	return e
}

func quirks(e *Evidence)       { e.Test.Rules.Quirks = true }
func safetyOnly(e *Evidence)   { e.Test.Rules.SafetyOnly = true }
func withScenario(e *Evidence) { e.Test.Load.Scenarios = []scenario.Scenario{{}} }
func interrupted(e *Evidence)  { e.Stopped = true }
func aborted(e *Evidence)      { e.Aborted = true }
func saturated(e *Evidence)    { e.Saturated = true }
func held(e *Evidence)         { e.AllMessages.HeldUntilInit = 1 }

func failing(err error) edit     { return func(e *Evidence) { e.Failure = err } }
func leastOK(least float64) edit { return func(e *Evidence) { e.Test.Rules.LeastOK = least } }

func finals(served, asked int) edit {
	return func(e *Evidence) {
		e.Finals = &load.Finals{
			Served: served, Asked: asked, Unserved: []string{"a read"}, Failed: []string{"n0"},
		}
	}
}

// isolated cuts all links for the whole test.
func isolated(e *Evidence) {
	grudge := network.Split([]string{"n0"}, []string{"n1", "n2"})
	grudge.Cut("n1", "n2")
	grudge.Cut("n2", "n1")
	e.Facts.Phases = append(e.Facts.Phases, faults.Phase{Kind: faults.Partition, Grudge: grudge})
}

// starved starves one phase, which is then the last one.
func starved(p Phase) edit {
	return func(e *Evidence) {
		e.Gauge.Measure = func() func() clock.Strain {
			strain := clock.Strain{Elapsed: time.Hour, Paused: time.Hour}
			return func() clock.Strain { return strain }
		}
		e.Gauge.Start(p)
		e.Gauge.Stop()
	}
}

// printed records a line that breaks the protocol. The bench has rejected it, unless it is mild.
func printed(line string, mild bool) edit {
	return func(e *Evidence) {
		e.Violations.Add(&protocol.Violation{Node: "n0", Why: line, Line: line, Mild: mild})
	}
}

var mildLine, rejectedLine = printed("mild", true), printed("rejected", false)

// strictly and officially add anomalies to one check.
func strictly(names ...string) edit {
	return func(e *Evidence) { addAnomalies(&e.checked.Strict, names) }
}

func officially(names ...string) edit {
	return func(e *Evidence) { addAnomalies(&e.checked.Official, names) }
}

func addAnomalies(r *checker.Reading, names []string) {
	for _, name := range names {
		r.Report(name, nil, "a story")
	}
}

// describe writes causes as in "no-success invalid/unknown": the subject, the official verdict and
// the strict one. The operation of a cause follows as in "#2".
func describe(all result.Causes) string {
	var texts []string
	for _, c := range all {
		name := cmp.Or(c.Subject.Name, string(c.Subject.Kind), c.Text)
		text := fmt.Sprintf("%s %s/%s", name, c.Official, c.Strict)
		if c.Op != nil {
			text += fmt.Sprint(" #", c.Op.Process)
		}
		if c.Blocking {
			text += " blocking"
		}
		texts = append(texts, text)
	}
	return strings.Join(texts, ", ")
}
