package bench

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"maelraft/internal/base/cli"
	"maelraft/internal/base/printable"
	"maelraft/internal/bench/options/shell"
	"maelraft/internal/bench/raft/starter"
)

// NewCommand is the command line of maelraft new.
type NewCommand struct {
	Language string `arg:"" help:"The language: python, go or javascript."`
	Dir      string `arg:"" help:"The directory for the files. It is created if necessary."`
}

// Run writes a starter, and prints the next commands. kong calls it.
func (c NewCommand) Run() error {
	s, err := starter.Find(c.Language)
	if err != nil {
		return cli.BadArguments(fmt.Errorf("new: %w", err))
	}
	if err := s.Write(c.Dir); errors.Is(err, fs.ErrExist) {
		return cli.BadArguments(fmt.Errorf("new: %w; choose another directory", err))
	} else if err != nil {
		return fmt.Errorf("new: %w", err)
	}
	grade := s.Command(".", "test --challenge raft-election")
	return printable.Print(os.Stdout, printable.Lines(fmt.Sprintf(`Wrote %s and a README.
Read the first assignment, fill in the handlers, and grade them:
  cd %s
  maelraft help raft-election
  %s
`, filepath.Join(c.Dir, s.Source), shell.Path(c.Dir), grade)))
}
