package operator

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"maelraft/internal/base/cli"
	"maelraft/internal/base/naming"
	"maelraft/maelstrom/internal/backend"
	"maelraft/maelstrom/internal/operator/admin"
	"maelraft/maelstrom/transport"
)

// MemberCommand is the command line of member.
type MemberCommand struct {
	List     memberList     `cmd:"" help:"Show the members, with their addresses and roles. It needs no majority."`
	Add      memberAdd      `cmd:"" help:"Add a node as a voter, before or after it is started with 'serve --join'. Until it runs, its name and address are reserved."`
	Remove   memberRemove   `cmd:"" help:"Remove a member, running or not. A leader first transfers its leadership."`
	Transfer memberTransfer `cmd:"" help:"Transfer the leadership."`
}

// Help returns the details for member --help. kong calls it.
func (MemberCommand) Help() string {
	return `Any node takes these commands, and each may be repeated, but a removal without --by-id also removes a node that has taken the name since. A change that would leave the cluster without a quorum is refused.

  member list 10.0.0.1:4000
  member add 10.0.0.1:4000 n4=10.0.0.4:4000
  member remove 10.0.0.1:4000 --by-id n3
  member transfer 10.0.0.1:4000 n2`
}

// memberTarget has the arguments that all member commands share.
type memberTarget struct {
	Address string `arg:"" help:"Address of a node, or several with commas: the first that answers is asked."`
	TLS     string `name:"tls" help:"Directory made by the command certs, for a client certificate." placeholder:"DIR"`
}

// run runs a command on the cluster.
func (t memberTarget) run(command func(*admin.Client) error) error {
	ctx, stop := cli.SignalContext()
	defer stop()
	remote, err := t.connect(ctx, t.Address)
	if err != nil {
		return err
	}
	defer remote.Close()
	if remote.Status.Program != "" {
		return &cli.ExitError{Code: admin.ExitRefused, Err: fmt.Errorf(
			"%s runs the program %s, whose members are those of --peers",
			remote.Address, remote.Status.Program)}
	}
	return command(&admin.Client{
		Program: filepath.Base(os.Args[0]), TLS: t.TLS, Node: describeRemote(remote),
		Out: os.Stdout, Notes: os.Stderr,
		Ask: func(request []byte) []byte { return remote.Administer(ctx, request) },
		Find: func(address string) (admin.Node, bool) {
			found, err := t.connect(ctx, address)
			if err != nil {
				return admin.Node{}, false
			}
			defer found.Close()
			return describeRemote(found), true
		},
	})
}

// connect returns the first node of a list that answers.
func (t memberTarget) connect(ctx context.Context, list string) (first *transport.Remote, _ error) {
	remotes, err := transport.FindRemotes(ctx, strings.Split(list, ","), t.TLS)
	if remotes == nil {
		return nil, cli.BadArguments(err)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", list, err)
	}
	for _, r := range remotes {
		if r.Err != nil {
			continue
		}
		if first == nil || (r.Status.Up && !first.Status.Up) {
			first = r
		}
	}
	return first, nil
}

func describeRemote(r *transport.Remote) admin.Node {
	return admin.Node{
		Address: r.Address, Cluster: r.Status.Cluster, Name: r.Status.Node, Status: r.Status.Own,
	}
}

type memberList struct {
	Target memberTarget `embed:""`
	JSON   bool         `name:"json" help:"Print JSON instead of a table. It has index (the membership's place in the log), leader if there is one, and members, each with name, id, role and any address."`
}

// Run implements the command.
func (c memberList) Run() error {
	return c.Target.run(func(cluster *admin.Client) error { return cluster.List(c.JSON) })
}

type memberAdd struct {
	Target memberTarget `embed:""`
	Node   string       `arg:"" name:"name=address" help:"Name of the new node, and the address at which the members reach it."`
}

// Run implements the command.
func (c memberAdd) Run() error {
	name, address, found := strings.Cut(c.Node, "=")
	if !found {
		return cli.BadArguments(fmt.Errorf("%q is not like n4=10.0.0.4:4000", c.Node))
	}
	if err := naming.CheckNode(name); err != nil {
		return cli.BadArguments(err)
	}
	if err := backend.CheckAddress(address); err != nil {
		return cli.BadArguments(err)
	}
	return c.Target.run(func(cluster *admin.Client) error { return cluster.Add(name, address) })
}

type memberRemove struct {
	Target memberTarget `embed:""`
	Name   string       `arg:"" help:"Name of the member, or the ID of one incarnation, as 'member list' shows it."`
	ByID   bool         `name:"by-id" help:"Take the argument as an ID, also if it looks like a name, as that of an initial voter does. A node that has replaced the member then stays, so the command may be repeated."`
}

// Run implements the command.
func (c memberRemove) Run() error {
	return c.Target.run(func(cluster *admin.Client) error {
		if c.ByID {
			return cluster.RemoveID(c.Name)
		}
		return cluster.Remove(c.Name)
	})
}

type memberTransfer struct {
	Target memberTarget `embed:""`
	Name   string       `arg:"" optional:"" help:"Name of the next leader. Without it, the leader chooses another voter."`
}

// Run implements the command.
func (c memberTransfer) Run() error {
	return c.Target.run(func(cluster *admin.Client) error { return cluster.Transfer(c.Name) })
}
