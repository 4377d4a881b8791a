package systemtest

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"strings"
	"testing"

	"maelraft/internal/testkit/short"
	"maelraft/maelstrom/internal/server"
	"maelraft/raft"
	"maelraft/raft/wal"
)

// damageBlock is the unit of damage, in bytes. It is small, so that a short log has many.
const damageBlock = 128

// damage is the contents of a damaged file, which are nil if it is deleted.
type damage struct {
	what     string
	contents []byte
}

// damagesOf returns the ways to damage a file. It leaves out the preallocated zeros after the last
// block with data, which comes first. A short run damages only the last blocks.
func damagesOf(file []byte) []damage {
	all := []damage{{"deleted", nil}}
	last := len(bytes.TrimRight(file, "\x00")) - 1
	first := (last - last/short.Step()) / damageBlock * damageBlock
	for start := last / damageBlock * damageBlock; start >= first; start -= damageBlock {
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

// The directories of an initial voter and of a node that has joined are damaged after a clean stop.
// Each start is refused with the name of the file, or has all of the data.
func TestDamagedDirectory(t *testing.T) {
	t.Parallel()
	s := newSite(t, "n1", "n2")
	s.peers = s.peers[:1]
	s.start("n1")
	joining := s.join("n2")
	for key := range 10 {
		s.want("n2", fmt.Sprintf(`{"type":"write","key":%d,"value":1}`, key), "write_ok")
	}
	s.stop("n2", "n1")
	for _, o := range []server.Options{s.options("n1"), joining} {
		want, err := s.state(o.ID)
		if strings.Count(want, "\n") != 10 {
			t.Fatalf("%s has %s%v", o.ID, want, err)
		}
		sound := s.filesOf(o.NodeDir())
		for name, contents := range sound {
			for _, d := range damagesOf(contents) {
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
func (s *site) judgeStart(o server.Options, name string, d damage, state string) string {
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
	if got, err := s.state(o.ID); got != state {
		return fmt.Sprintf("the node has started with %s%v", got, err)
	}
	return ""
}

// The test follows "The cluster has lost acknowledged writes" in docs/cluster/troubleshooting.md.
func TestRescueOfLostWrites(t *testing.T) {
	short.Skip(t, "runs several clusters in real time")
	t.Parallel()
	const precious, readPrecious = `{"type":"write","key":1,"value":7}`, `{"type":"read","key":1}`
	s := newSite(t, "n1", "n2", "n3")
	s.node.SnapshotEntries = 1000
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

	s.mustFail(s.serveUntilFailure("n1"), "n1 may have their last copy")
	s.mustFail(s.tryStart(s.options("n1")), "records a conflict")
	s.stop("n2", "n3")
	s.must(s.command("backup", "--offline", "--allow-removed", s.path("n1"), s.path("rescued")))
	next := newSite(t, "n1")
	next.must(next.restore(s.path("rescued"), "n1"))
	next.start("n1")
	next.want("n1", readPrecious, `"value":7`)
}

// forgetEntries empties the log of a stopped node in a way that no check can notice.
func (s *site) forgetEntries(id string) {
	options := s.logOf(id)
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
