package operator

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"
	"time"

	"maelraft/internal/base/cli"
	"maelraft/internal/base/memory"
	"maelraft/internal/base/printable"
	"maelraft/maelstrom/internal/backend"
	"maelraft/maelstrom/internal/node"
	"maelraft/maelstrom/internal/node/backup"
	"maelraft/maelstrom/internal/node/builtin"
	"maelraft/maelstrom/transport"
	"maelraft/raft/wal"
)

// standardStream is the file name that stands for stdin or stdout.
const standardStream = "-"

// BackupCommand is the command line of backup.
type BackupCommand struct {
	Address      string        `arg:"" help:"Address of a node, or several with commas: the first that can gives the backup. With --offline, a data directory."`
	File         string        `arg:"" help:"File to write, or - for stdout. An existing file is replaced only by a complete backup."`
	TLS          string        `name:"tls" help:"Directory made by the command certs, for a client certificate." placeholder:"DIR"`
	Timeout      time.Duration `help:"Fail if the node sends nothing for this long, such as 30s or 5m. A bare number is in seconds." default:"1m" unit:"s"`
	AllowStale   bool          `help:"Accept the state in the memory of a node that has left the cluster, as after a failure of its disk. The backup may lack acknowledged writes."`
	Offline      bool          `help:"Read the data directory of a stopped node, after the loss of a majority. The backup may lack acknowledged writes."`
	Salvage      bool          `help:"With --offline, accept a damaged log: keep what precedes the damage, and say what is dropped."`
	AllowRemoved bool          `help:"With --offline, accept the directory of a removed node, or one that records a conflict. It lacks the later writes of its cluster."`
	SkipEntries  string        `help:"With --offline, log indices of commands to skip if they cannot be decoded or make the service panic, as for the node." placeholder:"LIST"`

	// Service is that of a user's program, or nil for the built-in ones.
	Service *node.Service `kong:"-"`
}

// Validate checks the options. kong calls it.
func (c BackupCommand) Validate() error {
	switch {
	case c.Timeout <= 0:
		return fmt.Errorf("--timeout must be positive, not %v", c.Timeout)
	case c.AllowStale && c.Offline:
		return errors.New("--allow-stale needs a running node, so not --offline")
	case c.Salvage && !c.Offline:
		return errors.New("--salvage needs --offline")
	case c.AllowRemoved && !c.Offline:
		return errors.New("--allow-removed needs --offline")
	case c.SkipEntries != "" && !c.Offline:
		return errors.New("--skip-entries needs --offline")
	}
	_, err := node.ParseSkipEntries(c.SkipEntries)
	return err
}

// Run writes a backup, and a line about it to stderr. kong calls it.
func (c BackupCommand) Run() error {
	if c.File == standardStream && printable.IsTerminal(os.Stdout) {
		return cli.BadArguments(errors.New("a backup is binary: redirect stdout, or name a file"))
	}
	memory.Limit()
	ctx, stop := cli.SignalContext()
	defer stop()
	summary, err := c.run(ctx, os.Stdout)
	if errors.Is(err, backup.ErrNotDurable) {
		return err
	}
	if err != nil {
		return fmt.Errorf("no backup was made: %w", err)
	}
	fmt.Fprintf(os.Stderr, "backed up %v\n", summary)
	return nil
}

func (c BackupCommand) run(ctx context.Context, stdout io.Writer) (backup.Summary, error) {
	progress := backup.NewProgress("backing up", 0)
	defer progress.Clear()
	write := func(w io.Writer) error {
		out := &output{ctx: ctx, to: io.MultiWriter(w, progress)}
		if c.Offline {
			return c.readDirectory(out)
		}
		return c.download(ctx, out)
	}
	if c.File != standardStream {
		return backup.Save(c.File, write)
	}
	from := pipe(ctx, write)
	defer from.Close()
	return backup.Verify(io.TeeReader(from, stdout))
}

// download copies a backup from the first node that begins to send one.
func (c BackupCommand) download(ctx context.Context, out *output) error {
	remotes, err := transport.FindRemotes(ctx, strings.Split(c.Address, ","), c.TLS)
	if remotes == nil {
		return cli.BadArguments(err)
	}
	var failures []error
	for _, r := range soundFirst(remotes) {
		defer r.Close()
		err := r.Err
		if err == nil {
			err = c.copyBackup(ctx, r, out)
		}
		if err == nil {
			return nil
		}
		failures = append(failures, fmt.Errorf("%s: %w", r.Address, err))
		if out.begun {
			break
		}
	}
	return errors.Join(failures...)
}

// soundFirst moves the nodes to the end whose state may be stale, or differs from the majority's.
func soundFirst(remotes []*transport.Remote) (sound []*transport.Remote) {
	var doubtful []*transport.Remote
	for _, r := range remotes {
		var status backend.Status
		_ = json.Unmarshal(r.Status.Own, &status) // a node without one fails its backup
		if status.Failed || status.Outvoted {
			doubtful = append(doubtful, r)
		} else {
			sound = append(sound, r)
		}
	}
	return append(sound, doubtful...)
}

// readDirectory writes a backup of a stopped node's snapshot and whole log.
func (c BackupCommand) readDirectory(out io.Writer) error {
	skip, err := node.ParseSkipEntries(c.SkipEntries)
	if err != nil {
		return err
	}
	dir, err := wal.Dir(c.Address)
	if err != nil {
		return err
	}
	read := readStopped
	if c.Salvage {
		read = salvageStopped
	}
	return read(dir, c.AllowRemoved, func(n stoppedNode) error {
		service, isLinKV, err := findService(c.Service, n.service)
		if err != nil {
			return err
		}
		if isLinKV != n.isLinKV {
			return fmt.Errorf("%s belongs to another program", dir.Path(""))
		}
		var snapshot io.Reader
		if n.Snapshot.Size() > 0 {
			snapshot = n.Snapshot.Reader()
		}
		state, err := service.Replay(snapshot, n.Entries, skip...)
		if err != nil {
			return err
		}
		header := backup.Header{Service: n.service, Index: uint64(n.lastIndex()), Time: time.Now().UTC()}
		return backup.Write(out, header, state)
	})
}

// output is the destination of a backup. It fails once its context has ended.
type output struct {
	ctx   context.Context
	to    io.Writer
	begun bool
}

func (o *output) Write(p []byte) (int, error) {
	if o.ctx.Err() != nil {
		return 0, context.Cause(o.ctx)
	}
	o.begun = true
	return o.to.Write(p)
}

// pipe returns a reader of what a function writes. It fails with the function's error, or when the
// context ends, even if the function is blocked.
func pipe(ctx context.Context, write func(io.Writer) error) io.ReadCloser {
	r, w := io.Pipe()
	stop := context.AfterFunc(ctx, func() { w.CloseWithError(context.Cause(ctx)) })
	go func() {
		defer stop()
		w.CloseWithError(write(w))
	}()
	return r
}

// findService returns the service that a backup or a data directory names. own is the service of a
// user's program, or nil for the built-in ones.
func findService(own *node.Service, name string) (s node.Service, isLinKV bool, err error) {
	if own != nil {
		s = *own
	} else {
		s, err = builtin.Find(name)
	}
	if err != nil || s.Name != name {
		return s, false, fmt.Errorf("the data belongs to the service %.64q, which this "+
			"program does not have: use the program that serves it", name)
	}
	return s, own == nil && name == builtin.Default, nil
}

// copyBackup copies a backup from a node to w. It fails if the node sends nothing for the time of
// --timeout, and does not verify the backup's checksum.
func (c BackupCommand) copyBackup(ctx context.Context, r *transport.Remote, w io.Writer) error {
	path := "/backup"
	if c.AllowStale {
		path += "?allow-stale=true"
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	silence := time.AfterFunc(c.Timeout, func() {
		cancel(fmt.Errorf("the node has sent nothing for %v", c.Timeout))
	})
	defer silence.Stop()
	response, err := r.Open(ctx, http.MethodGet, path, nil)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return transport.RefusalIn(response)
	}
	_, err = io.Copy(w, watchedReader{response.Body, silence, c.Timeout})
	if errors.Is(err, io.ErrUnexpectedEOF) {
		return errors.New("the connection ended before the backup did")
	}
	return err
}

// watchedReader runs a timer only during its reads, so that a slow destination does not count.
type watchedReader struct {
	from  io.Reader
	timer *time.Timer
	limit time.Duration
}

func (r watchedReader) Read(p []byte) (int, error) {
	r.timer.Reset(r.limit)
	defer r.timer.Stop()
	return r.from.Read(p)
}
