//go:build unix

package docs

import (
	"encoding/json"
	"net/http"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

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
