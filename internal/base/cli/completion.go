package cli

import (
	"io"

	"github.com/alecthomas/kong"

	"maelraft/internal/base/completion"
)

// CompletionCommand prints a script that completes the program's command line in a shell.
//
// The script offers the commands, the flags and the values in enum tags. A command adds values with
// a method Completions() map[string][]string, whose keys are the names of its flags and arguments.
type CompletionCommand struct {
	Shell string `arg:"" enum:"bash,zsh,fish" help:"The shell: bash, zsh or fish."`
}

// Run prints the script. kong calls it.
func (c CompletionCommand) Run(ctx *kong.Context) error {
	script, err := completion.Script(c.Shell, ctx.Model)
	if err != nil {
		return BadArguments(err)
	}
	_, err = io.WriteString(ctx.Stdout, script)
	return err
}
