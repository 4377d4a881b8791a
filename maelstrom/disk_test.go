package maelstrom

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/raft"
	"maelraft/raft/wal"
	"maelraft/raft/wal/simfs"
)

// converse runs a node over pipes until it has answered each of the bodies. It returns the replies,
// the log and the result of Serve.
func converse(t *testing.T, o Options, node string, bodies ...string) (answers []string, logs string, err error) {
	t.Helper()
	stdin, toNode := io.Pipe()
	fromNode, stdout := io.Pipe()
	var log strings.Builder
	ended := make(chan error, 1)
	go func() {
		ended <- Serve(stdin, stdout, &log, o)
		_ = stdout.Close()
		_ = stdin.Close()
	}()
	replies := bufio.NewScanner(fromNode)
	for _, body := range bodies {
		if _, err := fmt.Fprintf(toNode, `{"src":"c1","dest":"%s","body":%s}`+"\n", node, body); err != nil || !replies.Scan() {
			break
		}
		answers = append(answers, replies.Text())
	}
	_ = toNode.Close()
	for replies.Scan() { // to the end
	}
	err = <-ended
	return answers, log.String(), err
}

const initOne = `{"type":"init","node_id":"n1","node_ids":["n1"],"msg_id":1}`

func TestWritesSurviveARestart(t *testing.T) {
	o := Options{DataDir: filepath.Join(t.TempDir(), "made", "on the way"), ClusterName: "a"}
	if _, _, err := converse(t, o, "n1", initOne, `{"type":"write","key":"x","value":[1],"msg_id":2}`); err != nil {
		t.Fatal(err)
	}
	answers, _, err := converse(t, o, "n1", initOne, `{"type":"read","key":"x","msg_id":2}`)
	if err != nil || len(answers) != 2 || !strings.Contains(answers[1], `"value":[1]`) {
		t.Errorf("answered %q, %v", answers, err)
	}
	var out strings.Builder
	if err := (Inspection{Dir: o.DataDir, Entries: true}).write(&out); err != nil || !strings.Contains(out.String(), `"key":"x","value":[1]`) {
		t.Errorf("inspected: %v\n%s", err, out.String())
	}
}

// A node refuses the directory of another node or cluster, with an error of one line.
func TestDirectoriesOfOthers(t *testing.T) {
	dir := t.TempDir()
	o := Options{DataDir: dir, ClusterName: "a"}
	if _, _, err := converse(t, o, "n1", initOne); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ node, init, cluster, want string }{
		{"n2", `{"type":"init","node_id":"n2","node_ids":["n1","n2"],"msg_id":1}`, "a", "node"},
		{"n1", initOne, "b", "cluster"},
	} {
		_, _, err := converse(t, Options{DataDir: dir, ClusterName: c.cluster}, c.node, c.init)
		other := (*wal.IdentityError)(nil)
		if !errors.As(err, &other) || other.What != c.want || strings.Contains(err.Error(), "\n") {
			t.Errorf("%s, cluster %s: %v", c.init, c.cluster, err)
		}
	}
	held, err := wal.Dir(dir)
	if err != nil {
		t.Fatal(err)
	}
	lock, err := held.Lock()
	if err != nil {
		t.Fatal(err)
	}
	if _, _, err := converse(t, o, "n1", initOne); !errors.Is(err, wal.ErrLocked) {
		t.Errorf("a directory in use: %v", err)
	}
	if err := lock.Close(); err != nil {
		t.Fatal(err)
	}
}

// A running cluster gains a machine: the other nodes restart one by one with a longer list of
// nodes, and the new one becomes a voter.
func TestNewMachine(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		four := append(slices.Clone(three), "n4")
		c := &cluster{network: newNetwork(t, time.Millisecond, four...)}
		defer c.close()
		dir := t.TempDir()
		start := func(id string, ids []string) {
			c.launchNode(id, Options{Seed: 1, DataDir: filepath.Join(dir, id)})
			c.initNode(id, ids)
		}
		for _, id := range three {
			start(id, three)
		}
		c.want("write_ok", "n1", "write", `"key":1,"value":1`)
		start("n4", four)
		for _, id := range three {
			_ = c.stdin[id].(io.Closer).Close() // no transfer, which would log the voters
			synctest.Wait()
			start(id, four)
			c.serves(id)
			if names := Founders(filepath.Join(dir, id)); len(names) != 3 {
				t.Errorf("the directory of %s says that the cluster began with %v", id, names)
			}
			if voters := c.status(id).Members.Voters; len(voters) != 3 {
				t.Errorf("%s takes %v for the voters", id, voters)
			}
		}
		c.want("add_voter_ok", "n2", "add_voter", `"node":"n4"`)
		c.isolate("n1", true)
		c.serves("n4")
		c.want("read_ok 1", "n4", "read", `"key":1`)

		c.isolate("n1", false) // and back, with the old list again
		c.shutdown["n4"]()
		for _, id := range three {
			c.shutdown[id]()
			start(id, three)
			c.serves(id)
		}
		c.want("12", "n2", "remove", `"node":"n44"`)
		c.want("remove_ok", "n2", "remove", `"node":"n4"`)
	})
}

func TestMemoryByDefault(t *testing.T) {
	storage, err := app{}.openStorage(raft.Settings{ID: "n1"}, nil)
	if _, inMemory := storage.(*memoryStorage); err != nil || !inMemory {
		t.Errorf("%T, %v", storage, err)
	}
}

// A leader whose directory is removed no longer reports itself as the leader.
func TestStatusOfAFailedNode(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "data")
	n := newNetwork(t, 0, "n1")
	f := newFeed()
	n.attach("n1", f)
	done := make(chan error)
	go func() { done <- Serve(f, n.stdout("n1"), io.Discard, Options{Seed: 1, DataDir: dir}) }()
	n.init()
	n.want("write_ok", "n1", "write", `"key":1,"value":1`)
	if s := n.status("n1"); s.Role != "leader" || s.VotedFor != "n1" || s.LastTerm != s.Term {
		t.Errorf("its role is %s", s.Role)
	}
	if err := os.RemoveAll(dir); err != nil {
		t.Fatal(err)
	}
	n.want("13", "n1", "write", `"key":1,"value":2`)
	if s := n.status("n1"); s.Role != "none" || s.Leader != "" || !s.Failed {
		t.Errorf("without a disk its role is %s, the leader is %q", s.Role, s.Leader)
	}
	_ = f.Close()
	if err := <-done; err != nil {
		t.Error(err)
	}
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
		c := &cluster{network: newNetwork(t, time.Millisecond, "n1")}
		defer c.close()
		c.launchNode("n1", Options{Seed: 1, fs: fs})
		c.init()
		c.want("write_ok", "n1", "write", `"key":1,"value":1`)
		full.Store(true)
		c.want("13", "n1", "write", `"key":1,"value":2`)
		if s := c.status("n1"); s.Role != "none" || s.Leader != "" || s.HasLeader || !s.Full || s.Failed {
			t.Errorf("with a full disk: %+v", s)
		}
		c.want("11", "n1", "write", `"key":1,"value":3`)
		full.Store(false)
		time.Sleep(time.Second) // until the node retries
		c.want("write_ok", "n1", "write", `"key":1,"value":4`)
		if s := c.status("n1"); s.Role != "leader" || s.Full {
			t.Errorf("with room again: %+v", s)
		}
	})
}
