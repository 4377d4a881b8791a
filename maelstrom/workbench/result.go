package workbench

import (
	"maelraft/maelstrom/workbench/internal/exit"
	"maelraft/maelstrom/workbench/process"
	"maelraft/maelstrom/workbench/report"
)

// Exit codes, the same as Maelstrom's.
const (
	// ExitValid, ExitInvalid and ExitUnknown are those of Result.ExitCode.
	ExitValid   = 0
	ExitInvalid = 1
	ExitUnknown = 2
	// ExitBadArguments is for options that Options.Validate refuses.
	ExitBadArguments = 254
	// ExitCrashed is for an error that Run returns.
	ExitCrashed = 255
)

// CrashError reports that a node exited before the end of the test. Callers of Run can detect it
// with errors.As.
type CrashError = process.CrashError

// Result is the outcome of one test. [report.Result] has its verdicts, findings and figures.
type Result struct {
	report.Result
	// Options are those of the test, with the seed that was used.
	Options Options `json:"options"`
	// Challenge names the challenge that the test belongs to, if any.
	Challenge string `json:"challenge,omitempty"`
	// Lesson is the title of the lesson that the test's page shows, if any.
	Lesson string `json:"lesson,omitempty"`
}

// ExitCode is 0 for valid, 1 for invalid and 2 for unknown.
func (r Result) ExitCode() int { return exit.Code(r.Verdict) }
