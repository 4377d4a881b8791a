package workbench

import (
	"context"
	"io"

	"maelraft/maelstrom/workbench/internal/exit"
	"maelraft/maelstrom/workbench/internal/options"
	"maelraft/maelstrom/workbench/internal/series"
	"maelraft/maelstrom/workbench/members"
)

// Options configures a test. The tags of its fields make it a kong command. Options that Maelstrom
// also has keep its names and meanings. Run does not modify the value, so it can be reused.
//
// The fields are those of [options.Flags]. This command lists them:
//
//	go doc maelraft/maelstrom/workbench/internal/options.Flags
type Options options.Flags

// DefaultOptions returns the values that the tags on Options give as defaults.
func DefaultOptions() Options { return Options(options.Default()) }

// OptionError reports an option that is invalid or that the program under test does not support.
// Callers of Run can detect it with errors.As. The command exits with ExitBadArguments.
type OptionError = members.OptionError

// Validate returns a one-line error for the first invalid option. It checks Bin only if it is set.
// It checks the plan of NemesisPlan, unless that is in a pipe.
func (o Options) Validate() error { return options.ValidateOptions(options.Flags(o)) }

// Kills reports whether nodes are killed and restarted, in which case they need data directories.
// It is true for a plan in a pipe, which may have kills.
func (o Options) Kills() bool { return o.request().Kills() }

func (o Options) request() options.Request { return options.NewRequest(options.Flags(o)) }

// Run tests a program and writes a report to stdout. It returns after every process that it started
// has exited. An error means that there is no verdict: the options are invalid, a node failed to
// start or exited (*CrashError), the store could not be written, or ctx was canceled before the
// load. The command then exits with ExitCrashed. A node that fails after a protocol violation is
// invalid instead, unless MaelstromQuirks is set.
func Run(ctx context.Context, opts Options, stdout io.Writer) (Result, error) {
	r, err := series.Test(ctx, opts.request(), stdout)
	flags, _ := r.Options.(options.Flags) // a test that has not started has none
	return Result{Result: r.Result, Options: Options(flags)}, err
}

// RunChallenge runs the tests of one challenge, or of all, and reports the result of each target. A
// challenge overrides opts with its own options, except for the flags listed in given, such as
// "--rate". The name may also be that of the Raft course or of one of its stages. RunChallenge
// returns an exit code, which is meaningless if the error is not nil.
func RunChallenge(
	ctx context.Context, name string, opts Options, given []string, stdout io.Writer,
) (int, error) {
	job := series.Job{Request: opts.request(), Given: given, Challenge: name, Runner: series.Test}
	grades, err := job.RunChallenge(ctx, stdout)
	return exit.Code(grades.Verdict()), err
}
