//go:build unix

package docs

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// address names no real host. Git's configuration maps it to a local repository.
const address = "git.invalid/you/maelraft.git"

// gitHost has the sources as a repository, and runs a user's commands against it.
type gitHost struct {
	t          *testing.T
	repository string
	env        []string
}

func newGitHost(t *testing.T) gitHost {
	h := gitHost{t: t, repository: copyTree(t), env: os.Environ()}
	goEnv := func(name string) string { return h.run(root, "go env "+name) }
	h.env = append(h.env,
		"GIT_CONFIG_GLOBAL="+os.DevNull, "GIT_CONFIG_COUNT=1",
		"GIT_CONFIG_KEY_0=url.file://"+h.repository+".insteadOf",
		"GIT_CONFIG_VALUE_0=https://"+strings.TrimSuffix(address, ".git"),
		"GOPRIVATE="+address, "GOSUMDB=off", "GOBIN="+t.TempDir(),
		// The test's versions of maelraft stay out of the developer's cache of modules, which only
		// supplies the libraries.
		"GOMODCACHE="+t.TempDir(), "GOFLAGS=-modcacherw "+goEnv("GOFLAGS"),
		"GOPROXY=file://"+filepath.Join(goEnv("GOMODCACHE"), "cache/download")+","+goEnv("GOPROXY"),
	)
	h.run(h.repository, "git init -q && git add -A && "+
		"git -c user.name=you -c user.email=you@git.invalid commit -q -m sources")
	return h
}

// run runs a script, and returns its output.
func (h gitHost) run(dir, script string) string {
	h.t.Helper()
	cmd := exec.CommandContext(h.t.Context(), "sh", "-ec", script)
	var stderr strings.Builder
	cmd.Dir, cmd.Env, cmd.Stderr = dir, h.env, &stderr
	out, err := cmd.Output()
	if err != nil {
		h.t.Fatalf("%s\n%v\n%s", script, err, &stderr)
	}
	return strings.TrimSpace(string(out))
}

// follow runs the block of a page that names the repository's address.
func (h gitHost) follow(dir, page string) {
	h.t.Helper()
	for _, block := range parsePage(readFile(h.t, root, page)).tagged("sh") {
		if strings.Contains(block, "ADDRESS") {
			h.run(dir, strings.ReplaceAll(block, "ADDRESS", address))
			return
		}
	}
	h.t.Fatalf("%s has no commands with ADDRESS", page)
}

// The test compiles the whole program, so it does not run beside examples that need an idle machine.
func TestUsersNeedNoClone(t *testing.T) {
	skipUnlessFull(t)
	h := newGitHost(t)

	program := t.TempDir()
	writeFile(t, filepath.Join(program, "main.go"), `package main

import "maelraft/raft"

func main() { println(raft.Leader) }
`, 0o644)
	h.run(program, "go mod init mine")
	h.follow(program, "docs/library/library.md")
	h.run(program, "go run .")

	tools := t.TempDir()
	h.follow(tools, "docs/install.md")
	commit := h.run(h.repository, "git rev-parse --short=12 HEAD")
	want := regexp.MustCompile(`^maelraft v0\.0\.0-\d{14}-` + commit + `, go`)
	if got := h.run(tools, `"$GOBIN/maelraft" version`); !want.MatchString(got) {
		t.Errorf("the version is %q, want that of the commit %s", got, commit)
	}
}
