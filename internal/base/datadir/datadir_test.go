package datadir

import (
	"os"
	"path/filepath"
	"testing"
)

func TestExpand(t *testing.T) {
	for path, want := range map[string]string{
		"data":                   "data",
		"data/{blue}":            "data/{blue}",
		"jobs/{3f2a-77}/data":    "jobs/{3f2a-77}/data",
		"data/{node}":            "data/n1",
		"disk-{node}/raft{node}": "disk-n1/raftn1",
	} {
		if got, err := Expand(path, "n1"); got != want || err != nil || Check(path) != nil {
			t.Errorf("%s: got %q, %v, %v; want %q", path, got, err, Check(path), want)
		}
	}
}

func TestCheckRejectsMisspelledPlaceholders(t *testing.T) {
	for _, path := range []string{
		"d/{id}", "d/{Node}", "d/{node_id}", "d/{ node }", "d/{}", "d/{node", "d/node}",
		"d/{{node}}", "d/${node}", "{node}/{cluster}",
	} {
		if Check(path) == nil {
			t.Errorf("%s was accepted", path)
		}
	}
}

func TestDirectoryWithDataIsTakenLiterally(t *testing.T) {
	for _, name := range []string{"{node}", "{id}"} {
		path := filepath.Join(t.TempDir(), name)
		if err := os.Mkdir(path, 0o700); err != nil {
			t.Fatal(err)
		}
		if !IsTemplate(path) && Check(path) == nil {
			t.Errorf("the empty directory %s was taken literally", name)
		}
		if err := os.WriteFile(filepath.Join(path, "log"), nil, 0o600); err != nil {
			t.Fatal(err)
		}
		if got, err := Expand(path, "n1"); got != path || err != nil || Check(path) != nil {
			t.Errorf("%s: got %q, %v, %v", name, got, err, Check(path))
		}
	}
}

// An id is either rejected, or names a directory directly below the given one.
func FuzzExpandStaysInside(f *testing.F) {
	for _, id := range []string{"n1", "", ".", "..", "../n1", "a/b", "/n1", "n1/", "{node}"} {
		f.Add(id)
	}
	f.Fuzz(func(t *testing.T, id string) {
		got, err := Expand("data/{node}", id)
		if err != nil {
			return
		}
		dir, name := filepath.Split(filepath.Clean(got))
		if filepath.Clean(dir) != "data" || name != id {
			t.Errorf("id %q leads to %q", id, got)
		}
	})
}
