package diagnosis

import (
	"bytes"
	"cmp"
	"slices"
	"sync"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/checker/isolation"
	"maelraft/internal/bench/evidence"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/raft/raftmsg"
	"maelraft/internal/bench/result"
	"maelraft/internal/bench/result/subject"
)

// Run is the evidence of a test, besides its result.
type Run struct {
	History *history.History
	// Dir is the directory with messages.jsonl, or "". Without the messages, only the rules that
	// need nothing but the history apply.
	Dir string
	// LogDir is the directory with the nodes' stderr, or "".
	LogDir string
	// Failure is the error that ended the test early, or nil.
	Failure error
	// Stalls describes the nodes that have left input unread or a line unfinished.
	Stalls []string
	// Stopped reports that the user has interrupted the test.
	Stopped bool
	// StorageUnknown reports that the nodes were given no directory that the bench recognizes.
	StorageUnknown bool
	// HasNodeArgs reports that the command ends with arguments for the nodes.
	HasNodeArgs bool
	// LacksDataFlag reports that the command is maelstrom test, which refuses --data-flag.
	LacksDataFlag bool
	// Virtual is set for a run in virtual time, which has no Dir.
	Virtual *Virtual
}

// Virtual is the evidence of a run in virtual time. Only raftRules apply to it. The rules for
// workloads presume a whole test, and not the few messages that shrinking has left.
type Virtual struct {
	// Journal has the messages, in the format of messages.jsonl.
	Journal []byte
	// FaultFree is a rule that replays have shown to break without any fault, or "".
	FaultFree string
}

// run is what the rules look at.
type run struct {
	*history.History
	result         *result.Result
	failure        error
	stalls         []string
	stopped        bool
	logDir         string
	storageUnknown bool
	// hasNodeArgs reports that a flag at the end of the command would go to the nodes.
	hasNodeArgs bool
	virtual     *Virtual
	// lacksDataFlag reports that only the nodes' own arguments can give them a directory.
	lacksDataFlag bool
	// traffic reads the messages on its first call, because most tests have no finding.
	traffic func() *traffic
}

// A rule explains a finding. It returns the zero explanation if it has nothing to say.
type rule func(*run, result.Finding) explanation

// explanation is what a rule has found.
type explanation struct {
	text     string    // replaces the finding's Text, or is ""
	evidence []string  // is added to the finding's Evidence
	cited    exception // precedes the evidence, if it exists
	advice   string    // the cause and the remedy, or "" if the evidence does not decide
	// kill is the one to name if there are several, or nil; see faultSentence.
	kill *history.Moment
	// loss says what a power cut has lost. A finding keeps it even if its advice is dropped.
	loss string
	// blamesDrop reports that the advice is to resend what the network has dropped.
	blamesDrop bool
	// leads reports that the finding explains the others, even if there is no advice.
	leads bool
	// atAnySpeed reports that slowness cannot produce the evidence, and that more time would not
	// have mended the finding. Only such advice is given on a busy machine.
	atAnySpeed bool
}

// lines returns the evidence of an explanation, without what some messages show already.
func (e explanation) lines(messages evidence.Lines) (all evidence.Lines) {
	if e.cited.exists() {
		all = append(all, e.cited.cite())
	}
	isNew := func(line string) bool { return !slices.Contains(messages.Strings(), line) }
	return append(all, evidence.Remarks(where(e.evidence, isNew)...)...)
}

// Explain adds evidence and advice to the findings of a result that has been concluded, and moves
// the finding that explains the others to the front. It changes no verdict.
func Explain(r *result.Result, from Run) {
	explain(&run{
		History: from.History, result: r, failure: from.Failure, stalls: from.Stalls,
		stopped: from.Stopped, logDir: from.LogDir, storageUnknown: from.StorageUnknown,
		hasNodeArgs: from.HasNodeArgs, virtual: from.Virtual, lacksDataFlag: from.LacksDataFlag,
		traffic: sync.OnceValue(func() *traffic {
			t := from.traffic()
			if r.Raft != nil {
				t.names = raftmsg.ValidNames(r.Raft.Names)
			}
			return t
		}),
	})
}

func (from Run) traffic() *traffic {
	if from.Virtual != nil {
		return readTraffic(bytes.NewReader(from.Virtual.Journal), from.History)
	}
	return openTraffic(from.Dir, from.History)
}

func explain(r *run) {
	findings := r.result.Findings
	first, firstRule := firstWithoutRule(findings), len(rules)
	found := make([]explanation, len(findings))
	for i := range findings {
		var by int
		found[i], by = r.apply(findings[i])
		r.amend(&findings[i], found[i])
		if by < firstRule && r.mayLead(findings[i], findings[0]) {
			first, firstRule = i, by
		}
	}
	if len(findings) == 0 {
		return
	}
	if loss := slices.IndexFunc(findings, findings[first].MayFollowLoss); loss >= 0 {
		if findings[loss].Advice == "" { // it takes the advice, and the evidence for that
			found[loss], findings[loss].Advice = found[first], findings[first].Advice
			shown := findings[loss].Evidence
			findings[loss].Evidence = slices.Concat(found[first].lines(shown), shown)
		}
		first = loss
	}
	blamesDrop := found[first].blamesDrop
	findings[first].TellsCut = found[first].loss != ""
	for i, e := range found {
		if i != first && e.loss != "" {
			findings[i].Text += " " + e.loss
		}
	}
	isExcused := first > 0 && slices.Contains(excuses, findings[0].Subject.Kind)
	lead(r.result, first)
	if isExcused { // the excuse is why the verdict is unknown
		lead(r.result, 1)
		r.result.Findings[0].Advice = r.result.Findings[1].Advice
	}
	dropLaterAdvice(r.result.Findings)
	r.showException(blamesDrop)
	showDowngraded(r.result)
}

// firstWithoutRule returns the index of the finding that leads if no rule chooses one. An empty
// graph only follows from the failure of the transactions, which the next finding shows.
func firstWithoutRule(findings []result.Finding) int {
	if len(findings) < 2 || findings[0].Subject.Name != isolation.EmptyGraph {
		return 0
	}
	if findings[1].Verdict != findings[0].Verdict {
		return 0
	}
	return 1
}

// apply returns the first explanation that has advice or leads, and the index of its rule. If there
// is none, it returns the first explanation with evidence.
func (r *run) apply(f result.Finding) (found explanation, by int) {
	applicable := rules
	if r.virtual != nil {
		applicable = raftRules
	}
	for i, rule := range applicable {
		e := rule(r, f)
		if r.result.Excused && f.Verdict != checker.Invalid && f.Raft == nil && !e.atAnySpeed {
			e.advice, e.leads = "", false // the nodes may only have lacked the time
		}
		if e.advice != "" || e.leads {
			return e, i
		}
		if len(found.evidence) == 0 {
			found = explanation{evidence: e.evidence, cited: e.cited, kill: cmp.Or(e.kill, found.kill)}
		}
	}
	return found, len(rules)
}

// shortStory is the number of lines up to which a finding's own evidence precedes that of a rule.
// A longer one would push the rule's evidence off the screen.
const shortStory = 4

// amend adds an explanation and the messages of its operations to a finding. It also updates the
// anomaly that the finding is about.
func (r *run) amend(f *result.Finding, e explanation) {
	if f.Anomaly != nil {
		a := r.wholeExample(*f)
		f.Evidence, f.Wrong, f.Blamed = a.Evidence(), a.Ops, a.Offenders()
	}
	messages := r.transcripts(*f)
	if len(f.Evidence) <= shortStory {
		f.Evidence = slices.Concat(f.Evidence, e.lines(messages), messages)
	} else {
		f.Evidence = slices.Concat(e.lines(messages), f.Evidence, messages)
	}
	f.Advice = e.advice
	if f.Anomaly != nil && e.text != "" {
		for _, reading := range r.readings() {
			for i, a := range reading.Anomalies {
				if a.Name == f.Anomaly.Name && a.Meaning == f.Anomaly.Meaning {
					reading.Anomalies[i].Meaning = e.text
				}
			}
		}
	}
	f.Text = cmp.Or(e.text, f.Text)
	if r.virtual == nil { // the story of a schedule lists its crashes
		addFaults(f, faultSentence(actively, r.History, *f, e.kill))
	}
}

func (r *run) readings() []checker.Reading {
	return []checker.Reading{r.result.Checked.Strict, r.result.Checked.Official}
}

// mayLead reports whether a finding can take the place of the first. It must weigh as much, and no
// other finding explains a line that the bench rejected or a broken rule of Raft. If an
// interruption has left the verdict unknown, that stays the first finding.
func (r *run) mayLead(f, first result.Finding) bool {
	switch {
	case first.Outranks(f):
		return false
	case f.Verdict != first.Verdict, r.stopped && first.Verdict == checker.Unknown:
		return false
	case first.Violation != nil && !first.Violation.Mild:
		return f.Violation == first.Violation
	}
	return first.Raft == nil || f.Raft != nil
}

// lead moves the i-th finding to the front, and with it its anomalies and its reason.
func lead(r *result.Result, i int) {
	if i == 0 {
		return
	}
	findings, f := r.Findings, r.Findings[i]
	findings = slices.Insert(slices.Delete(findings, i, i+1), 0, f)
	if f.Anomaly != nil {
		isNamed := func(a checker.Anomaly) bool { return a.Name == f.Anomaly.Name }
		toFront(r.Checked.Strict.Anomalies, isNamed)
		toFront(r.Checked.Official.Anomalies, isNamed)
	}
	toFront(r.Causes, func(c result.Cause) bool {
		if f.Anomaly != nil {
			return c.Anomaly == f.Anomaly.Name
		}
		if c.Op != nil && slices.Contains(f.Wrong, c.Op) {
			return true
		}
		isExcuse := slices.Contains(excuses, f.Subject.Kind)
		return (f.Raft != nil || isExcuse) && c.Subject.Is(f.Subject)
	})
	r.Conclude(r.Causes)
	r.Findings = findings
}

// toFront moves the matching elements to the front, and keeps the order otherwise.
func toFront[T any](all []T, matches func(T) bool) {
	others := slices.DeleteFunc(slices.Clone(all), matches)
	copy(all, append(where(all, matches), others...))
}

// dropLaterAdvice removes the advice of the findings that may be consequences of the first: their
// evidence misleads until that is mended. Each broken rule of Raft and each scenario has evidence
// of its own.
func dropLaterAdvice(findings []result.Finding) {
	for i, f := range findings {
		mayFollow := i > 0 && f.Raft == nil && f.Scenario == nil
		isSame := func(earlier result.Finding) bool { return earlier.Advice == f.Advice }
		if mayFollow || slices.ContainsFunc(findings[:i], isSame) {
			findings[i].Advice = ""
		}
	}
}

// excuses are the findings that downgrade others: a busy machine, and faults that deny service.
var excuses = []subject.Kind{subject.Busy, subject.Denial}

// showDowngraded gives a leading excuse the first finding that it downgrades as its evidence.
func showDowngraded(r *result.Result) {
	if len(r.Findings) < 2 || !slices.Contains(excuses, r.Findings[0].Subject.Kind) {
		return
	}
	downgraded := r.Findings[1]
	seen := downgraded.Text
	if downgraded.Name != "" {
		seen = downgraded.Name + ": " + seen
	}
	r.Findings[0].Evidence = append(evidence.Remarks(seen), downgraded.Evidence...)
}
