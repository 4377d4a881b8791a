package maelstrom

import (
	"bytes"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"maelraft/maelstrom/internal/node/backup"
	"maelraft/maelstrom/internal/node/builtin"
	"maelraft/maelstrom/internal/operator"
	"maelraft/maelstrom/internal/storage"
)

// restoreOf returns the command that restores a file as n1, in a new directory.
func restoreOf(t *testing.T, file string) operator.RestoreCommand {
	return operator.RestoreCommand{
		File: file, ID: "n1", Peers: []string{"n1=127.0.0.1:1"}, DataDir: t.TempDir(),
		ClusterName: storage.DefaultClusterName,
	}
}

// The files were written by backup of release 3, and by inspect --state of release 2.
func TestStoredBackupsRestore(t *testing.T) {
	t.Parallel()
	const keys = `{"type":"write","key":"x","value":[1,"é"]}` + "\n" +
		`{"type":"write","key":7,"value":{"a":null}}` + "\n"
	const limit = `{"type":"set_limit","bytes":1000000}` + "\n"
	limited := filepath.Join(t.TempDir(), "limited")
	must(t, os.WriteFile(limited, []byte(limit+keys), 0o600))
	mustFail(t, restoreOf(t, "testdata/release2.jsonl").Run(), "--unverified")
	for file, want := range map[string]string{
		"testdata/format1.backup": limit + keys, "testdata/release2.jsonl": keys, limited: limit + keys,
	} {
		c := restoreOf(t, file)
		c.Unverified = filepath.Ext(file) != ".backup"
		must(t, c.Run())
		if got, err := writtenState(t, filepath.Join(c.DataDir, c.ID)); err != nil || got != want {
			t.Errorf("%s gives %s%v", file, got, err)
		}
	}
}

// A retry of a request from before the backup is not executed again.
func TestRestoreKeepsSessions(t *testing.T) {
	t.Parallel()
	const cas = `{"type":"cas","key":1,"from":1,"to":2}`
	old, restore := t.TempDir(), restoreOf(t, filepath.Join(t.TempDir(), "saved"))
	fill(t, old, `{"type":"write","key":1,"value":1}`, cas)
	must(t, operator.BackupCommand{Offline: true, Address: old, File: restore.File}.Run())
	must(t, restore.Run())
	restored := filepath.Join(restore.DataDir, restore.ID)
	o := Options{DataDir: restored, ClusterName: storage.DefaultClusterName}
	replies, _, err := converse(o, "n1", initOne, `{"msg_id":3,`+cas[1:])
	if err != nil || !strings.Contains(strings.Join(replies, ""), "cas_ok") {
		t.Errorf("got %v, %v", replies, err)
	}
}

func TestFailedRestoreLeavesNoDirectory(t *testing.T) {
	t.Parallel()
	const write = `{"type":"write","key":1,"value":2}` + "\n"
	var unreadable bytes.Buffer
	must(t, backup.Write(&unreadable, backup.Header{Service: "lin-kv", Index: 1},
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
		c := restoreOf(t, filepath.Join(t.TempDir(), "saved"))
		c.Unverified = true
		must(t, os.WriteFile(c.File, []byte(text), 0o600))
		mustFail(t, c.Run(), want)
		if _, err := os.Stat(filepath.Join(c.DataDir, c.ID)); !errors.Is(err, fs.ErrNotExist) {
			t.Errorf("%q has left a directory: %v", text, err)
		}
	}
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
