package maelstrom

import (
	"fmt"
	"os"
	"path/filepath"

	"github.com/alecthomas/kong"

	"maelraft/internal/base/cli"
	"maelraft/maelstrom/internal/operator"
	"maelraft/maelstrom/service"
)

// Main is the whole main function of a program that replicates a service. Without arguments the
// program is a Maelstrom node. Its command serve runs a durable cluster with TLS, metrics and
// membership changes; status, certs and inspect support that. Main exits the process after an error.
func Main[C, R any](s service.Service[C, R]) {
	p := &program{name: filepath.Base(os.Args[0]), newApp: func(o Options) (app, error) {
		return userApp(s, o)
	}}
	a, err := p.newApp(Options{})
	if err != nil {
		cli.Exit(p.name, err)
	}
	var commands struct {
		Version kong.VersionFlag        `help:"Show the version."`
		Node    nodeCommand             `cmd:"" default:"withargs" help:"Run a Maelstrom node on stdin and stdout. The default."`
		Serve   ServeCommand            `cmd:"" help:"Run a durable cluster, on this machine or on several. Clients use HTTP."`
		Status  operator.StatusCommand  `cmd:"" help:"Show the members of a running cluster, and what is wrong with them."`
		Member  operator.MemberCommand  `cmd:"" help:"List, add and remove the members of a running cluster, or transfer its leadership."`
		Backup  operator.BackupCommand  `cmd:"" help:"Write a backup of a running cluster."`
		Restore operator.RestoreCommand `cmd:"" help:"Make the data directory of a node of a new cluster from a backup."`
		Certs   operator.CertsCommand   `cmd:"" help:"Make TLS certificates for the nodes and clients of a cluster."`
		Inspect operator.Inspection     `cmd:"" help:"Show what is in a node's data directory, without changing it."`
	}
	commands.Node.program, commands.Serve.program = p, p
	commands.Backup.Service, commands.Restore.Service = &a.service, &a.service
	cli.Run(cli.NewParser(p.name, &commands, builtinOnly,
		kong.Description("The service "+s.Name+", replicated with Raft.")))
}

// builtinOnly leaves out the flags that make no sense for a user's service.
var builtinOnly = kong.IgnoreFields(`\.Workload$`, `^Inspection\.State$`, `\.Unverified$`)

// program is what the commands need to know about a user's program. Nil stands for maelraft.
type program struct {
	name   string
	newApp func(Options) (app, error)
}

// parseApp returns the app for the node's arguments.
func (p *program) parseApp(args []string) (app, error) {
	var o Options
	name, newApp, options := "maelraft", builtinApp, []kong.Option(nil)
	if p != nil {
		name, newApp, options = p.name, p.newApp, append(options, builtinOnly)
	}
	if _, err := cli.NewParser(name+" node", &o, options...).Parse(args); err != nil {
		return app{}, cli.BadArguments(fmt.Errorf("node argument: %w", err))
	}
	return newApp(o)
}

// nodeCommand is Options.Run for a user's service.
type nodeCommand struct {
	Options `embed:""`
	program *program
}

// Run implements the command.
func (c nodeCommand) Run() error {
	a, err := c.program.newApp(c.Options)
	if err != nil {
		return err
	}
	return a.runProcess()
}

// The operator's commands, for a program with a command line of its own, such as maelraft.
type (
	// AttachCommand runs a Maelstrom node that forwards requests to a cluster.
	AttachCommand = operator.AttachCommand
	// BackupCommand writes a backup.
	BackupCommand = operator.BackupCommand
	// CertsCommand makes TLS certificates.
	CertsCommand = operator.CertsCommand
	// Inspection shows a data directory.
	Inspection = operator.Inspection
	// MemberCommand lists and changes the members.
	MemberCommand = operator.MemberCommand
	// RestoreCommand makes a data directory from a backup.
	RestoreCommand = operator.RestoreCommand
	// StatusCommand shows the health of a cluster.
	StatusCommand = operator.StatusCommand
)
