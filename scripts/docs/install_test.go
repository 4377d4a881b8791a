//go:build unix

package docs

import (
	"encoding/json"
	"io/fs"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"

	"maelraft/scripts/rig"
)

// The linker silently ignores -X for a variable that does not exist, so only a run shows a mistake.
func TestInstalledProgramKnowsItsVersion(t *testing.T) {
	skipUnlessFull(t)
	bin := t.TempDir()
	install := exec.CommandContext(t.Context(), "make", "-C", root, "install", "GOBIN="+bin, "VERSION=v9.8.7")
	if out, err := install.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	program := filepath.Join(bin, "maelraft")
	out, err := exec.CommandContext(t.Context(), program, "--version").Output()
	if !strings.HasPrefix(string(out), "maelraft v9.8.7, ") {
		t.Errorf("--version printed %q, %v", out, err)
	}

	c := startLocal(rig.NewTest(t), program)
	defer c.killNodes()
	response, err := http.Get(c.urls[0] + "/status")
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	var status struct{ Version string }
	if err := json.NewDecoder(response.Body).Decode(&status); status.Version != "v9.8.7" {
		t.Errorf("/status has version %q, %v", status.Version, err)
	}
}

func TestReleaseSetsTheSameVariableAsInstall(t *testing.T) {
	flag := regexp.MustCompile(`-X \S+=`).FindString(readFile(t, root, "Makefile"))
	if flag == "" || !strings.Contains(readFile(t, root, "scripts/goreleaser.yaml"), flag) {
		t.Errorf("scripts/goreleaser.yaml lacks the Makefile's linker flag %q", flag)
	}
}

// An operator who has only the archive needs every file for deployment and monitoring that the
// manual names, at the same path.
func TestReleaseHasTheFilesForOperators(t *testing.T) {
	archived := archivedPaths(t)
	var manual string
	for _, page := range sourceFiles(t, filepath.Join(root, "docs"), ".md") {
		manual += readFile(t, root, "docs", page)
	}
	forOperators := regexp.MustCompile(`^deploy/[^/]+$|^(grafana|prometheus)`)
	for _, file := range sourceFiles(t, filepath.Join(root, "scripts"), "") {
		if forOperators.MatchString(file) && filepath.Ext(file) != ".go" &&
			strings.Contains(manual, filepath.Base(file)) &&
			!slices.Contains(archived, "scripts/"+file) {
			t.Errorf("the archive of scripts/goreleaser.yaml lacks scripts/%s", file)
		}
	}
}

// archivedPaths returns the files and directories that a release archive has besides the binary.
func archivedPaths(t *testing.T) (paths []string) {
	var config struct{ Archives []struct{ Files []string } }
	err := yaml.Unmarshal([]byte(readFile(t, root, "scripts/goreleaser.yaml")), &config)
	if err != nil || len(config.Archives) != 1 {
		t.Fatalf("scripts/goreleaser.yaml has %d archives, %v", len(config.Archives), err)
	}
	for _, pattern := range config.Archives[0].Files {
		matches, err := fs.Glob(os.DirFS(root), pattern)
		if len(matches) == 0 {
			t.Errorf("scripts/goreleaser.yaml: %s matches no file, %v", pattern, err)
		}
		paths = append(paths, matches...)
	}
	return paths
}
