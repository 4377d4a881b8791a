package operator

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"

	"maelraft/internal/base/datadir"
	"maelraft/internal/base/memory"
	"maelraft/internal/base/printable"
	"maelraft/maelstrom/internal/node/builtin"
	"maelraft/maelstrom/internal/server/mesh"
	"maelraft/raft/wal"
)

// Inspection holds the options of the inspect command, which prints a node's data directory without
// modifying it.
type Inspection struct {
	Dir     string `arg:"" help:"Data directory of a node."`
	Entries bool   `xor:"what" help:"Show every entry of the log, not only those that change the membership."`
	State   bool   `xor:"what" help:"Print the state of lin-kv instead, with one write request per key and line, after a set_limit request if the limit was changed. The node must be stopped. Unlike a file of the command backup, this has no checksum."`
}

// Run writes the inspection to stdout. The command-line parser, kong, calls it.
func (i Inspection) Run() error {
	memory.Limit()
	return i.Write(os.Stdout)
}

// Write writes the inspection to out.
func (i Inspection) Write(out io.Writer) error {
	dir, err := wal.Dir(i.Dir)
	switch {
	case err != nil:
		return err
	case i.State:
		return writeState(dir, out)
	}
	return describeDir(dir, printable.NewWriter(out), i.Entries)
}

// describeDir describes the log and any conflict, and then checks the other files.
func describeDir(dir wal.FS, out io.Writer, withEntries bool) error {
	owner, err := wal.Whose(dir)
	if err != nil {
		return cmp.Or(wal.Inspect(dir, out, withEntries), err)
	}
	refusal := checkServedFiles(dir.Path(""))
	if owner.Node == "" && refusal != nil { // the directory is not empty, but has lost its log
		return refusal
	}
	err = wal.Inspect(dir, out, withEntries)
	if conflict, _ := mesh.ReadConflict(dir.Path("")); conflict != nil { // refusal has any damage
		fmt.Fprintf(out, "conflict    recorded in %s: %s\n", mesh.ConflictFile, conflict.Reason)
	}
	if damage, ok := errors.AsType[*datadir.DamageError](refusal); ok {
		fmt.Fprintf(out, "other files DAMAGED: %v\n", damage)
	}
	return errors.Join(err, refusal)
}

// writeState writes a node's keys and values as requests that recreate them in another cluster.
// It applies the whole log, because the recorded commit index may be out of date. The output may
// therefore include writes that were never acknowledged.
func writeState(dir wal.FS, out io.Writer) error {
	return readStopped(dir, false, func(n stoppedNode) error {
		if !n.isLinKV {
			return fmt.Errorf("%s belongs to the service %s: --state can only write the keys of "+
				"lin-kv; use the command backup", dir.Path(""), n.service)
		}
		return builtin.WriteDump(n.Saved, out)
	})
}
