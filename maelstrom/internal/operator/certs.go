package operator

import (
	"os"

	"maelraft/maelstrom/internal/operator/certs"
)

// CertsCommand is the command line of certs.
type CertsCommand struct {
	certs.Certificates `embed:""`
}

// Run makes certificates. kong calls it.
func (c CertsCommand) Run() error { return c.Make(os.Stdout) }
