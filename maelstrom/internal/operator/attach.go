package operator

import (
	"context"
	"fmt"
	"os"
	"strings"

	"maelraft/internal/base/cli"
	"maelraft/maelstrom/transport"
)

// AttachCommand is the command line of attach.
type AttachCommand struct {
	Addresses []string `arg:"" help:"Addresses of the nodes, as in 127.0.0.1:4000,127.0.0.1:4001. The first node of a test uses the first address, and so on."`
	TLS       string   `name:"tls" help:"Directory made by the command certs, for a client certificate." placeholder:"DIR"`
}

// Run forwards requests until the end of stdin. kong calls it.
func (c AttachCommand) Run() error {
	remotes, err := findRemotes(c.Addresses, c.TLS)
	if err != nil {
		return err
	}
	return transport.Attach(remotes, "")(context.Background(), os.Stdin, os.Stdout, os.Stderr)
}

// findRemotes contacts nodes, whose addresses may be separate arguments or lists with commas.
func findRemotes(addresses []string, tlsDir string) ([]*transport.Remote, error) {
	list := strings.Join(addresses, ",")
	remotes, err := transport.FindRemotes(context.Background(), strings.Split(list, ","), tlsDir)
	if err != nil {
		return remotes, cli.BadArguments(fmt.Errorf("%s: %w", list, err))
	}
	return remotes, nil
}
