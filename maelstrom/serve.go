package maelstrom

import (
	"fmt"
	"os"
	"os/signal"
	"strings"
	"syscall"

	"maelraft/internal/base/cli"
	"maelraft/internal/base/memory"
	"maelraft/internal/base/naming"
	"maelraft/maelstrom/internal/node/builtin"
	"maelraft/maelstrom/internal/server"
	"maelraft/maelstrom/internal/storage"
)

// ServeCommand is the command line of serve.
type ServeCommand struct {
	server.Options `embed:""`
	program        *program
}

// Run serves until SIGINT or SIGTERM. SIGHUP reloads the certificates. kong calls it.
func (c ServeCommand) Run() error {
	hangups := make(chan os.Signal, 1) // never stopped: SIGHUP must not cut a shutdown short either
	signal.Notify(hangups, syscall.SIGHUP)
	c.Reload = hangups
	args := c.NodeArgs
	if c.Bin != "" { // they are that program's, and our node only provides its services
		args = nil
	}
	a, err := c.program.parseApp(args)
	if err != nil {
		return err
	}
	if err := c.checkDirectories(a); err != nil {
		return err
	}
	memory.Limit()
	ctx, stop := cli.SignalContext()
	defer stop()
	// The reader of stdout may exit first. Unlike Ignore, Notify is not inherited by child processes.
	signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE)
	return a.runServer(ctx, c.Options, os.Stdout)
}

// Help returns examples for serve --help. kong calls it.
func (c ServeCommand) Help() string {
	name, write, read := "maelraft", `{"type":"write","key":"x","value":7}`, `{"type":"read","key":"x"}`
	if c.program != nil {
		name, write, read = c.program.name, `{"type":"...", ...}`, `{"type":"barrier"}`
	}
	return strings.NewReplacer("PROGRAM", name, "WRITE", write, "READ", read).Replace(serveExamples)
}

const serveExamples = `Three nodes on this machine:

  PROGRAM serve --local 3 --host 127.0.0.1
  curl -d 'WRITE' 127.0.0.1:4000
  curl -d 'READ' 127.0.0.1:4001

  PROGRAM serve --local 3 --bin ./my-node.py        # any Maelstrom node

Three machines. Copy certs/n1 to the first one as certs, and so on, and run serve on each:

  PROGRAM certs ./certs n1=10.0.0.1 n2=10.0.0.2 n3=10.0.0.3
  PROGRAM serve --id n1 --tls certs \
    --peers n1=10.0.0.1:4000,n2=10.0.0.2:4000,n3=10.0.0.3:4000
  curl --cacert certs/ca.pem --cert certs/client.pem \
    -d 'READ' https://10.0.0.1:4000

There are no users, permissions or encryption at rest. Any client with a certificate can read and change everything, and the members trust each other.

Membership, while the other nodes keep running:

  PROGRAM serve --id n4 --listen 127.0.0.1:4003 --join 127.0.0.1:4000
  PROGRAM member list 127.0.0.1:4000
  PROGRAM member remove 127.0.0.1:4000 n4

Health:

  PROGRAM status 127.0.0.1:4000
  curl 127.0.0.1:4000/metrics        # for Prometheus; also /livez and /readyz

Faults on the links of n1, with --faults:

  curl -d '{"cut":["n2"]}' 127.0.0.1:4000/faults
  curl -d '{"to":{"n2":{"delay_ms":100,"loss":0.1}}}' 127.0.0.1:4000/faults
  curl -d '{}' 127.0.0.1:4000/faults                 # heal`

// checkDirectories returns an error if a node that serve would run has its data in another place,
// or has that of another service.
func (c ServeCommand) checkDirectories(a app) error {
	if c.Bin != "" {
		return nil // the data belongs to that program
	}
	t := c.Options
	for i := range max(1, c.Local) {
		if c.Local > 0 {
			t.ID = fmt.Sprintf("n%d", i+1)
		}
		if err := storage.CheckParentDir(t); err != nil {
			return cli.BadArguments(err)
		}
		if err := c.program.checkService(a, t.NodeDir()); err != nil {
			return err
		}
	}
	return nil
}

// checkService returns an error if a directory holds the data of another service than the app's.
func (p *program) checkService(a app, path string) error {
	owner := storage.OwnerOf(path)
	stored := builtin.Default
	if name := naming.ServiceOf(owner.Cluster); name != "" {
		stored = name
	}
	if owner.Node == "" || stored == a.service.Name {
		return nil
	}
	remedy := "use the program that serves it"
	if _, err := builtin.Find(stored); err == nil && p == nil {
		remedy = "serve needs the arguments -- --workload " + stored
	}
	return fmt.Errorf("%s holds data of the service %s, not of %s: %s",
		path, stored, a.service.Name, remedy)
}
