package maelstrom

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"maelraft/maelstrom/internal/operator"
	"maelraft/raft"
	"maelraft/raft/wal"
)

// writtenState returns what a directory is shown to have, which leaves it as it is.
func writtenState(t *testing.T, dir string) (string, error) {
	t.Helper()
	files := func() (all string) {
		names, err := filepath.Glob(filepath.Join(dir, "*"))
		for _, name := range names {
			text, readErr := os.ReadFile(name)
			if err != nil || readErr != nil {
				t.Fatal(err, readErr)
			}
			all += name + string(text)
		}
		return all
	}
	before := files()
	var out strings.Builder
	err := operator.Inspection{Dir: dir, State: true}.Write(&out)
	if files() != before {
		t.Errorf("%s has changed", dir)
	}
	return out.String(), err
}

// fill has a node in a directory execute requests.
func fill(t *testing.T, dir string, requests ...string) {
	t.Helper()
	bodies := []string{initOne}
	for i, r := range requests {
		bodies = append(bodies, fmt.Sprintf(`{"msg_id":%d,%s`, i+2, r[1:]))
	}
	answers, _, err := converse(Options{DataDir: dir, SnapshotEntries: 4}, "n1", bodies...)
	if all := strings.Join(answers, "\n"); err != nil || len(answers) != len(bodies) || strings.Contains(all, "error") {
		t.Fatalf("%v\n%s", err, all)
	}
}

// A backup has what the node had, from its snapshot and its log, and makes another one have it.
func TestBackup(t *testing.T) {
	dir, next := t.TempDir(), t.TempDir()
	fill(t, dir, `{"type":"write","key":[1,"<é\n"],"value":{"b":"\u0000","a":1.50}}`, `{"type":"write","key":"gone","value":1}`,
		`{"type":"write","key":2,"value":0}`, `{"type":"write","key":3,"value":null}`, `{"type":"delete","key":"gone"}`,
		`{"type":"write","key":"x","value":1}`, `{"type":"cas","key":"x","from":1,"to":[2]}`)
	first, err := writtenState(t, dir)
	if err != nil || strings.Count(first, "\n") != 4 || !strings.Contains(first, `{"type":"write","key":"x","value":[2]}`+"\n") {
		t.Fatalf("%v\n%s", err, first)
	}
	fill(t, next, strings.Split(strings.TrimSpace(first), "\n")...)
	if second, err := writtenState(t, next); err != nil || second != first {
		t.Errorf("%v\n%s\nbecame\n%s", err, first, second)
	}

	logs, err := filepath.Glob(filepath.Join(dir, "log-*"))
	if err != nil || len(logs) != 1 {
		t.Fatal(logs, err)
	}
	log, err := os.OpenFile(logs[0], os.O_WRONLY|os.O_APPEND, 0)
	must(t, err)
	if _, err := log.WriteString("torn"); err != nil || log.Close() != nil {
		t.Fatal(err)
	}
	must(t, os.Remove(filepath.Join(dir, "README")))
	if again, err := writtenState(t, dir); err != nil || again != first {
		t.Errorf("of a torn log: %v\n%s", err, again)
	}
}

// Where there is no state to be had, a line says why.
func TestNoBackup(t *testing.T) {
	dir := t.TempDir()
	wants := func(why string) {
		t.Helper()
		if out, err := writtenState(t, dir); err == nil || out != "" || !strings.Contains(err.Error(), why) || strings.Contains(err.Error(), "\n") {
			t.Errorf("%v, not %s\n%s", err, why, out)
		}
	}
	wants("is not the data directory of a node")
	at, err := wal.Dir(dir)
	must(t, err)
	disk, err := wal.Open(wal.Options{FS: at, Identity: wal.Identity{Node: "n3"}})
	must(t, err)
	witnesses := &raft.Configuration{Index: 1, Voters: []raft.NodeID{"n1", "n2", "n3"}, Witnesses: []raft.NodeID{"n3"}}
	must(t, disk.Write(raft.Update{Entries: []raft.Entry{{Index: 1, Term: 1, Config: witnesses}}}))
	wants("stop the node first")
	must(t, disk.Close())
	wants("belongs to a witness")
	dir = filepath.Join(dir, "nowhere")
	wants("no such file or directory")
}

func TestBackupBeginsWithTheLimit(t *testing.T) {
	const limit, write = `{"type":"set_limit","bytes":4000000000}`, `{"type":"write","key":1,"value":2}`
	dir := t.TempDir()
	fill(t, dir, limit, write, write, write, write, write)
	if got, err := writtenState(t, dir); err != nil || strings.TrimSpace(got) != limit+"\n"+write {
		t.Errorf("got %s, %v", got, err)
	}
}

func TestBackupOfStoreAboveItsLimitRestoresWhole(t *testing.T) {
	const first, second = `{"type":"write","key":1,"value":2}`, `{"type":"write","key":2,"value":3}`
	source, restored := t.TempDir(), t.TempDir()
	fill(t, source, first, second, `{"type":"set_limit","bytes":1}`)
	saved, err := writtenState(t, source)
	must(t, err)
	fill(t, restored, strings.Fields(saved)...)
	got, err := writtenState(t, restored)
	if err != nil || !strings.Contains(got, first) || !strings.Contains(got, second) {
		t.Errorf("got %s, %v", got, err)
	}
}
