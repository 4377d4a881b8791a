//go:build unix

package docs

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"
)

// The queue of docs/services.md, built in another module, keeps its data when all nodes are killed.
func TestExampleServiceSurvivesKill(t *testing.T) {
	skipUnlessFull(t)
	examples := parsePage(readFile(t, root, "docs/services.md")).blocks["go"]
	i := slices.IndexFunc(examples, func(s string) bool { return strings.Contains(s, "maelstrom.Main(") })
	if i < 0 {
		t.Fatal("docs/services.md has no program that calls maelstrom.Main")
	}
	program, data := build(t, examples[i]), t.TempDir()

	c := startCluster(t, program, data)
	c.expect(0, `{"type":"push","item":"a"}`, `{"type":"push_ok","size":1}`)
	c.expect(1, `{"type":"push","item":"b"}`, `{"type":"push_ok","size":2}`)
	c.expect(2, `{"type":"push","item":"c"}`, `{"type":"push_ok","size":3}`)
	c.expect(0, `{"type":"pop"}`, `{"type":"pop_ok","item":"a","size":2}`)
	c.killNodes()

	c = startCluster(t, program, data)
	c.expect(0, `{"type":"size"}`, `{"type":"size_ok","size":2}`)
	c.expect(1, `{"type":"pop"}`, `{"type":"pop_ok","item":"b","size":1}`)
	c.expect(2, `{"type":"pop"}`, `{"type":"pop_ok","item":"c","size":0}`)
	c.killNodes()
}

// cluster is a running serve --local 3.
type cluster struct {
	t    *testing.T
	cmd  *exec.Cmd
	urls []string
	pids []int
}

func startCluster(t *testing.T, program, data string) *cluster {
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	t.Cleanup(cancel)
	// With this timeout, the first request waits for the election even on a busy machine.
	c := &cluster{t: t, cmd: exec.CommandContext(ctx, program, "serve", "--local", "3", "--no-restart",
		"--port", freePort(t), "--data-dir", data, "--client-timeout", "20000")}
	c.cmd.Stderr = os.Stderr
	stdout, err := c.cmd.StdoutPipe()
	if err == nil {
		err = c.cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	lines := bufio.NewReader(stdout)
	for range 3 {
		var name, url string
		var pid int
		if _, err := fmt.Fscanf(lines, "%s %s pid %d\n", &name, &url, &pid); err != nil {
			t.Fatalf("reading the address of a node: %v", err)
		}
		c.urls, c.pids = append(c.urls, url), append(c.pids, pid)
	}
	return c
}

func freePort(t *testing.T) string {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	return strconv.Itoa(l.Addr().(*net.TCPAddr).Port)
}

func (c *cluster) expect(node int, request, want string) {
	c.t.Helper()
	response, err := http.Post(c.urls[node], "application/json", strings.NewReader(request))
	if err != nil {
		c.t.Fatal(err)
	}
	defer response.Body.Close()
	got, err := io.ReadAll(response.Body)
	if err != nil || strings.TrimSpace(string(got)) != want {
		c.t.Fatalf("%s: got %s (%v), want %s", request, got, err, want)
	}
}

// killNodes sends SIGKILL to every node, and waits for serve, which exits when none is left.
func (c *cluster) killNodes() {
	for _, pid := range c.pids {
		if err := syscall.Kill(pid, syscall.SIGKILL); err != nil {
			c.t.Fatal(err)
		}
	}
	_ = c.cmd.Wait()
}
