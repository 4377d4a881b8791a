package operator

import (
	"context"
	"fmt"
	"os"

	"maelraft/internal/base/cli"
	"maelraft/maelstrom/internal/operator/health"
)

// StatusCommand is the command line of status.
type StatusCommand struct {
	Addresses []string `arg:"" help:"Address of a node, as serve prints it, or of several. The other members are found from there."`
	TLS       string   `name:"tls" help:"Directory made by the command certs, for a client certificate." placeholder:"DIR"`
	JSON      bool     `name:"json" help:"Print JSON in place of the table."`
	Compare   bool     `help:"Compare the members' states now. Each member's requests wait for its snapshot. The leader also compares regularly if that is quick, and status shows the last result."`
}

// Run prints the members of a cluster. The exit code is 1 if anything is wrong, and otherwise 2 if
// --compare has left out a member. kong calls it.
func (c StatusCommand) Run() error {
	remotes, err := findRemotes(c.Addresses, c.TLS)
	if remotes == nil {
		return err
	}
	ctx, same, notCompared := context.Background(), true, error(nil)
	if c.Compare {
		if same, notCompared = health.CompareStates(ctx, remotes); notCompared != nil {
			notCompared = fmt.Errorf("the states were not compared now: %w", notCompared)
		}
	}
	switch healthy, err := health.Write(ctx, os.Stdout, os.Stderr, remotes, c.JSON); {
	case err != nil:
		return err
	case !healthy:
		return &cli.ExitError{Code: 1, Err: notCompared}
	case !same:
		return &cli.ExitError{Code: 2, Err: notCompared}
	}
	return nil
}
