package systemtest

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"go.uber.org/goleak"

	"maelraft/internal/base/testdir"
	"maelraft/internal/testkit/testbuild"
	"maelraft/internal/testkit/testcache"
	"maelraft/maelstrom"
)

// programDir is a temporary directory for the program.
var programDir string

// asProgram is an environment variable that makes the test binary a user's program.
const asProgram = "MAELRAFT_TEST_AS_PROGRAM"

func TestMain(m *testing.M) {
	if os.Getenv(asProgram) != "" {
		maelstrom.Main(queueService())
		return
	}
	os.Exit(runTests(m))
}

func runTests(m *testing.M) int {
	var err error
	if programDir, err = os.MkdirTemp("", "maelraft"); err != nil {
		panic(err)
	}
	defer os.RemoveAll(programDir)
	code := m.Run()
	if err := goleak.Find(); err != nil && code == 0 {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	return code
}

// programPath builds the program when the first test needs it.
var programPath = sync.OnceValue(func() string {
	path := filepath.Join(programDir, "maelraft")
	args := []string{"build", "-ldflags=-s -w", "-o", path}
	// With the flags of the tests nothing is compiled twice, and the race detector checks the real
	// processes too.
	for _, name := range []string{"-race", "-trimpath"} {
		if testbuild.Has(name) {
			args = append(args, name)
		}
	}
	if err := testcache.DependOn("maelraft"); err != nil {
		panic(err)
	}
	if out, err := exec.Command("go", append(args, "maelraft")...).CombinedOutput(); err != nil {
		panic(fmt.Sprintf("go build: %v\n%s", err, out))
	}
	return path
})

// queueProgram returns a command line of a user's program, whose service is the queue. That program
// is the test binary, so it needs no build.
func queueProgram(args ...string) *exec.Cmd {
	path, err := os.Executable()
	if err != nil {
		panic(err)
	}
	cmd := exec.Command(path, args...)
	cmd.Env = append(os.Environ(), asProgram+"=1")
	return cmd
}

// longWait is how long a test waits for an event that must happen, however busy the machine is.
const longWait = 2 * time.Minute

// process is one node as a real process.
type process struct {
	*exec.Cmd
	in  io.WriteCloser
	log bytes.Buffer // its stderr
}

// processes is a network of real processes.
type processes struct {
	*network
	nodes []*process
	// allowedLog, if set, allows the lines on stderr that contain it.
	allowedLog string
}

func startProcesses(t *testing.T, ids ...string) *processes {
	p := &processes{network: newNetwork(t, 0, ids...)}
	p.busy = longWait
	dir := t.TempDir() // this process runs several tests at a time
	for _, id := range ids {
		cmd := exec.Command(programPath(), "--log-level", "error")
		cmd.Env = append(os.Environ(), testdir.Variable+"="+dir)
		p.launch(id, cmd)
	}
	return p
}

// launch starts a command as the next node.
func (p *processes) launch(id string, cmd *exec.Cmd) {
	node := &process{Cmd: cmd}
	node.Stdout = p.stdout(id)
	node.Stderr = &node.log
	var err error
	if node.in, err = node.StdinPipe(); err != nil {
		p.t.Fatal(err)
	}
	if err := node.Start(); err != nil {
		p.t.Fatal(err)
	}
	p.nodes = append(p.nodes, node)
	p.attach(id, node.in)
}

// end closes every stdin, and waits.
func (p *processes) end() {
	for _, node := range p.nodes {
		_ = node.in.Close()
	}
	p.wait()
}

// wait checks that every process exits with 0, and has logged no unexpected error.
func (p *processes) wait() {
	for i, node := range p.nodes {
		killer := time.AfterFunc(longWait, func() { _ = node.Process.Kill() })
		if err := node.Wait(); err != nil {
			p.t.Errorf("node %s ended with %v", p.ids[i], err)
		}
		killer.Stop()
		for line := range strings.Lines(node.log.String()) {
			if p.allowedLog == "" || !strings.Contains(line, p.allowedLog) {
				p.t.Errorf("node %s logged: %s", p.ids[i], line)
			}
		}
	}
}
