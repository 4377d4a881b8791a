package compat_test

import (
	"archive/zip"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"testing/synctest"

	"maelraft/internal/testkit/short"
	"maelraft/internal/testkit/testseed"
	"maelraft/kv"
	"maelraft/maelstrom"
	"maelraft/raft/wal"
	"maelraft/scripts/compat"
)

// A data fixture is an archive with one data directory per node and a manifest. TestRecordData
// writes it.
const (
	singleFixture  = "data-single.zip"
	clusterFixture = "data-cluster.zip"
	manifestName   = "manifest.json"
)

// dataManifest says how a release was run and what it answered at the end.
type dataManifest struct {
	Nodes         []string
	InitialVoters int
	Members       dataMembers
	Values        map[string]string // both are JSON
	Executed      []dataRequest     // cas requests that succeeded
	Backup        string            // from inspect --state, if the release has it
}

// dataFixture is an unpacked fixture.
type dataFixture struct {
	dataManifest
	release compat.Release
	dir     string
}

// forEachFixture runs a test, in virtual time, on a fresh copy of these fixtures of every release.
func forEachFixture(t *testing.T, test func(*testing.T, dataFixture), names ...string) {
	releases, err := compat.Releases()
	if err != nil {
		t.Fatal(err)
	}
	for _, release := range releases {
		for _, name := range names {
			t.Run(release.String()+"/"+name, func(t *testing.T) {
				if release != releases[0] && release != releases[len(releases)-1] {
					short.Skip(t, "it starts whole clusters for each release")
				}
				f := dataFixture{release: release, dir: t.TempDir()}
				err := os.CopyFS(f.dir, openFixture(t, release, name, &f.dataManifest))
				if err != nil || len(f.Values) == 0 || len(f.Executed) == 0 {
					t.Fatalf("an incomplete fixture: %v", err)
				}
				synctest.Test(t, func(t *testing.T) { test(t, f) })
			})
		}
	}
}

// openFixture returns the files of a fixture, and decodes its manifest.
func openFixture(t *testing.T, release compat.Release, name string, manifest any) fs.FS {
	packed, err := zip.OpenReader(filepath.Join(release.Dir(), name))
	if err != nil {
		t.Fatalf("%v; run: make compat-record COMMIT=%s", err, release.Commit)
	}
	t.Cleanup(func() { _ = packed.Close() }) // it was only read
	text, err := fs.ReadFile(packed, manifestName)
	if err := errors.Join(err, json.Unmarshal(text, manifest)); err != nil {
		t.Fatalf("%s of %s: %v", name, release, err)
	}
	return packed
}

// start runs today's node on the fixture's directories. Each run needs a higher number, so that its
// requests get new ids.
func (f dataFixture) start(t *testing.T, run int, o maelstrom.Options) *dataCluster {
	o.Seed = testseed.Get(t) + uint64(run*1000)
	serve := func(id string, in io.Reader, out io.Writer) error {
		o := o
		o.DataDir, o.ClusterName = filepath.Join(f.dir, id), "maelraft"
		return maelstrom.ServeUntil(t.Context(), in, out, io.Discard, o)
	}
	return startDataCluster(t, f.Nodes, run*1000, serve)
}

func (f dataFixture) checkValues(t *testing.T, c *dataCluster, node string) {
	t.Helper()
	for key, want := range f.Values {
		got := c.read(node, key)
		a, errA := kv.ParseValue([]byte(got))
		b, errB := kv.ParseValue([]byte(want))
		if errA != nil || errB != nil || !a.Equal(b) {
			t.Errorf("%s has %s = %s, want %s", node, key, got, want)
		}
	}
}

// TestDataOpensWhole starts the nodes three times: to migrate, to replace the old snapshots, and to
// read the new ones. Every node has the values and members of the release, and answers a repeated
// request without executing it.
func TestDataOpensWhole(t *testing.T) {
	forEachFixture(t, func(t *testing.T, f dataFixture) {
		for i, o := range []maelstrom.Options{
			{InitialVoters: f.InitialVoters},
			{SnapshotEntries: 2}, // the directories now know the initial voters
			{},
		} {
			c := f.start(t, i+1, o)
			for _, node := range f.Nodes {
				for _, r := range f.Executed {
					if reply := c.retry(node, r); reply.Type != "cas_ok" {
						t.Errorf("start %d: %s answers the repeated %v with %+v", i+1, node, r, reply)
					}
				}
				key := fmt.Sprintf(`"%s, start %d"`, node, i+1)
				c.must(node, writeBody(key, "1"))
				f.Values[key] = "1"
				f.checkValues(t, c, node)
				got := c.ask(node, `"type":"configuration"`).Configuration
				if !reflect.DeepEqual(got, f.Members) {
					t.Errorf("start %d: %s has members %v, want %v", i+1, node, got, f.Members)
				}
			}
			c.stopAll()
		}
	}, singleFixture, clusterFixture)
}

// TestDataInspection: inspect shows the release's format, a snapshot and a log tail. Its backup and
// the release's own backup both restore every value. It changes no file.
func TestDataInspection(t *testing.T) {
	forEachFixture(t, func(t *testing.T, f dataFixture) {
		dir := filepath.Join(f.dir, "n1")
		before := readFiles(t, dir)
		shown := inspect(t, maelstrom.Inspection{Dir: dir, Entries: true})
		format := fmt.Sprintf("records, format %d\n", f.release.Format)
		for _, want := range []string{format, "snapshot    up to", `"tail once"`, "checksums   good"} {
			if !strings.Contains(shown, want) {
				t.Errorf("no %q in:\n%s", want, shown)
			}
		}
		backups := []string{inspect(t, maelstrom.Inspection{Dir: dir, State: true})}
		if !maps.Equal(before, readFiles(t, dir)) {
			t.Error("the directory has changed")
		}
		if f.Backup != "" {
			backups = append(backups, f.Backup)
		}
		for _, backup := range backups {
			f.dir, f.Nodes = t.TempDir(), []string{"n1"}
			c := f.start(t, 1, maelstrom.Options{})
			for line := range strings.Lines(backup) {
				c.must("n1", line[len("{"):len(line)-len("}\n")])
			}
			f.checkValues(t, c, "n1")
			c.stopAll()
		}
	}, singleFixture)
}

// TestDataOfAnotherClusterIsNotMigrated: a refused directory stays as the release left it.
func TestDataOfAnotherClusterIsNotMigrated(t *testing.T) {
	forEachFixture(t, func(t *testing.T, f dataFixture) {
		dir := filepath.Join(f.dir, "n1")
		before := readFiles(t, dir)
		init := `{"src":"c1","dest":"n1","body":{"type":"init","msg_id":1,"node_id":"n1","node_ids":["n1","n9"]}}`
		o := maelstrom.Options{Seed: 1, DataDir: dir, ClusterName: "another"}
		err := maelstrom.ServeUntil(t.Context(), strings.NewReader(init+"\n"), io.Discard, io.Discard, o)
		if err == nil || !strings.Contains(err.Error(), "belongs to") || errors.As(err, new(*wal.DamageError)) {
			t.Errorf("got %v", err)
		}
		if !maps.Equal(before, readFiles(t, dir)) {
			t.Error("the directory has changed")
		}
	}, singleFixture, clusterFixture)
}

// inspect returns what an inspection prints.
func inspect(t *testing.T, i maelstrom.Inspection) string {
	out, err := os.Create(filepath.Join(t.TempDir(), "out"))
	if err != nil {
		t.Fatal(err)
	}
	stdout := os.Stdout
	os.Stdout = out
	err = i.Run()
	os.Stdout = stdout
	text, readErr := os.ReadFile(out.Name())
	if err := errors.Join(err, readErr, out.Close()); err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func readFiles(t *testing.T, dir string) map[string]string {
	entries, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	files := map[string]string{}
	for _, e := range entries {
		text, err := os.ReadFile(filepath.Join(dir, e.Name()))
		if err != nil {
			t.Fatal(err)
		}
		files[e.Name()] = string(text)
	}
	return files
}
