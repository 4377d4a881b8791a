package backup

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"strings"

	"maelraft/raft"
	"maelraft/raft/wal"
)

// A restore writes its files into the data directory itself, which may be a mount point, under
// names that a node ignores. It then renames the identity, and last the log. So the directory has a
// staged file for as long as the restore is unfinished, and a log only afterward.

// stagePrefix begins the names of the files of an unfinished restore.
const stagePrefix = "restore-"

// logPrefix begins the names of the log files of package wal.
const logPrefix = "log-"

// restoredTerm is the term of a restored snapshot. The first leader has a later one.
const restoredTerm = 1

// Target is the data directory to make from a backup.
type Target struct {
	Dir wal.FS
	// Identity names the node, its cluster, and the voters with which that begins.
	Identity wal.Identity
	// CheckState returns an error unless the service accepts a state. It gets only verified bytes.
	CheckState func(io.Reader) error
	// IdentityFile is the name of the file by which peers recognize the node, and NewIdentity
	// returns its contents. The origin is the same for all nodes that are restored from one backup
	// with the same voters.
	IdentityFile string
	NewIdentity  func(origin string) []byte
}

// Restore makes the data directory of a node of a new cluster, whose state is that of a backup. The
// directory must be empty, or hold an unfinished restore. After an error it is empty again, or
// still holds an unfinished restore if the disk keeps failing.
func Restore(r *Reader, t Target) (Summary, error) {
	lock, err := t.Dir.Lock()
	if errors.Is(err, wal.ErrLocked) {
		return Summary{}, fmt.Errorf("%s is in use by a node or another restore", t.Dir.Path(""))
	}
	if err != nil {
		return Summary{}, err
	}
	defer lock.Close()
	if err := t.checkEmpty(); err != nil {
		return Summary{}, err
	}
	if err := t.discard(); err != nil {
		return Summary{}, err
	}
	summary, err := t.stageLog(r)
	if err == nil {
		err = t.stageIdentity(summary)
	}
	var log string
	if err == nil {
		log, err = t.install()
	}
	if err != nil {
		return Summary{}, errors.Join(err, t.discard())
	}
	if err := t.Dir.SyncDir(); err != nil {
		return Summary{}, errors.Join(err, t.uninstall(log))
	}
	return summary, nil
}

// CheckFinished returns an error if a restore into a directory is running or was interrupted. A
// node must not start there: it would serve an empty state.
func CheckFinished(dir wal.FS) error {
	if names, _ := (stage{dir}).List(); len(names) > 0 {
		return fmt.Errorf("%s holds an unfinished restore: run restore again", dir.Path(""))
	}
	return nil
}

// checkEmpty returns an error if the directory has a file that is neither part of an unfinished
// restore, nor one that a file system or an operator's tool leaves in an empty volume.
func (t Target) checkEmpty() error {
	names, err := t.Dir.List()
	if err != nil {
		return err
	}
	unfinished := slices.ContainsFunc(names, isStaged)
	for _, name := range names {
		isOurIdentity := unfinished && name == t.IdentityFile
		isOurs := isStaged(name) || isOurIdentity
		if !isOurs && name != "lost+found" && !strings.HasPrefix(name, ".") {
			contents := "is not empty: it has " + name
			if owner, _ := wal.Whose(t.Dir); owner.Node != "" {
				contents = "holds the data of " + owner.Node
			}
			return fmt.Errorf("%s %s. restore never overwrites data: "+
				"move the directory away, or choose another --data-dir", t.Dir.Path(""), contents)
		}
	}
	return nil
}

func isStaged(name string) bool {
	return strings.HasPrefix(name, stagePrefix+logPrefix) ||
		slices.Contains([]string{stagePrefix + "README", stagePrefix + stagedIdentity}, name)
}

// stagedIdentity is the name of the identity file in the stage.
const stagedIdentity = "identity"

// discard removes an unfinished restore. The identity goes first, because without a staged file it
// would pass for that of a node.
func (t Target) discard() error {
	names, err := t.Dir.List()
	if err != nil {
		return err
	}
	if slices.Contains(names, t.IdentityFile) {
		if err := t.Dir.Remove(t.IdentityFile); err != nil {
			return err
		}
		if err := t.Dir.SyncDir(); err != nil {
			return err
		}
	}
	for _, name := range names {
		if isStaged(name) {
			err = errors.Join(err, t.Dir.Remove(name))
		}
	}
	return err
}

// stageLog writes a log whose snapshot is the backup's state, and verifies both.
func (t Target) stageLog(r *Reader) (summary Summary, err error) {
	disk, err := wal.Open(wal.Options{
		FS: stage{t.Dir}, Identity: t.Identity, Log: slog.New(slog.DiscardHandler),
	})
	if err != nil {
		return summary, err
	}
	defer func() { err = errors.Join(err, disk.Close()) }()
	snapshot := raft.Snapshot{
		Index: raft.Index(r.Index), Term: restoredTerm,
		Config: raft.Configuration{Voters: t.Identity.Voters},
	}
	spool, err := disk.Spool(snapshot)
	if err != nil {
		return summary, err
	}
	if summary, err = r.CopyState(spool); err != nil {
		return summary, err
	}
	if err := spool.Finish(); err != nil {
		return summary, err
	}
	snapshot.Stored = spool
	if err := t.CheckState(snapshot.Reader()); err != nil {
		return summary, fmt.Errorf("the service %s cannot read the state in the backup: %w",
			r.Service, err)
	}
	update := raft.Update{Snapshot: &snapshot, HardState: &raft.HardState{Term: restoredTerm}}
	if err := disk.Write(update); err != nil {
		return summary, err
	}
	return summary, disk.Sync()
}

func (t Target) stageIdentity(s Summary) error {
	origin := sha256.Sum256(fmt.Appendf(s.Checksum[:], "%q", t.Identity.Voters))
	text := t.NewIdentity(fmt.Sprintf("%x", origin[:8]))
	f, err := stage{t.Dir}.Create(stagedIdentity)
	if err != nil {
		return err
	}
	if _, err = f.Write(text); err == nil {
		err = errors.Join(f.Truncate(int64(len(text))), f.Sync()) // without the preallocated zeros
	}
	return errors.Join(err, f.Close())
}

// install puts the staged files in place, and returns the name of the log. Of the files of package
// wal only the newest log is needed.
func (t Target) install() (log string, err error) {
	staged := stage{t.Dir}
	if err := t.Dir.Rename(stagePrefix+stagedIdentity, t.IdentityFile); err != nil {
		return "", err
	}
	names, err := staged.List()
	if err != nil {
		return "", err
	}
	newest := slices.Max(append(names, "")) // the numbers of logs have a fixed width
	for _, name := range names {
		if name != newest {
			err = errors.Join(err, staged.Remove(name))
		}
	}
	if err := errors.Join(err, t.Dir.SyncDir()); err != nil {
		return "", err
	}
	return newest, t.Dir.Rename(stagePrefix+newest, newest)
}

// uninstall undoes install, so that the restore can be repeated. The log loses its name durably
// before the identity goes, or a power cut could leave it without one.
func (t Target) uninstall(log string) error {
	if err := t.Dir.Rename(log, stagePrefix+log); err != nil {
		return fmt.Errorf("empty %s before you repeat the restore: %w", t.Dir.Path(""), err)
	}
	if err := t.Dir.SyncDir(); err != nil {
		return err
	}
	return t.discard()
}

// stage is a wal.FS of the staged files in a directory, which the caller has locked.
type stage struct{ wal.FS }

func (s stage) Lock() (io.Closer, error)             { return io.NopCloser(nil), nil }
func (s stage) View(name string) (wal.View, error)   { return s.FS.View(stagePrefix + name) }
func (s stage) Open(name string) (wal.File, error)   { return s.FS.Open(stagePrefix + name) }
func (s stage) Create(name string) (wal.File, error) { return s.FS.Create(stagePrefix + name) }
func (s stage) Remove(name string) error             { return s.FS.Remove(stagePrefix + name) }

func (s stage) Rename(from, to string) error {
	return s.FS.Rename(stagePrefix+from, stagePrefix+to)
}

func (s stage) List() (staged []string, err error) {
	names, err := s.FS.List()
	for _, name := range names {
		if isStaged(name) {
			staged = append(staged, strings.TrimPrefix(name, stagePrefix))
		}
	}
	return staged, err
}
