package maelstrom

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"maelraft/maelstrom/cli"
	"maelraft/maelstrom/internal/node/backup"
	"maelraft/maelstrom/internal/node/builtin"
	"maelraft/maelstrom/transport"
	"maelraft/raft"
	"maelraft/raft/wal"
	"maelraft/scripts/short"
)

// site is the nodes of a cluster on free ports, and the program that operates them.
type site struct {
	t         *testing.T
	program   *program // nil for maelraft
	dir, tls  string
	peers     []string
	addresses map[string]string
	stops     map[string]func()

	snapshotEntries int
	exitError       string // a part of the error with which nodes must end, or "" for none
}

// tallyProgram is a user's program. Its service is a counter.
var tallyProgram = &program{name: "tally", newApp: func(o Options) (app, error) {
	s := builtin.PNCounter()
	s.Name = "tally"
	return userApp(s, o)
}}

func newSite(t *testing.T, p *program, nodes ...string) *site {
	s := &site{
		t: t, program: p, dir: t.TempDir(), addresses: map[string]string{}, stops: map[string]func(){},
		snapshotEntries: 4,
	}
	for _, name := range nodes {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		defer l.Close()
		s.addresses[name] = l.Addr().String()
		s.peers = append(s.peers, name+"="+s.addresses[name])
	}
	return s
}

func (s *site) path(name string) string { return filepath.Join(s.dir, name) }

// command runs a command line of the program.
func (s *site) command(args ...string) error {
	var commands struct {
		Backup  BackupCommand  `cmd:""`
		Restore RestoreCommand `cmd:""`
		Certs   CertsCommand   `cmd:""`
		Serve   ServeCommand   `cmd:""`
	}
	commands.Backup.program, commands.Restore.program = s.program, s.program
	command, err := cli.NewParser("maelraft", &commands).Parse(args)
	if err != nil {
		return err
	}
	return command.Run()
}

func (s *site) restore(file, id string, more ...string) error {
	return s.command(append([]string{
		"restore", file, "--id", id, "--peers", strings.Join(s.peers, ","), "--data-dir", s.dir,
	}, more...)...)
}

func (s *site) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

func (s *site) mustFail(err error, want string) {
	s.t.Helper()
	if err == nil || !strings.Contains(err.Error(), want) {
		s.t.Fatalf("got %v, want %q", err, want)
	}
}

func (s *site) options(id string) transport.Options {
	return transport.Options{
		ID: id, Peers: s.peers, DataDir: s.dir, TLS: s.tls, ClusterName: defaultClusterName,
		ClientTimeout: 20_000,
	}
}

func (s *site) start(nodes ...string) {
	for _, id := range nodes {
		s.serve(s.options(id))
	}
}

func (s *site) serve(o transport.Options) {
	a, err := s.program.parseApp(nil)
	s.must(err)
	a.LogLevel, a.MinElectionTimeout, a.SnapshotEntries = slog.LevelError, 50, s.snapshotEntries
	ctx, cancel := context.WithCancel(s.t.Context())
	var running sync.WaitGroup
	running.Go(func() {
		err := a.runServer(ctx, o, io.Discard)
		if (err != nil) != (s.exitError != "") || !strings.Contains(fmt.Sprint(err), s.exitError) {
			s.t.Errorf("%s has ended with %v, want %q", o.ID, err, s.exitError)
		}
	})
	s.stops[o.ID] = func() {
		cancel()
		running.Wait()
	}
	s.t.Cleanup(s.stops[o.ID])
}

func (s *site) stop(nodes ...string) {
	for _, id := range nodes {
		s.stops[id]()
	}
}

// await returns a node once its status meets a condition.
func (s *site) await(id string, ok func(transport.Status) bool) *transport.Remote {
	s.t.Helper()
	for deadline := time.Now().Add(20 * time.Second); ; time.Sleep(5 * time.Millisecond) {
		remotes, err := transport.FindRemotes(s.t.Context(), []string{s.addresses[id]}, s.tls)
		_ = remotes[0].Close()
		if err == nil && ok(remotes[0].Status) {
			return remotes[0]
		}
		if time.Now().After(deadline) {
			s.t.Fatalf("%s has the status %+v, %v", id, remotes[0].Status, err)
		}
	}
}

// want sends a request to a node, and checks a part of the reply.
func (s *site) want(id, request, want string) {
	s.t.Helper()
	node := s.await(id, func(status transport.Status) bool { return status.Up })
	defer node.Close()
	if got := string(node.Ask(s.t.Context(), []byte(request))); !strings.Contains(got, want) {
		s.t.Fatalf("%s at %s: got %s, want %s", request, id, got, want)
	}
}

// skipIfShort leaves a test that waits for elections and links in real time to make long.
func skipIfShort(t *testing.T) {
	if short.Step > 1 {
		t.Skip("runs several clusters in real time")
	}
}

// The test follows "After the loss of a majority" in docs/backup.md, with a user's service.
func TestWayBackFromTheLossOfAMajority(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	const add, read = `{"type":"add","delta":1}`, `{"type":"read"}`
	old := newSite(t, tallyProgram, "n1", "n2", "n3")
	old.start("n1", "n2", "n3")
	for range 5 {
		old.want("n1", add, "add_ok")
	}
	online, offline := old.path("online"), old.path("offline")
	old.want("n2", read, `"value":5`)
	old.must(old.command("backup", old.addresses["n2"], online))
	old.want("n3", add, "add_ok")
	old.mustFail(old.command("backup", "--offline", old.path("n3"), offline), "is in use")
	old.stop("n3", "n2", "n1")
	old.must(errors.Join(os.RemoveAll(old.path("n1")), os.RemoveAll(old.path("n2"))))
	old.must(old.command("backup", "--offline", old.path("n3"), offline))

	for file, sum := range map[string]int{online: 5, offline: 6} {
		next := newSite(t, tallyProgram, "n1", "n2", "n3")
		for id := range next.addresses {
			next.must(next.restore(file, id))
		}
		next.start("n1", "n2", "n3")
		next.want("n2", read, fmt.Sprintf(`"value":%d`, sum))
		next.want("n3", add, "add_ok")
		next.want("n1", read, fmt.Sprintf(`"value":%d`, sum+1))
		next.mustFail(next.restore(file, "n1"), "is in use")
		next.stop("n1", "n2", "n3")
		next.mustFail(next.restore(file, "n1"), "holds the data of n1. restore never overwrites data")
	}
	other := newSite(t, nil, "n1")
	other.mustFail(other.restore(online, "n1"), `belongs to the service "tally"`)
	other.mustFail(other.command("backup", "--offline", old.path("n3"), offline), `service "tally"`)
}

// The other nodes may join a cluster that was restored with one node. No log entry has the state.
func TestJoinAfterRestore(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	s := newSite(t, nil, "n1", "n2")
	s.peers = s.peers[:1]
	s.mustFail(s.restore("testdata/format1.backup", "n2"), "--peers must name all nodes")
	s.must(s.restore("testdata/format1.backup", "n1"))
	s.start("n1")
	joining := s.options("n2")
	joining.Peers, joining.Listen, joining.Join = nil, s.addresses["n2"], []string{s.addresses["n1"]}
	s.serve(joining)
	s.await("n2", func(status transport.Status) bool {
		var own struct{ Configuration struct{ Voters []string } }
		return json.Unmarshal(status.Own, &own) == nil && len(own.Configuration.Voters) == 2
	})
	s.must(s.command("backup", s.addresses["n2"], s.path("saved")))
	s.stop("n2")
	if got, err := writtenState(t, s.path("n2")); !strings.Contains(got, `"key":"x"`) {
		t.Errorf("n2 has %s%v", got, err)
	}
}

// awaitRefusal waits until the link between two nodes is refused for a reason.
func (s *site) awaitRefusal(from, to, reason string) {
	s.t.Helper()
	s.await(from, func(status transport.Status) bool {
		return strings.Contains(status.Links[to].Error, reason)
	})
}

func TestRestoredClusterIsANewCluster(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	s := newSite(t, nil, "n1", "n2")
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
		a, err := s.program.parseApp(nil)
		s.must(err)
		ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
		defer cancel()
		s.mustFail(a.runServer(ctx, s.options(id), io.Discard), id+" has started a second cluster")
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
	s := newSite(t, nil, "n1", "down")
	s.peers, s.tls = s.peers[:1], s.path("certs")
	s.must(transport.Certificates{Dir: s.tls, Nodes: []string{"n1=127.0.0.1"}}.Make(io.Discard))
	s.start("n1")
	s.want("n1", `{"type":"write","key":1,"value":2}`, "write_ok")
	s.mustFail(s.command("backup", s.addresses["n1"], s.path("saved")), "requires a certificate")
	if left, _ := filepath.Glob(s.path("saved*")); len(left) > 0 {
		t.Errorf("the failed backup has left %v", left)
	}

	var stdout bytes.Buffer
	toStdout := BackupCommand{
		Address: s.addresses["down"] + "," + s.addresses["n1"], File: "-", TLS: s.tls,
		Timeout: time.Minute,
	}
	_, err := toStdout.run(t.Context(), &stdout)
	s.must(err)
	_, err = backup.Verify(&stdout)
	s.must(err)
}

// The files were written by the first release with backups, and by inspect --state of 87d5c25.
func TestStoredBackupsRestore(t *testing.T) {
	t.Parallel()
	const keys = `{"type":"write","key":"x","value":[1,"é"]}` + "\n" +
		`{"type":"write","key":7,"value":{"a":null}}` + "\n"
	const limit = `{"type":"set_limit","bytes":1000000}` + "\n"
	s := newSite(t, nil, "n1", "n2", "n3")
	s.must(os.WriteFile(s.path("limited"), []byte(limit+keys), 0o600))
	s.mustFail(s.restore("testdata/87d5c25.jsonl", "n2"), "--unverified")
	s.must(s.restore("testdata/format1.backup", "n1"))
	s.must(s.restore("testdata/87d5c25.jsonl", "n2", "--unverified"))
	s.must(s.restore(s.path("limited"), "n3", "--unverified"))
	for id, want := range map[string]string{"n1": limit + keys, "n2": keys, "n3": limit + keys} {
		if got, err := writtenState(t, s.path(id)); err != nil || got != want {
			t.Errorf("%s has %s%v", id, got, err)
		}
	}
}

// A retry of a request from before the backup is not executed again.
func TestRestoreKeepsSessions(t *testing.T) {
	t.Parallel()
	old, next := newSite(t, nil, "n1"), newSite(t, nil, "n1")
	const cas = `{"type":"cas","key":1,"from":1,"to":2}`
	fill(t, old.path("n1"), `{"type":"write","key":1,"value":1}`, cas)
	old.must(old.command("backup", "--offline", old.path("n1"), old.path("saved")))
	next.must(next.restore(old.path("saved"), "n1"))
	o := Options{DataDir: next.path("n1"), ClusterName: defaultClusterName}
	replies, _, err := converse(t, o, "n1", initOne, `{"msg_id":3,`+cas[1:])
	if err != nil || !strings.Contains(strings.Join(replies, ""), "cas_ok") {
		t.Errorf("got %v, %v", replies, err)
	}
}

func TestFailedRestoreLeavesNoDirectory(t *testing.T) {
	t.Parallel()
	const write = `{"type":"write","key":1,"value":2}` + "\n"
	var unreadable bytes.Buffer
	s := newSite(t, nil, "n1")
	s.must(backup.Write(&unreadable, backup.Header{Service: "lin-kv", Index: 1},
		func(io.Writer) error { return nil }))
	for text, want := range map[string]string{
		"":                                "is empty",
		unreadable.String():               "cannot read the state",
		unreadable.String()[:70]:          "is truncated",
		write + write[:20]:                "line 2: the backup is truncated",
		write + `{"type":"read","key":1}`: "line 2: this is neither",
		write + `{"type":"write"}`:        `line 2: field "key" is missing`,
		`{"type":"set_limit","bytes":1}` + "\n" + write: "no room",
	} {
		c := RestoreCommand{ID: "n1", Peers: s.peers, DataDir: s.dir, ClusterName: "a", Unverified: true}
		_, err := c.run(t.Context(), strings.NewReader(text))
		s.mustFail(err, want)
		if _, err := os.Stat(s.path("n1")); !errors.Is(err, fs.ErrNotExist) {
			t.Errorf("%q has left a directory: %v", text, err)
		}
	}
}

func TestNoNodeStartsOnAnUnfinishedRestore(t *testing.T) {
	t.Parallel()
	s := newSite(t, nil, "n1")
	s.must(os.Mkdir(s.path("n1"), 0o700))
	s.must(os.WriteFile(s.path("n1/restore-log-0000000001"), nil, 0o600))
	s.mustFail(s.command("serve", "--id", "n1", "--peers", s.peers[0], "--data-dir", s.dir),
		"run restore again")
	ended, cancel := context.WithCancel(t.Context())
	cancel() // so that a server which starts returns
	s.mustFail(RunBuiltinServer(ended, s.options("n1"), io.Discard, Options{}), "run restore again")
	_, _, err := converse(t, Options{DataDir: s.path("n1")}, "n1", initOne)
	s.mustFail(err, "run restore again")
	if files, _ := os.ReadDir(s.path("n1")); len(files) != 1 {
		t.Errorf("the directory has %v", files)
	}
}

func TestNoBackupFromStaleDirectories(t *testing.T) {
	t.Parallel()
	s := newSite(t, nil)
	initial := []raft.NodeID{"n1", "n2", "n3"}
	entries := []raft.Entry{
		{Index: 1, Term: 1},
		{Index: 2, Term: 1, Config: &raft.Configuration{Index: 2, Voters: initial[:2]}},
	}
	for _, c := range []struct {
		id      string
		entries int
		want    string
	}{{"n2", 0, "never heard from a leader"}, {"n3", 2, "was removed"}, {"n4", 1, "never added"}} {
		dir, err := wal.Dir(s.path(c.id))
		s.must(err)
		disk, err := wal.Open(wal.Options{FS: dir, Identity: wal.Identity{Node: c.id, Voters: initial}})
		s.must(err)
		s.must(errors.Join(disk.Write(raft.Update{Entries: entries[:c.entries]}), disk.Close()))
		_, err = writtenState(t, s.path(c.id))
		s.mustFail(err, c.want)
		s.mustFail(s.command("backup", "--offline", s.path(c.id), s.path("saved")), c.want)
	}
	s.mustFail(s.command("backup", "--offline", s.path("n3"), s.path("saved")), "--allow-removed")
	s.must(s.command("backup", "--offline", "--allow-removed", s.path("n3"), s.path("saved")))
}

// The reader of the output of inspect --state never panics, and the state that it gives restores.
func FuzzReadRequests(f *testing.F) {
	f.Add(`{"type":"set_limit","bytes":999}` + "\n" + `{"type":"write","key":[1],"value":"a"}` + "\n")
	linKV, _ := builtin.Find(builtin.Default)
	f.Fuzz(func(t *testing.T, text string) {
		write, err := builtin.ReadDump(strings.NewReader(text))
		if err != nil {
			return
		}
		var state bytes.Buffer
		if err = write(&state); err == nil {
			_, err = linKV.Replay(&state, nil)
		}
		if err != nil {
			t.Error(err)
		}
	})
}
