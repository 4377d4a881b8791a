package wal

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"strings"
	"unicode"
	"unicode/utf8"

	"maelraft/raft"
)

// inspectTries limits the attempts to open the newest generation, which a running node may replace
// at any time.
const inspectTries = 10

// Inspect writes a description of a directory for an operator. It lists the configuration entries,
// or all entries if withEntries is set. It changes nothing and needs only read permission. If a
// node is running, the output says so, and the last batch may be incomplete. The error is a
// *DamageError if a file is corrupt, and ErrDeleted if the log is missing.
func Inspect(dir FS, out io.Writer, withEntries bool) error {
	fmt.Fprintf(out, "directory   %s\n", dir.Path(""))
	inUse, err := dir.Locked()
	switch {
	case err != nil:
		fmt.Fprintf(out, "in use      unknown: %v\n", err)
	case inUse:
		fmt.Fprintln(out, "in use      by a running node: its latest writes may be missing or incomplete below")
	}
	files, f, err := viewNewest(dir)
	if err != nil {
		return err
	}
	if f == nil && files.used {
		return deletedError(dir)
	}
	if f == nil {
		fmt.Fprintln(out, "empty: no log was found")
		return nil
	}
	name := nameOf(files.newest())
	c, err := replay(f, dir.Path(name), files.newest(), slog.New(slog.DiscardHandler))
	if errors.Is(err, errVersion) {
		return errors.Join(err, f.Close())
	}
	if inUse && c.hasGrown(f) {
		err = nil
	}
	c.describe(out, name, err)
	for _, e := range c.saved.Entries {
		if withEntries || e.Config != nil {
			fmt.Fprintf(out, "entry       %s\n", describeEntry(e))
		}
	}
	files.describeOutdated(out, inUse, err)
	c.describeChecksums(out, err, inUse)
	if err != nil && !inUse {
		describeSalvage(out, dir, files)
	}
	return errors.Join(err, f.Close())
}

// hasGrown reports whether a record has appeared where the replay found none. A running node has
// then written it, and the later records that declare it durable are no sign of damage.
func (c *contents) hasGrown(f View) bool {
	if c.torn == "" {
		return false
	}
	_, _, err := readRecord(f, c.size, c.layout, c.end, nil)
	return err == nil
}

// Whose returns the identity stored in a directory, or the zero Identity if it has no log. It reads
// only the first record, and returns a *DamageError if that is corrupt.
func Whose(dir FS) (Identity, error) {
	files, f, err := viewNewest(dir)
	if err != nil || f == nil {
		return Identity{}, err
	}
	defer f.Close()
	c := &contents{}
	if err := c.readStart(f, dir.Path(nameOf(files.newest())), files.newest()); err != nil {
		return Identity{}, err
	}
	return c.identity, nil
}

// Read returns what Open and Load would return, but changes nothing and needs only the permission
// to read. It returns ErrLocked if a node uses the directory. It leaves out a torn last batch, with
// a warning.
func Read(o Options) (saved raft.Saved, err error) {
	err = ReadStored(o, func(stored raft.Saved) (err error) {
		saved = stored
		saved.Snapshot, err = inMemory(saved.Snapshot)
		return err
	})
	return saved, err
}

// ReadStored is Read for a state that is too large to copy into memory. It passes the contents to a
// function, which can read the state from Snapshot.Reader until it returns.
func ReadStored(o Options, use func(raft.Saved) error) error {
	o = o.withDefaults()
	if err := checkUnused(o.FS); err != nil {
		return err
	}
	files, f, err := viewNewest(o.FS)
	switch {
	case err != nil:
		return err
	case f == nil && files.used:
		return deletedError(o.FS)
	case f == nil:
		return use(raft.Saved{})
	}
	defer f.Close()
	c, err := o.read(f, files.newest())
	if err != nil {
		return err
	}
	if c.torn != "" {
		o.Log.Warn("LEFT OUT A TORN END: the last batch of the log is incomplete",
			"file", o.FS.Path(nameOf(files.newest())), "from byte", c.end, "because", c.torn,
			"last entry kept", c.last())
	}
	return use(c.result())
}

// checkUnused returns ErrLocked if a node uses a directory.
func checkUnused(dir FS) error {
	inUse, err := dir.Locked()
	if inUse {
		err = ErrLocked
	}
	if err != nil {
		return withPath(dir.Path(""), err)
	}
	return nil
}

// viewNewest opens the newest generation. It returns a nil View if there is none.
func viewNewest(dir FS) (files, View, error) {
	for try := 1; ; try++ {
		files, err := list(dir)
		if err != nil || len(files.generations) == 0 {
			return files, nil, err
		}
		f, err := dir.View(nameOf(files.newest()))
		if err == nil {
			return files, f, nil
		}
		if try == inspectTries || !errors.Is(err, fs.ErrNotExist) {
			return files, nil, withPath(dir.Path(nameOf(files.newest())), err)
		}
	}
}

// describeOutdated lists the files beside the newest generation, which has had this error.
func (f files) describeOutdated(out io.Writer, inUse bool, err error) {
	for _, old := range f.outdated() {
		switch {
		case inUse && strings.HasSuffix(old, suffix):
			fmt.Fprintf(out, "in progress %s, the next generation\n", old)
		case err != nil:
			fmt.Fprintf(out, "left over   %s; keep it while the newest file cannot be read\n", old)
		default:
			fmt.Fprintf(out, "left over   %s, which the node removes once it has started\n", old)
		}
	}
}

// describeChecksums writes the result of verifying the records.
func (c *contents) describeChecksums(out io.Writer, err error, inUse bool) {
	damage := (*DamageError)(nil)
	switch {
	case errors.As(err, &damage):
		fmt.Fprintf(out, "checksums   DAMAGED at byte %d of %s: %s\n",
			damage.Offset, damage.File, damage.Why)
	case err != nil:
	case c.torn == "" && c.hasBadSeal:
		fmt.Fprintf(out, "checksums   good, except for one of the two seals; no data is affected\n")
	case c.torn == "":
		fmt.Fprintf(out, "checksums   good in the whole log\n")
	case inUse:
		fmt.Fprintf(out, "checksums   good up to byte %d; the rest is being written, or torn (%s)\n", c.end, c.torn)
	default:
		fmt.Fprintf(out, "checksums   good up to byte %d; the rest is incomplete (%s); "+
			"a node that starts cuts it off\n", c.end, c.torn)
	}
}

// describe writes a summary of the contents, as far as they could be read.
func (c *contents) describe(out io.Writer, name string, damage error) {
	if c.identity.Node == "" { // the first record is damaged
		fmt.Fprint(out, "node        unknown")
	} else {
		fmt.Fprintf(out, "node        %s of cluster %s", c.identity.Node, c.identity.Cluster)
	}
	if len(c.identity.Voters) > 0 {
		fmt.Fprintf(out, ", which began with %s", &raft.Configuration{Voters: c.identity.Voters})
	}
	fmt.Fprintf(out, "\nfile        %s, %d bytes in %d records, format %d\n",
		name, c.end, c.records, c.version)
	if c.version != formatVersion && damage == nil {
		fmt.Fprintf(out, "            a node that starts migrates it to format %d\n", formatVersion)
	}
	if c.version > format8 && c.complete {
		fmt.Fprintf(out, "            sealed up to byte %d\n", max(c.sealed, c.head))
	}
	vote := string(c.saved.VotedFor)
	if vote == "" {
		vote = "nobody"
	}
	fmt.Fprintf(out, "term        %d, vote for %s, run %d\n", c.saved.Term, vote, c.saved.Lives)
	if c.torn != "" && c.rescued != c.state() {
		fmt.Fprintf(out,
			"            recovered from later records: term %d, vote for %q, run %d\n",
			c.rescued.Term, c.rescued.VotedFor, c.rescued.run)
	}
	if c.version > format8 {
		fmt.Fprintf(out, "commit      %d or later\n", c.saved.Commit)
	}
	if s := c.saved.Snapshot; s.Index > 0 {
		fmt.Fprintf(out, "snapshot    up to entry %d of term %d, %d bytes\n",
			s.Index, s.Term, s.Size())
		fmt.Fprintf(out, "            members since entry %d: %s\n", s.Config.Index, &s.Config)
	} else {
		fmt.Fprintln(out, "snapshot    none")
	}
	if n := len(c.saved.Entries); n > 0 {
		first, last := c.saved.Entries[0], c.saved.Entries[n-1]
		fmt.Fprintf(out, "entries     %d to %d, of terms %d to %d\n", first.Index, last.Index, first.Term, last.Term)
	} else {
		fmt.Fprintln(out, "entries     none")
	}
}

// describeEntry returns an entry on one line. Commands that are not text are shown as a quoted
// string.
func describeEntry(e raft.Entry) string {
	command := string(e.Command)
	if !utf8.ValidString(command) || strings.ContainsFunc(command, func(r rune) bool { return !unicode.IsPrint(r) }) {
		quoted, _ := json.Marshal(command)
		command = string(quoted)
	}
	switch {
	case e.Config != nil && command != "":
		return fmt.Sprintf("%d term %d members: %s (a change was refused: %s)", e.Index, e.Term, e.Config, command)
	case e.Config != nil:
		return fmt.Sprintf("%d term %d members: %s", e.Index, e.Term, e.Config)
	case e.Request.Node == "":
		return fmt.Sprintf("%d term %d no-op", e.Index, e.Term)
	}
	return fmt.Sprintf("%d term %d by %s %d: %s", e.Index, e.Term, e.Request.Node, e.Request.Seq, command)
}
