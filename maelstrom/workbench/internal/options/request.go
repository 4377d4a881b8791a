package workbench

import (
	"maelraft/maelstrom/workbench/internal/scenario"
	"maelraft/maelstrom/workbench/report"
)

// caller is all that a command or a series of tests adds to one test. The test does not know who
// has filled it in. The zero value is that of a plain maelraft test.
type caller struct {
	// repeat is the basis of the command that repeats the test; nil means maelraft test.
	repeat *baseCommand
	// program replaces "maelraft" in the printed commands, unless it is "".
	program string
	// linked means that the program is named maelstrom, so it replaces "maelraft maelstrom".
	linked bool
	// answers means that the caller prints the answer, because the test is one of a series.
	answers bool
	// failed, if not nil, gets the error that leaves a test without a verdict, before the answer.
	failed func(error)
	// challenge is copied to Result.Challenge.
	challenge string
	// addsCut gives a test with partitions a last one that outlasts the load; see Options.lastCut.
	addsCut bool
	// addsStaleness makes seq-kv as stale as it may be at the end; see Options.staleFrom.
	addsStaleness bool
	// forDirtyWrites marks the test that challenges 6b and 6c add to those of the course.
	forDirtyWrites bool
	// ownNode means that the nodes are maelraft's own: the command tests its own executable.
	ownNode bool
	// header states the purpose of the test, one topic per line, before its other conditions.
	header []string
	// banner is the first line of jepsen.log.
	banner string
	// postponed lists the rules of Raft whose findings are only warnings.
	postponed []string
	// busyAdvice replaces defaultBusyAdvice.
	busyAdvice string
	// waiting, if not nil, shows a long wait of a test whose own output is hidden.
	waiting func(text string)
	// isLesson makes the network pause at each step of a scenario.
	isLesson bool
	// scenario, if not nil, is the scenario of a lesson, which --scenario need not offer.
	scenario *scenario.Scenario
	// narrate, if not nil, edits the contents of report.html, for example to add captions.
	narrate func(report.Story) report.Story
}

// fail calls failed, if there is one.
func (c caller) fail(err error) {
	if c.failed != nil {
		c.failed(err)
	}
}

// behavior selects the parts of a test that work as in the official tool. Options.MaelstromQuirks
// is independent of it: that selects the rules of the verdict. The zero value selects no part.
type behavior struct {
	// maelstromLauncher tries to start any file, in the directory that Maelstrom uses.
	maelstromLauncher bool
	// maelstromPhases schedules the load and the final operations as Maelstrom does.
	maelstromPhases bool
	// maelstromStats accepts an empty history, and counts final operations for --availability.
	maelstromStats bool
	// maelstromReport prints the result in Maelstrom's form.
	maelstromReport bool
	// jepsenStore gives the store Jepsen's names, links and files.
	jepsenStore bool
	// fixedQuirks means that the user cannot turn off Options.MaelstromQuirks, so no message
	// mentions its flag.
	fixedQuirks bool
	// ignoresBusy makes late or missing replies count in full on a busy machine.
	ignoresBusy bool
}
