//go:build unix

package docs

import (
	"fmt"
	"io"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"maelraft/scripts/rig"
)

// The queue of docs/library/services.md, built in another module, keeps its data when all nodes are
// killed.
func TestExampleServiceSurvivesKill(t *testing.T) {
	skipUnlessFull(t)
	m := manual{dir: root}
	examples := m.read(t, "docs/library/services.md").blocks
	i := slices.IndexFunc(examples, func(b block) bool { return strings.Contains(b.text, "maelstrom.Main(") })
	if i < 0 {
		t.Fatal("docs/library/services.md has no program that calls maelstrom.Main")
	}
	program, test := m.build(t, examples[i]), rig.NewTest(t)

	c := startLocal(test, program)
	c.expect(0, `{"type":"push","item":"a"}`, `{"type":"push_ok","size":1}`)
	c.expect(1, `{"type":"push","item":"b"}`, `{"type":"push_ok","size":2}`)
	c.expect(2, `{"type":"push","item":"c"}`, `{"type":"push_ok","size":3}`)
	c.expect(0, `{"type":"pop"}`, `{"type":"pop_ok","item":"a","size":2}`)
	c.killNodes()

	c = startLocal(test, program)
	c.expect(0, `{"type":"size"}`, `{"type":"size_ok","size":2}`)
	c.expect(1, `{"type":"pop"}`, `{"type":"pop_ok","item":"b","size":1}`)
	c.expect(2, `{"type":"pop"}`, `{"type":"pop_ok","item":"c","size":0}`)
	c.killNodes()
}

// local is a running serve --local 3, which starts its nodes itself.
type local struct {
	rig.Test
	serve *rig.Process
	urls  []string
	pids  []int
}

// nodeLine is what serve prints for each node: its name, its URL and its process.
var nodeLine = regexp.MustCompile(`(?m)^\S+ +(\S+) +pid (\d+)\n`)

func startLocal(t rig.Test, program string) local {
	// With this timeout, the first request waits for the election even on a busy machine.
	serve, err := t.Rig.Start("serve", t.Rig.Command(program, "serve", "--local", "3",
		"--no-restart", "--port", t.Rig.Port(), "--client-timeout", "20000"))
	t.Must(err)
	var nodes [][]string
	t.Must(rig.Until(func() error {
		if nodes = nodeLine.FindAllStringSubmatch(serve.Output(), -1); len(nodes) != 3 {
			return fmt.Errorf("serve has listed %d of 3 nodes", len(nodes))
		}
		return nil
	}))
	c := local{Test: t, serve: serve}
	for _, node := range nodes {
		pid, _ := strconv.Atoi(node[2]) // it has only digits
		c.urls, c.pids = append(c.urls, node[1]), append(c.pids, pid)
	}
	return c
}

func (c local) expect(node int, request, want string) {
	c.Helper()
	response, err := http.Post(c.urls[node], "application/json", strings.NewReader(request))
	c.Must(err)
	defer response.Body.Close()
	got, err := io.ReadAll(response.Body)
	if err != nil || strings.TrimSpace(string(got)) != want {
		c.Fatalf("%s: got %s (%v), want %s", request, got, err, want)
	}
}

// killNodes sends SIGKILL to every node, and waits for serve, which exits when none is left.
func (c local) killNodes() {
	for _, pid := range c.pids {
		c.Must(syscall.Kill(pid, syscall.SIGKILL))
	}
	select {
	case <-c.serve.Done():
	case <-time.After(rig.Timeout):
		c.Fatal("serve still runs without its nodes")
	}
}
