package workbench

import (
	"os"

	"maelraft/maelstrom/cli"
)

// MaelstromCommands is the command line of the binary under the name maelstrom, where it replaces
// the official tool. docs/maelstrom.md lists what differs.
type MaelstromCommands struct {
	Test maelstromTest `cmd:"" help:"Test a node program. Exit codes: 0 valid, 1 invalid, 2 unknown, 254 bad arguments, 255 no verdict."`
}

// maelstromTest is the command line of maelstrom test.
type maelstromTest struct {
	Options `embed:""`
}

// Run runs the test. kong calls it.
func (t maelstromTest) Run() error {
	ctx, stop := cli.SignalContext()
	defer stop()
	t.dropIn, t.MaelstromQuirks = true, true
	result, err := Run(ctx, t.Options, os.Stdout)
	return verdictError(result.ExitCode(), err)
}
