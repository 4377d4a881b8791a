//go:build !linux

package wrap

import (
	"errors"

	"maelraft/internal/base/cli"
)

// Run refuses to run a node.
func Run(Config) error {
	return cli.BadArguments(errors.New("wrap needs the network namespaces of Linux"))
}
