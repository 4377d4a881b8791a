package bench

import (
	"bufio"
	"context"
	"encoding/json"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"maelraft/internal/base/cli"
	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/options"
	"maelraft/internal/bench/result/resultfile"
	"maelraft/internal/bench/store"
)

func TestServeHasMaelstromsFlags(t *testing.T) {
	t.Parallel()
	for args, want := range map[string]BrowseCommand{
		"serve":                        {"127.0.0.1", 8080, "store"},
		"serve -b localhost -p 81":     {"localhost", 81, "store"},
		"serve --host ::1 --port=8081": {"::1", 8081, "store"},
	} {
		var c MaelstromCommands
		_, err := cli.NewParser("maelstrom", &c).Parse(strings.Fields(args))
		if err != nil || c.Serve != want {
			t.Errorf("%s: %+v, %v", args, c.Serve, err)
		}
	}
}

func TestBrowseRefusesBadOptions(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	file := writeFile(t, dir, "file", "")
	for want, c := range map[string]BrowseCommand{
		"is not a directory": {"127.0.0.1", 0, file},
		"--store":            {"127.0.0.1", 0, ""},
		"--host":             {"", 0, dir},
		"got 65536":          {"127.0.0.1", 65536, dir},
	} {
		if err := c.serve(t.Context(), io.Discard); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%+v: got %v, want %q", c, err, want)
		}
	}
}

// The server starts without a store, lists a run that is stored later, and holds its port.
func TestBrowse(t *testing.T) {
	t.Parallel()
	c := BrowseCommand{Host: "127.0.0.1", Store: filepath.Join(t.TempDir(), "store")}
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	output, stdout := io.Pipe()
	ended := make(chan error, 1)
	go func() { ended <- c.serve(ctx, stdout); _ = stdout.Close() }()
	lines := bufio.NewReader(output)
	notice, _ := lines.ReadString('\n')
	listening, _ := lines.ReadString('\n')
	url := regexp.MustCompile(`http://127.0.0.1:(\d+)/`).FindStringSubmatch(listening)
	if !strings.HasPrefix(notice, "There is no store at "+c.Store) || url == nil {
		t.Fatalf("got %q and %q", notice, listening)
	}

	dir := filepath.Join(c.Store, "echo", "first")
	if err := os.MkdirAll(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	r := store.Result{Options: options.Flags{NodeCount: 7, Nemesis: "pause"}, Challenge: "3b"}
	r.Verdict, r.Reasons, r.Seed = checker.Invalid, []string{"a reason"}, 1<<64-1
	r.Figures.Operations.Total, r.Figures.Operations.OK = 31, 29
	text, _ := json.Marshal(r) // a result has a JSON form
	writeFile(t, dir, resultfile.Name, string(text))
	response, err := http.Get(url[0])
	if err != nil {
		t.Fatal(err)
	}
	page, _ := io.ReadAll(response.Body) // an error shows as missing text
	_ = response.Body.Close()
	for _, want := range []string{
		">invalid<", "a reason", "challenge 3b", "7 nodes", "pause", "29 of 31", "18446744073709551615",
	} {
		if !strings.Contains(string(page), want) {
			t.Errorf("the page lacks %q", want)
		}
	}

	second := c
	second.Port, _ = strconv.Atoi(url[1])
	if err := second.serve(ctx, io.Discard); err == nil || !strings.Contains(err.Error(), "is in use") {
		t.Errorf("a second server: %v", err)
	}
	stop()
	if err := <-ended; err != nil {
		t.Error(err)
	}
}
