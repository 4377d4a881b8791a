package operator

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"

	"maelraft/internal/base/cli"
	"maelraft/internal/base/datadir"
	"maelraft/internal/base/memory"
	"maelraft/internal/base/naming"
	"maelraft/internal/base/printable"
	"maelraft/maelstrom/internal/node"
	"maelraft/maelstrom/internal/node/backup"
	"maelraft/maelstrom/internal/node/builtin"
	"maelraft/maelstrom/internal/server"
	"maelraft/maelstrom/internal/server/mesh"
	"maelraft/maelstrom/internal/storage"
	"maelraft/raft"
	"maelraft/raft/wal"
)

// RestoreCommand is the command line of restore.
type RestoreCommand struct {
	File        string   `arg:"" help:"Backup to read, or - for stdin."`
	ID          string   `name:"id" required:"" help:"Name of the node whose data directory to make." placeholder:"NAME"`
	Peers       []string `required:"" help:"All nodes with which the new cluster begins, as for serve. Restore each of them from the same backup." placeholder:"LIST"`
	DataDir     string   `help:"Directory with a subdirectory for each node's data, as for serve. The node's directory must be missing or empty." default:"maelraft-data" placeholder:"DIR"`
	ClusterName string   `help:"Name of the new cluster, as for serve." default:"maelraft" placeholder:"NAME"`
	Unverified  bool     `help:"Accept a backup from inspect --state. It has no checksum, so missing lines go unnoticed."`

	// Service is that of a user's program, or nil for the built-in ones.
	Service *node.Service `kong:"-"`
}

// Run makes a data directory from a backup, and writes a line about it to stderr. kong calls it.
func (c RestoreCommand) Run() error {
	in := os.Stdin
	if c.File != standardStream {
		var err error
		if in, err = os.Open(c.File); err != nil {
			return cli.BadArguments(err)
		}
		defer in.Close()
	}
	if printable.IsTerminal(in) {
		return cli.BadArguments(errors.New("a backup cannot be read from a terminal"))
	}
	progress := backup.NewProgress("restoring", 0)
	if info, err := in.Stat(); err == nil && info.Mode().IsRegular() {
		progress.Total = info.Size()
	}
	memory.Limit()
	ctx, stop := cli.SignalContext()
	defer stop()
	from := pipe(ctx, func(w io.Writer) error { // so that a signal ends a read that blocks
		_, err := io.Copy(w, in)
		return err
	})
	defer from.Close()
	summary, err := c.run(ctx, io.TeeReader(from, progress))
	progress.Clear()
	if err != nil {
		return fmt.Errorf("%s was not restored: %w", c.File, err)
	}
	fmt.Fprintf(os.Stderr, "restored %v, to %s\n", summary, c.serveOptions().NodeDir())
	if c.Service == nil && summary.Service != builtin.Default {
		fmt.Fprintf(os.Stderr, "serve needs the arguments -- --workload %s\n", summary.Service)
	}
	return nil
}

func (c RestoreCommand) serveOptions() server.Options {
	return server.Options{ID: c.ID, Peers: c.Peers, DataDir: c.DataDir}
}

// voters checks the options, and returns the voters with which the new cluster begins.
func (c RestoreCommand) voters() (voters []raft.NodeID, err error) {
	if err := naming.Check(c.ClusterName); err != nil {
		return nil, fmt.Errorf("--cluster-name: %q is not a valid name: %w", c.ClusterName, err)
	}
	peers, err := c.serveOptions().PeerNames()
	if err != nil {
		return nil, err
	}
	for _, name := range peers {
		voters = append(voters, raft.NodeID(name))
	}
	return voters, cmp.Or(datadir.Check(c.DataDir), storage.CheckParentDir(c.serveOptions()))
}

func (c RestoreCommand) run(ctx context.Context, in io.Reader) (summary backup.Summary, err error) {
	voters, err := c.voters()
	if err != nil {
		return summary, cli.BadArguments(err)
	}
	from, err := c.withChecksum(ctx, bufio.NewReader(in))
	if err != nil {
		return summary, err
	}
	defer from.Close()
	r, err := backup.NewReader(from)
	if err != nil {
		return summary, err
	}
	service, isLinKV, err := findService(c.Service, r.Service)
	if err != nil {
		return summary, err
	}
	path := c.serveOptions().NodeDir()
	dir, err := wal.Dir(path)
	if err != nil {
		return summary, err
	}
	cluster := storage.QualifiedName(c.ClusterName, service.Name, isLinKV)
	_, missing := os.Lstat(path)
	summary, err = backup.Restore(r, backup.Target{
		Dir:      dir,
		Identity: wal.Identity{Node: c.ID, Cluster: cluster, Voters: voters},
		CheckState: func(state io.Reader) error {
			_, err := service.Replay(state, nil)
			return err
		},
		IdentityFile: mesh.RestoredIdentityFile, NewIdentity: mesh.RestoredIdentity,
	})
	if err != nil && errors.Is(missing, fs.ErrNotExist) {
		_ = os.Remove(path) // only if it is empty
	}
	return summary, err
}

// withChecksum returns a backup as it is, or converted if it is the output of inspect --state.
func (c RestoreCommand) withChecksum(ctx context.Context, in *bufio.Reader) (io.ReadCloser, error) {
	if start, _ := in.Peek(1); !bytes.Equal(start, []byte("{")) {
		return io.NopCloser(in), nil
	}
	if !c.Unverified {
		return nil, errors.New("it seems to be from inspect --state, and has no checksum: " +
			"make sure that it is complete, and pass --unverified")
	}
	state, err := builtin.ReadDump(in)
	if err != nil {
		return nil, err
	}
	header := backup.Header{Service: builtin.Default, Index: 1}
	return pipe(ctx, func(w io.Writer) error { return backup.Write(w, header, state) }), nil
}
