package maelstrom

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/internal/base/datadir"
	"maelraft/internal/testkit/simfs"
	"maelraft/maelstrom/internal/backend"
	"maelraft/maelstrom/internal/operator"
	"maelraft/maelstrom/internal/server/mesh"
	"maelraft/raft"
	"maelraft/raft/wal"
)

func TestWritesSurviveARestart(t *testing.T) {
	o := Options{DataDir: filepath.Join(t.TempDir(), "made", "on the way"), ClusterName: "a"}
	if _, _, err := converse(o, "n1", initOne, `{"type":"write","key":"x","value":[1],"msg_id":2}`); err != nil {
		t.Fatal(err)
	}
	answers, _, err := converse(o, "n1", initOne, `{"type":"read","key":"x","msg_id":2}`)
	if err != nil || len(answers) != 2 || !strings.Contains(answers[1], `"value":[1]`) {
		t.Errorf("answered %q, %v", answers, err)
	}
	var out strings.Builder
	inspection := operator.Inspection{Dir: o.DataDir, Entries: true}
	if err := inspection.Write(&out); err != nil ||
		!strings.Contains(out.String(), `"key":"x","value":[1]`) {
		t.Errorf("inspected: %v\n%s", err, out.String())
	}
}

func TestOnlyAnEmptyDirectoryStartsANewTest(t *testing.T) {
	t.Chdir(t.TempDir())
	path, _ := filepath.Abs("data/n1")
	run := func(envelope string) (isFounded bool, err error) {
		var log strings.Builder
		in := strings.NewReader(`{` + envelope + `,"dest":"n1","body":` + initOne + "}\n")
		err = ServeUntil(t.Context(), in, io.Discard, &log, Options{DataDir: "data/{node}"})
		return strings.Contains(log.String(), `new cluster" node=n1 directory=`+path), err
	}
	files := func() (all string) {
		names, _ := filepath.Glob("data/n1/*")
		for _, name := range names {
			text, _ := os.ReadFile(name)
			all += name + string(text)
		}
		return all
	}
	const first = `"id":0,"src":"c0"`
	if isFounded, err := run(first); !isFounded || err != nil {
		t.Fatalf("the first test: %v, %v", isFounded, err)
	}
	before := files()
	_, err := run(first)
	mustFail(t, err, path)
	if files() != before {
		t.Error("the refused start has changed a file")
	}
	for _, envelope := range []string{`"id":9,"src":"c9"`, `"src":"c0"`} {
		if isFounded, err := run(envelope); isFounded || err != nil {
			t.Errorf("%s: %v, %v", envelope, isFounded, err)
		}
	}
}

func TestIsFounder(t *testing.T) {
	for _, c := range []struct {
		start  backend.Start
		voters []raft.NodeID
		want   bool
	}{
		{backend.FirstStart, []raft.NodeID{"n1", "n2"}, true},
		{backend.FirstStart, []raft.NodeID{"n2"}, false},
		{backend.UnknownStart, []raft.NodeID{"n1"}, true},
		{backend.UnknownStart, []raft.NodeID{"n1", "n2"}, false},
		{backend.Restart, []raft.NodeID{"n1"}, false},
	} {
		if isFounder(c.start, raft.Settings{ID: "n1", Members: c.voters}) != c.want {
			t.Errorf("%+v", c)
		}
	}
}

// A node refuses the directory of another node or cluster, with an error of one line.
func TestDirectoriesOfOthers(t *testing.T) {
	dir := t.TempDir()
	o := Options{DataDir: dir, ClusterName: "a"}
	if _, _, err := converse(o, "n1", initOne); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ node, init, cluster, want string }{
		{"n2", `{"type":"init","node_id":"n2","node_ids":["n1","n2"],"msg_id":1}`, "a", "node"},
		{"n1", initOne, "b", "cluster"},
	} {
		_, _, err := converse(Options{DataDir: dir, ClusterName: c.cluster}, c.node, c.init)
		other := (*wal.IdentityError)(nil)
		if !errors.As(err, &other) || other.What != c.want || strings.Contains(err.Error(), "\n") {
			t.Errorf("%s, cluster %s: %v", c.init, c.cluster, err)
		}
	}
	held, err := wal.Dir(dir)
	must(t, err)
	lock, err := held.Lock()
	must(t, err)
	if _, _, err := converse(o, "n1", initOne); !errors.Is(err, wal.ErrLocked) {
		t.Errorf("a directory in use: %v", err)
	}
	must(t, lock.Close())
}

// A leader whose disk is full no longer reports itself as the leader. It recovers when there is
// room.
func TestStatusOfAFullDisk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var full atomic.Bool
		fs := simfs.New(nil)
		fs.Fault = func(op simfs.Op) (int, error) {
			if op == simfs.Write && full.Load() {
				return 0, raft.ErrFull
			}
			return 0, nil
		}
		n := startPiped("n1", io.Discard, Options{Seed: 1, fs: fs})
		defer func() { must(t, n.stop()) }()
		write := func(id int, want string) {
			t.Helper()
			got := n.ask(fmt.Sprintf(`{"type":"write","key":1,"value":%d,"msg_id":%d}`, id, id))
			if !strings.Contains(got, want) {
				t.Errorf("write %d: got %s, want %s", id, got, want)
			}
		}
		status := func() backend.Status {
			var reply struct{ Body backend.Status }
			must(t, json.Unmarshal([]byte(n.ask(`{"type":"status","msg_id":9}`)), &reply))
			return reply.Body
		}
		n.ask(initOne)
		write(2, "write_ok")
		full.Store(true)
		write(3, `"code":13,`)
		if s := status(); s.Role != "none" || s.Leader != "" || s.HasLeader || !s.Full || s.Failed {
			t.Errorf("with a full disk: %+v", s)
		}
		write(4, `"code":11,`)
		full.Store(false)
		time.Sleep(time.Second) // until the node retries
		write(5, "write_ok")
		if s := status(); s.Role != "leader" || s.Full {
			t.Errorf("with room again: %+v", s)
		}
	})
}

func initAs(id string) string { return strings.ReplaceAll(initOne, "n1", id) }

func TestDataDirPlaceholderGivesEachNodeItsDirectory(t *testing.T) {
	o := Options{DataDir: filepath.Join(t.TempDir(), "{node}")}
	const read = `{"type":"read","key":1,"msg_id":3}`
	for _, step := range []struct{ node, request, want string }{
		{"n1", `{"type":"write","key":1,"value":7,"msg_id":2}`, `"write_ok"`},
		{"n2", read, `"code":20`},
		{"n1", read, `"value":7`},
	} {
		replies, log, err := converse(o, step.node, initAs(step.node), step.request)
		if err != nil || len(replies) != 2 || !strings.Contains(replies[1], step.want) {
			t.Fatalf("%s: got %q, %v; want %s", step.node, replies, err, step.want)
		}
		if strings.Contains(log, "in memory") {
			t.Errorf("a node with a directory logged:\n%s", log)
		}
	}
}

func TestDataDirPlaceholderRejectsIDThatLeavesTheDirectory(t *testing.T) {
	root := t.TempDir()
	o := Options{DataDir: filepath.Join(root, "data", "{node}")}
	_, _, err := converse(o, "../n1", initAs("../n1"))
	if made, _ := os.ReadDir(root); err == nil || len(made) > 0 {
		t.Errorf("got %v, and %v was created", err, made)
	}
}

func TestFirstLogLineWarnsOfStateInMemory(t *testing.T) {
	_, log, err := converse(Options{}, "n1", initOne)
	first, _, _ := strings.Cut(log, "\n")
	if err != nil || !strings.Contains(first, "will not survive a restart") {
		t.Errorf("got %v, and the log:\n%s", err, log)
	}
}

// A node must not start empty beside its own data because "/{node}" was left out.
func TestParentOfTheDataDirectoryIsRejected(t *testing.T) {
	dir := t.TempDir()
	_, _, err := converse(Options{DataDir: dir + "/{node}"}, "n1", initOne)
	must(t, err)
	_, _, err = converse(Options{DataDir: dir}, "n1", initOne)
	mustFail(t, err, "{node}")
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
		dir := t.TempDir()
		must(t, prepare(dir))
		a, err := builtinApp(Options{DataDir: dir})
		must(t, err)
		_, err = a.openStorage(raft.Settings{ID: "n1"}, slog.New(slog.DiscardHandler))
		mustFail(t, err, want)
	}
}

func TestRunIDRefusesTheDirectoryOfAnotherRun(t *testing.T) {
	dir := t.TempDir()
	for range 2 {
		_, _, err := converse(Options{DataDir: dir, RunID: "first"}, "n1", initOne)
		must(t, err)
	}
	_, _, err := converse(Options{DataDir: dir, RunID: "second"}, "n1", initOne)
	if !errors.As(err, new(*wal.IdentityError)) {
		t.Errorf("got %v, want an IdentityError", err)
	}
}
