package systemtest

import (
	"bytes"
	"context"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"

	"maelraft/maelstrom"
	"maelraft/maelstrom/internal/node/builtin"
	"maelraft/maelstrom/internal/operator"
	"maelraft/raft"
	"maelraft/raft/wal"
)

// This file makes, reads and damages the data directories of a site.

// fill runs a Maelstrom node n1 in a directory of the site, and has it execute writes.
func (s *site) fill(dir string, writes ...string) {
	synctest.Test(s.t, func(t *testing.T) {
		c := startClusterWith(t, Options{DataDir: s.path(dir)}, 0, "n1")
		for _, members := range writes {
			c.want("write_ok", "n1", "write", members)
		}
	})
}

// initIn returns the error of a Maelstrom node n1 that only gets its init.
func initIn(dir string) error {
	in := strings.NewReader(initLine)
	return maelstrom.ServeUntil(context.Background(), in, io.Discard, io.Discard, Options{Seed: 1, DataDir: dir})
}

// inspect returns the output of the command inspect for a directory of the site.
func (s *site) inspect(dir string) (string, error) {
	var out strings.Builder
	err := operator.Inspection{Dir: s.path(dir)}.Write(&out)
	return out.String(), err
}

// logOf returns the options with which the log of a stopped node opens.
func (s *site) logOf(id string) wal.Options {
	dir, err := wal.Dir(s.path(id))
	s.must(err)
	identity, err := wal.Whose(dir)
	s.must(err)
	return wal.Options{FS: dir, Identity: identity}
}

// state returns the keys and values of a stopped node, as inspect --state prints them.
func (s *site) state(id string) (string, error) {
	var out strings.Builder
	err := wal.ReadStored(s.logOf(id), func(saved raft.Saved) error {
		return builtin.WriteDump(saved, &out)
	})
	return out.String(), err
}

// makeLog makes an empty log of a node in a directory of the site.
func (s *site) makeLog(path, node, cluster string) {
	dir, err := wal.Dir(s.path(path))
	s.must(err)
	disk, err := wal.Open(wal.Options{
		FS: dir, Identity: wal.Identity{Node: node, Cluster: cluster, Voters: []raft.NodeID{"n1"}},
	})
	s.must(err)
	s.must(disk.Close())
}

// changeLog replaces the contents of the log in a directory, and returns the file's path.
func (s *site) changeLog(dir string, change func([]byte) []byte) string {
	s.t.Helper()
	files, err := filepath.Glob(filepath.Join(s.path(dir), "log-*"))
	if err != nil || len(files) != 1 {
		s.t.Fatal(files, err)
	}
	content, err := os.ReadFile(files[0])
	s.must(err)
	s.must(os.WriteFile(files[0], change(content), 0o600))
	return files[0]
}

func withoutLastRecord(content []byte) []byte {
	return content[:bytes.LastIndex(content, []byte("MRL"))]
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

// isOfLog reports whether a file of filesOf belongs to the log.
func isOfLog(name string, _ []byte) bool { return filepath.Ext(name) != ".json" }

// remove deletes files of a node.
func (s *site) remove(id string, names ...string) {
	files := s.filesOf(s.path(id))
	for _, name := range names {
		files[name] = nil
	}
	s.setFiles(s.path(id), files)
}

// wantNamed checks that the commands which read a directory fail with the name of a file.
func (s *site) wantNamed(dir, file string) {
	s.t.Helper()
	s.wantInspectError(dir, file)
	s.mustFail(operator.Inspection{Dir: s.path(dir), State: true}.Run(), file)
	s.mustFail(s.command("backup", "--offline", s.path(dir), s.path("saved")), file)
}

func (s *site) wantInspectError(dir, want string) {
	s.t.Helper()
	_, err := s.inspect(dir)
	s.mustFail(err, want)
}
