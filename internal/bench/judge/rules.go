package judge

import (
	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/result"
	"maelraft/internal/bench/result/subject"
)

// rules lists all that can make a test invalid or unknown, if no error has ended it. The excuses
// in decide.go can then turn "invalid" into "unknown". Causes of one rank keep this order.
//
// To add a rule, write a function that returns its causes and changes nothing, and add its row.
// maelraft check applies it too, to evidence that has little more than the history.
var rules = []rule{
	strictAnomalies,   // strictly invalid, or unknown if the checker cannot decide
	officialAnomalies, // the same, for the official verdict
	changedCourse,     // officially unknown
	noSuccess,         // invalid, or unknown without any operation
	noScenarioReached, // unknown
	missedFault,       // unknown
	missedDiskFault,   // unknown
	stopped,           // unknown
	lowAvailability,   // invalid, for one verdict or both
	muteNode,          // strictly invalid, or unknown if the machine had no idle CPU time
	violations,        // strictly invalid
	longOutage,        // strictly invalid
	outage,            // strictly invalid
	unservedFinals,    // strictly invalid
	brokenRaft,        // invalid, or unknown if the messages do not suffice
	leniencies,        // officially unknown
	recordedCauses,    // whatever a stored run has recorded
	crashedJepsenRun,  // unknown
	incompleteHistory, // unknown
}

// rulesAfterError lists what holds although an error has ended the test; see ending.go.
var rulesAfterError = []rule{
	violations,        // strictly invalid
	failure,           // unknown
	refusedRing,       // unknown
	interruptedCall,   // unknown
	slowMachine,       // unknown
	crashAfterLoss,    // strictly invalid
	provenAnomalies,   // invalid
	provenRaft,        // invalid
	recordedCauses,    // whatever a stored run has recorded
	incompleteHistory, // unknown
}

// rulesInVirtualTime lists what counts in a schedule, which is too short for the other rules.
var rulesInVirtualTime = []rule{
	provenRaft,       // invalid
	provenAnomalies,  // invalid
	virtualFindings,  // invalid
	inconclusivePlay, // unknown
}

// A rule returns the causes that it finds in the evidence.
type rule func(*Evidence) []cause

// applyRules returns the causes that the rules for the run's ending find.
func (e *Evidence) applyRules() (found []cause) {
	table := rules
	switch {
	case e.played != nil:
		table = rulesInVirtualTime
	case e.isVoid:
		table = []rule{failure, recordedCauses}
	case e.endedByError():
		table = rulesAfterError
	}
	for _, rule := range table {
		found = append(found, rule(e)...)
	}
	return found
}

// cause is a reason for a verdict, with what weigh needs to know about it. Its Op may be the
// operation that shows it best; the diagnosis then quotes that operation's messages.
type cause struct {
	result.Cause
	rank       rank
	timing     timing
	isRecorded bool // a stored run has decided the cause already
}

// rank orders the causes of one severity. A cause that may explain others precedes them.
type rank int

const (
	rankBusy     rank = iota - 7 // a busy machine that has excused another cause
	rankCrash                    // of a run of Jepsen
	rankEnding                   // an error that ended the test, or a line that the bench rejected
	rankStop                     // by the user
	rankDenial                   // faults that have excused another cause
	rankStrict                   // an anomaly of the strict check
	rankOfficial                 // an anomaly of the official check
	rankOrdinary                 // the zero value
	rankLeniency
)

// timing says whether a cause rests on timing: a correct node also has it if it lacked time.
type timing int

const (
	anySpeed   timing = iota // the cause counts on any machine
	loadInTime               // the nodes must have had the time to reply during the load
	endInTime                // they must have had the time to reply after the load
)

// testRule returns the subject for a rule of a test. results.json stores the name.
func testRule(name string) subject.Subject { return subject.Of(subject.Test, name) }

// forBoth returns a cause of both verdicts.
func forBoth(about subject.Subject, v checker.Verdict, text string) cause {
	return cause{Subject: about, Text: text, Official: v, Strict: v}
}

// forOfficial returns the cause for a rule that only Maelstrom has.
func forOfficial(about subject.Subject, v checker.Verdict, text string) cause {
	c := forBoth(about, v, text)
	c.Strict = checker.Valid
	return c
}

// forStrict returns the cause for a rule that Maelstrom does not have.
func forStrict(about subject.Subject, v checker.Verdict, text string) cause {
	c := forBoth(about, v, text)
	c.Official = checker.Valid
	return c
}
