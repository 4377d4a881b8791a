package maelstrom

import (
	"os"

	"maelraft/maelstrom/transport"
)

// CertsCommand is the command line of certs.
type CertsCommand struct {
	transport.Certificates `embed:""`
}

// Run makes certificates. kong calls it.
func (c CertsCommand) Run() error { return c.Make(os.Stdout) }
