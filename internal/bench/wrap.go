package bench

import (
	"errors"
	"path/filepath"

	"maelraft/internal/bench/wrap"
)

// WrapCommand is the command line of maelraft wrap.
type WrapCommand struct {
	Client  string   `help:"A Maelstrom node that translates requests for the server on 127.0.0.1." required:"" placeholder:"PATH"`
	DataDir string   `help:"The server's directory, from 'maelraft test --data-flag=--data-dir'." placeholder:"DIR"`
	Peer    string   `help:"The form of each member in {peers}, with {name}, {number} and {ip}." default:"{ip}" placeholder:"TEXT"`
	Server  []string `help:"The server's command line, after --. It may have the member's {name}, its {number} from 1 on, its {ip} and {dir}, and {peers}: all members, separated by commas." arg:""`
}

func (c WrapCommand) config() wrap.Config {
	return wrap.Config{Server: c.Server, Peer: c.Peer, Client: c.Client, Dir: c.DataDir}
}

// Validate checks the command line. kong calls it.
func (c WrapCommand) Validate() error {
	if c.DataDir == "" {
		return errors.New("the server needs a directory: pass --data-flag=--data-dir to maelraft " +
			`test, and start wrap from a script, with "$@" before its --`)
	}
	return c.config().Validate()
}

// Run runs the node. kong calls it.
func (c WrapCommand) Run() (err error) {
	if c.DataDir, err = filepath.Abs(c.DataDir); err != nil { // the server runs in there
		return err
	}
	return wrap.Run(c.config())
}
