package compat_test

import (
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"maelraft/internal/testkit/short"
	"maelraft/scripts/compat"
)

// placingScript matches the commands of docs/upgrading.md that print the release of a commit.
var placingScript = regexp.MustCompile("(?s)```sh\ncommit=(\\w+)[^\n]*\n(.*?)```")

// The other tests of the manual need no git history, so they do not run these commands.
func TestManualPlacesEveryCommit(t *testing.T) {
	short.Skip(t, "it needs the git history")
	const root = "../.."
	page, err := os.ReadFile(root + "/docs/upgrading.md")
	if err != nil {
		t.Fatal(err)
	}
	script := placingScript.FindStringSubmatch(string(page))
	releases, err := compat.Releases()
	if err != nil || script == nil {
		t.Fatalf("found the commands %q; error: %v", script, err)
	}
	if !releases[0].InClone(root) {
		compat.SkipOutsideCI(t, "this clone lacks the releases; git fetch --unshallow gets them")
	}
	newest := releases[len(releases)-1].String()
	want := map[string]string{script[1]: "release 7", "HEAD": newest, "HEAD-dirty": newest}
	for i, r := range releases[1:] {
		want[r.Commit], want[r.Commit+"^"] = r.String(), releases[i].String()
	}
	for commit, release := range want {
		cmd := exec.Command("sh", "-c", script[2])
		cmd.Dir, cmd.Env = root, append(os.Environ(), "commit="+commit)
		out, err := cmd.CombinedOutput()
		if got := strings.TrimSpace(string(out)); err != nil || got != release {
			t.Errorf("%s: got %q, %v; want %q", commit, got, err, release)
		}
	}
}
