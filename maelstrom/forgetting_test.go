package maelstrom

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"maelraft/maelstrom/internal/base/datadir"
	"maelraft/maelstrom/internal/server/mesh"
	"maelraft/maelstrom/transport"
	"maelraft/raft"
	"maelraft/raft/wal"
	"maelraft/scripts/short"
)

// damageBlock is the unit of damage, in bytes. It is small, so that a short log has many.
const damageBlock = 128

// damage is the contents of a damaged file, which are nil if it is deleted.
type damage struct {
	what     string
	contents []byte
}

// damagesOf returns the ways to damage a file. It leaves out the preallocated zeros after the last
// block with data, which comes first.
func damagesOf(file []byte) []damage {
	all := []damage{{"deleted", nil}}
	last := len(bytes.TrimRight(file, "\x00")) - 1
	for start := last / damageBlock * damageBlock; start >= 0; start -= damageBlock {
		end := min(start+damageBlock, len(file))
		flipped, zeroed := bytes.Clone(file), bytes.Clone(file)
		at := (start + min(end, last)) / 2
		flipped[at] ^= 1
		clear(zeroed[start:end])
		all = append(all, damage{fmt.Sprint("flipped at ", at), flipped},
			damage{fmt.Sprint("zeroed from ", start), zeroed},
			damage{fmt.Sprint("cut at ", start), file[:start]})
	}
	return all
}

// cancelOnWrite ends a server as soon as it prints its address.
type cancelOnWrite context.CancelFunc

func (cancel cancelOnWrite) Write(p []byte) (int, error) {
	cancel()
	return len(p), nil
}

// tryStart serves a node until it takes requests, or has refused to start.
func (s *site) tryStart(o transport.Options) error {
	a, err := s.program.parseApp(nil)
	s.must(err)
	a.LogLevel, a.ElectionTimeout = slog.LevelError, 10
	ctx, cancel := context.WithCancel(s.t.Context())
	defer cancel()
	return a.runServer(ctx, o, cancelOnWrite(cancel))
}

// filesOf returns the contents of the files in a directory, by name.
func (s *site) filesOf(dir string) map[string][]byte {
	entries, err := os.ReadDir(dir)
	s.must(err)
	files := map[string][]byte{}
	for _, e := range entries {
		files[e.Name()], err = os.ReadFile(filepath.Join(dir, e.Name()))
		s.must(err)
	}
	return files
}

// setFiles replaces a directory. It leaves out the files whose contents are nil.
func (s *site) setFiles(dir string, files map[string][]byte) {
	s.must(os.RemoveAll(dir))
	s.must(os.Mkdir(dir, 0o700))
	for name, contents := range files {
		if contents != nil {
			s.must(os.WriteFile(filepath.Join(dir, name), contents, 0o600))
		}
	}
}

// The directories of an initial voter and of a node that has joined are damaged after a clean stop.
// Each start is refused with the name of the file, or has all of the data.
func TestDamagedDirectory(t *testing.T) {
	t.Parallel()
	s := newSite(t, nil, "n1", "n2")
	s.peers = s.peers[:1]
	joining := s.options("n2")
	joining.Peers, joining.Listen = nil, s.addresses["n2"]
	joining.Join = []string{s.addresses["n1"]}
	s.start("n1")
	s.serve(joining)
	s.await("n2", func(status transport.Status) bool {
		var own struct{ Configuration struct{ Voters []string } }
		return json.Unmarshal(status.Own, &own) == nil && len(own.Configuration.Voters) == 2
	})
	for key := range 10 {
		s.want("n2", fmt.Sprintf(`{"type":"write","key":%d,"value":1}`, key), "write_ok")
	}
	s.stop("n2", "n1")
	for _, o := range []transport.Options{s.options("n1"), joining} {
		want, err := writtenState(t, o.NodeDir())
		if strings.Count(want, "\n") != 10 {
			t.Fatalf("%s has %s%v", o.ID, want, err)
		}
		sound := s.filesOf(o.NodeDir())
		for name, contents := range sound {
			damages := damagesOf(contents)
			for _, d := range damages[:max(4, short.Runs(len(damages)))] {
				files := maps.Clone(sound)
				files[name] = d.contents
				s.setFiles(o.NodeDir(), files)
				if problem := s.judgeStart(o, name, d, want); problem != "" {
					t.Errorf("%s of %s is %s: %s", name, o.ID, d.what, problem)
				}
			}
		}
	}
}

// judgeStart starts a node with a damaged file, and returns what is wrong with the result, or "".
func (s *site) judgeStart(o transport.Options, name string, d damage, state string) string {
	isLog := strings.HasPrefix(name, "log-")
	if isLog && d.contents == nil {
		name = "log-*" // no other file has its number
	}
	err := s.tryStart(o)
	switch {
	case err != nil && strings.Contains(err.Error(), name):
		return ""
	case err != nil:
		return "the refusal does not name it: " + err.Error()
	case filepath.Ext(name) == ".json":
		return "the node has started"
	}
	if got, err := writtenState(s.t, o.NodeDir()); got != state {
		return fmt.Sprintf("the node has started with %s%v", got, err)
	}
	return ""
}

// The test follows "Lost writes" in docs/membership.md.
func TestRescueOfLostWrites(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	const precious, readPrecious = `{"type":"write","key":1,"value":7}`, `{"type":"read","key":1}`
	s := newSite(t, nil, "n1", "n2", "n3")
	s.snapshotEntries = 1000
	s.start("n1", "n2", "n3")
	for _, id := range []string{"n1", "n2", "n3"} {
		s.want(id, `{"type":"write","key":0,"value":0}`, "write_ok")
	}
	s.stop("n3")
	s.want("n1", precious, "write_ok")
	s.stop("n1", "n2")
	s.forgetEntries("n2")
	s.start("n2", "n3")
	s.want("n3", readPrecious, `"code":20`)

	a, err := s.program.parseApp(nil)
	s.must(err)
	a.LogLevel = slog.LevelError
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
	defer cancel()
	s.mustFail(a.runServer(ctx, s.options("n1"), io.Discard), "n1 may have their last copy")
	s.mustFail(s.tryStart(s.options("n1")), "records a conflict")
	s.stop("n2", "n3")
	s.must(s.command("backup", "--offline", "--allow-removed", s.path("n1"), s.path("rescued")))
	next := newSite(t, nil, "n1")
	next.must(next.restore(s.path("rescued"), "n1"))
	next.start("n1")
	next.want("n1", readPrecious, `"value":7`)
}

// isOfLog reports whether a file of filesOf belongs to the log.
func isOfLog(name string, _ []byte) bool { return filepath.Ext(name) != ".json" }

// forgetEntries empties the log of a stopped node in a way that no check can notice.
func (s *site) forgetEntries(id string) {
	dir, err := wal.Dir(s.path(id))
	s.must(err)
	options := wal.Options{FS: dir, Identity: ownerOf(s.path(id))}
	saved, err := wal.Read(options)
	s.must(err)
	files := s.filesOf(s.path(id))
	maps.DeleteFunc(files, isOfLog)
	s.setFiles(s.path(id), files)
	log, err := wal.Open(options)
	s.must(err)
	update := raft.Update{HardState: &saved.HardState, Lives: saved.Lives}
	s.must(errors.Join(log.Write(update), log.Sync(), log.Close()))
}

// A node without serve heeds the files that serve has left in its directory.
func TestServedDirectoryUnderMaelstrom(t *testing.T) {
	t.Parallel()
	for want, prepare := range map[string]func(dir string) error{
		"has had a log": func(dir string) error {
			identity, err := mesh.LoadIdentity(dir)
			if err != nil {
				return err
			}
			return identity.MarkStarted()
		},
		"records a conflict: why": func(dir string) error {
			return datadir.Write(dir, mesh.ConflictFile, mesh.Conflict{Reason: "why"})
		},
	} {
		s := newSite(t, nil)
		s.must(prepare(s.dir))
		a, err := builtinApp(Options{DataDir: s.dir})
		s.must(err)
		_, err = a.openStorage(raft.Settings{ID: "n1"}, slog.New(slog.DiscardHandler))
		s.mustFail(err, want)
	}
}
