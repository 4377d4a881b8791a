package systemtest

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"maelraft/internal/testkit/short"
	"maelraft/maelstrom"
	"maelraft/maelstrom/internal/node/backup"
	"maelraft/maelstrom/internal/operator/certs"
)

// runQueueProgram runs a command of queueProgram, and returns its stdout. The error has its stderr.
func runQueueProgram(args ...string) ([]byte, error) {
	out, err := queueProgram(args...).Output()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		err = fmt.Errorf("%w: %s", err, exit.Stderr)
	}
	return out, err
}

// Name a test of restore or rescue with that word: make race selects them by it, without -short.

// The test follows "Recover from the loss of a majority" in docs/cluster/backup.md, with a user's
// service.
func TestRestoreAfterTheLossOfAMajority(t *testing.T) {
	short.Skip(t, "runs several clusters in real time")
	t.Parallel()
	const push, list = `{"type":"push","item":1}`, `{"type":"list"}`
	items := func(n int) string { return `"value":[1` + strings.Repeat(",1", n-1) + `]` }
	queue := func(args ...string) error {
		_, err := runQueueProgram(args...)
		return err
	}
	old := newSite(t, three...)
	old.run = serverOf(queueService())
	old.start(three...)
	for range 5 {
		old.want("n1", push, "push_ok")
	}
	online, offline := old.path("online"), old.path("offline")
	old.want("n2", list, items(5))
	old.must(queue("backup", old.addresses["n2"], online))
	old.want("n3", push, "push_ok")
	old.mustFail(queue("backup", "--offline", old.path("n3"), offline), "is in use")
	old.stop("n3", "n2", "n1")
	old.must(errors.Join(os.RemoveAll(old.path("n1")), os.RemoveAll(old.path("n2"))))
	old.must(queue("backup", "--offline", old.path("n3"), offline))

	for file, length := range map[string]int{online: 5, offline: 6} {
		next := newSite(t, three...)
		next.run = old.run
		restore := func(id string) error { return queue(next.restoreArgs(file, id)...) }
		for _, id := range three {
			next.must(restore(id))
		}
		next.start(three...)
		next.want("n2", list, items(length))
		next.want("n3", push, "push_ok")
		next.want("n1", list, items(length+1))
		next.mustFail(restore("n1"), "is in use")
		next.stop(three...)
		next.mustFail(restore("n1"), "holds the data of n1. restore never overwrites data")
	}
	other := newSite(t, "n1")
	other.mustFail(other.restore(online, "n1"), `belongs to the service "queue"`)
	other.mustFail(other.command("backup", "--offline", old.path("n3"), offline), `service "queue"`)
}

// The other nodes may join a cluster that was restored with one node. No log entry has the state.
func TestJoinAfterRestore(t *testing.T) {
	short.Skip(t, "runs several clusters in real time")
	t.Parallel()
	s := newSite(t, "n1", "n2")
	s.peers = s.peers[:1]
	s.mustFail(s.restore("../../testdata/format1.backup", "n2"), "--peers must name all nodes")
	s.must(s.restore("../../testdata/format1.backup", "n1"))
	s.start("n1")
	s.join("n2")
	s.must(s.command("backup", s.addresses["n2"], s.path("saved")))
	s.stop("n2")
	if got, err := s.state("n2"); !strings.Contains(got, `"key":"x"`) {
		t.Errorf("n2 has %s%v", got, err)
	}
}

func TestRestoredClusterIsANewCluster(t *testing.T) {
	short.Skip(t, "runs several clusters in real time")
	t.Parallel()
	s := newSite(t, "n1", "n2")
	s.start("n1", "n2")
	for _, file := range []string{"first", "second"} {
		s.want("n2", `{"type":"write","key":1,"value":"`+file+`"}`, "write_ok")
		s.must(s.command("backup", s.addresses["n2"], s.path(file)))
	}
	overwrite := func(id, file string) {
		s.stop(id)
		s.must(os.RemoveAll(s.path(id)))
		s.must(s.restore(s.path(file), id))
	}
	replace := func(id, file string) {
		overwrite(id, file)
		s.start(id)
	}
	expectConflict := func(id string) {
		s.mustFail(s.serveUntilFailure(id), id+" has started a second cluster")
	}
	overwrite("n1", "first") // beside a node of the old cluster
	expectConflict("n1")
	s.stop("n2") // as the message advises
	s.must(os.Remove(filepath.Join(s.path("n1"), "conflict.json")))
	s.start("n1")

	replace("n2", "second")
	s.awaitRefusal("n1", "n2", "restored from different backups")
	s.awaitRefusal("n2", "n1", "restored from different backups")

	replace("n2", "first")
	s.want("n2", `{"type":"read","key":1}`, `"first"`)

	overwrite("n2", "first") // again, so it has forgotten its votes
	expectConflict("n2")
}

func TestBackupUnderTLS(t *testing.T) {
	t.Parallel()
	s := newSite(t, "n1", "down")
	s.peers, s.tls = s.peers[:1], s.path("certs")
	s.must(certs.Certificates{Dir: s.tls, Nodes: []string{"n1=127.0.0.1"}}.Make(io.Discard))
	s.start("n1")
	s.want("n1", `{"type":"write","key":1,"value":2}`, "write_ok")
	s.mustFail(s.command("backup", s.addresses["n1"], s.path("saved")), "requires a certificate")
	if left, _ := filepath.Glob(s.path("saved*")); len(left) > 0 {
		t.Errorf("the failed backup has left %v", left)
	}

	addresses := s.addresses["down"] + "," + s.addresses["n1"]
	stdout, err := runQueueProgram("backup", "--tls", s.tls, addresses, "-")
	s.must(err)
	_, err = backup.Verify(bytes.NewReader(stdout))
	s.must(err)
}

func TestNoNodeStartsOnAnUnfinishedRestore(t *testing.T) {
	t.Parallel()
	s := newSite(t, "n1")
	s.must(os.Mkdir(s.path("n1"), 0o700))
	s.must(os.WriteFile(s.path("n1/restore-log-0000000001"), nil, 0o600))
	s.mustFail(s.command("serve", "--id", "n1", "--peers", s.peers[0], "--data-dir", s.dir),
		"run restore again")
	ended, cancel := context.WithCancel(t.Context())
	cancel() // so that a server which starts returns
	s.mustFail(maelstrom.RunBuiltinServer(ended, s.options("n1"), io.Discard, Options{}), "run restore again")
	s.mustFail(initIn(s.path("n1")), "run restore again")
	if files, _ := os.ReadDir(s.path("n1")); len(files) != 1 {
		t.Errorf("the directory has %v", files)
	}
}
