package wal_test

import (
	"errors"
	"io"
	"log"
	"reflect"
	"slices"
	"strings"
	"testing"

	"maelraft/internal/testkit/simfs"
	"maelraft/raft"
	"maelraft/raft/wal"
)

func TestDirectoryOfAnotherNodeIsRefused(t *testing.T) {
	for what, id := range map[string]wal.Identity{
		"node": {Node: "n2", Cluster: me.Cluster}, "cluster": {Node: me.Node, Cluster: "other"},
	} {
		fs := simfs.New(whole(t))
		_, err := wal.Open(wal.Options{FS: fs, Identity: id})
		refusal := (*wal.IdentityError)(nil)
		if !errors.As(err, &refusal) || refusal.What != what || fs.Steps > 0 {
			t.Errorf("another %s: %d steps, %v", what, fs.Steps, err)
		}
	}
}

func TestOtherFilesAreLeftAlone(t *testing.T) {
	states := model()
	for _, name := range []string{"notes.new", "log-7", "log-0000000007.bak", "0000000007"} {
		image := whole(t)
		image[name] = []byte("the operator's")
		fs := simfs.New(image)
		_, got, err := open(fs, io.Discard)
		if err != nil || !same(got, states[len(states)-1]) || fs.Size(name) == 0 {
			t.Errorf("%s has %d bytes; read %+v, %v", name, fs.Size(name), got, err)
		}
	}
}

func TestReadingAnEmptyDirectory(t *testing.T) {
	fs := simfs.New(nil)
	id, whoseErr := wal.Whose(fs)
	saved, err := wal.Read(wal.Options{FS: fs, Identity: me})
	must(t, whoseErr, err)
	if id.Node != "" || !reflect.DeepEqual(saved, raft.Saved{}) {
		t.Errorf("read %+v and %+v", id, saved)
	}
}

func TestSecondLoadFails(t *testing.T) {
	_, err := opened(t, simfs.New(nil)).Load()
	wantError(t, err, "loaded twice")
}

// A witness's snapshot has no state, so there is nothing to read or to close.
func TestEmptyStateIsNotStored(t *testing.T) {
	o := wal.Options{FS: simfs.New(logAfter([]string{snapshot3})), Identity: me}
	check := func(saved raft.Saved) error {
		if saved.Snapshot.Index != 3 || saved.Snapshot.Stored != nil {
			t.Errorf("read %+v", saved.Snapshot)
		}
		return nil
	}
	must(t, wal.ReadStored(o, check))
	s, err := wal.Open(o)
	must(t, err)
	saved, err := s.LoadStored()
	must(t, err, check(saved))
}

// A node that has stopped cleanly can start on a full disk, even beside a left-over generation.
func TestCleanStartWritesNothing(t *testing.T) {
	fs := simfs.New(whole(t))
	must(t, readers["Open"](fs))
	image := fs.Left()[0]
	image[wal.NameOf(3)] = []byte("left over")
	fs = simfs.New(image)
	steps := recordSteps(fs)
	_, _, err := open(fs, io.Discard)
	must(t, err)
	for _, op := range []simfs.Op{simfs.Create, simfs.Write, simfs.Truncate} {
		if slices.Contains(*steps, op) {
			t.Fatalf("the steps are %v", *steps)
		}
	}
}

// backward is a directory that lists its files in descending order.
type backward struct{ wal.FS }

func (d backward) List() ([]string, error) {
	names, err := d.FS.List()
	slices.Reverse(names)
	return names, err
}

func TestNewestGenerationIsUsedInAnyListing(t *testing.T) {
	image := logOf()
	image[wal.NameOf(2)] = fileOf(2, start, seal, seal, noOps(1, 7), complete)
	if _, got, err := open(backward{simfs.New(image)}, io.Discard); err != nil || got.Term != 7 {
		t.Errorf("read %+v, %v", got, err)
	}
}

func TestWarningsNeedNoLogger(t *testing.T) {
	var logs strings.Builder
	defer log.SetOutput(log.Writer())
	log.SetOutput(&logs)
	_, err := wal.Open(wal.Options{FS: simfs.New(logOf(torn)), Identity: me})
	if err != nil || !strings.Contains(logs.String(), "TORN END") {
		t.Errorf("%v, and the log says: %s", err, &logs)
	}
}
