package systemtest

import (
	"bytes"
	"context"
	"errors"
	"flag"
	"io"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"go.uber.org/goleak"

	"maelraft/internal/base/cli"
	"maelraft/internal/base/testdir"
	"maelraft/maelstrom"
)

// asProgram is an environment variable that makes the test binary a program, so that no test needs
// a build, or depends on the bench's commands.
const asProgram = "MAELRAFT_TEST_AS_PROGRAM"

func TestMain(m *testing.M) {
	switch os.Getenv(asProgram) {
	case "maelraft":
		var commands struct {
			Node  maelstrom.Options      `cmd:"" default:"withargs"`
			Serve maelstrom.ServeCommand `cmd:""`
		}
		cli.Run(cli.NewParser("maelraft", &commands))
	case "queue":
		maelstrom.Main(queueService())
	default:
		flag.Parse()
		if testing.Short() {
			_ = flag.Set("test.parallel", "8") // the tests in real time mostly wait
		}
		goleak.VerifyTestMain(m)
	}
}

// program returns a command line of maelraft, which has only its node and the command serve.
func program(args ...string) *exec.Cmd { return testBinaryAs("maelraft", args) }

// queueProgram returns a command line of a user's program, whose service is the queue.
func queueProgram(args ...string) *exec.Cmd { return testBinaryAs("queue", args) }

func testBinaryAs(name string, args []string) *exec.Cmd {
	path, err := os.Executable()
	if err != nil {
		panic(err)
	}
	cmd := exec.Command(path, args...)
	cmd.Env = append(os.Environ(), asProgram+"="+name)
	return cmd
}

// longWait is how long a test waits for an event that must happen, however busy the machine is.
const longWait = 2 * time.Minute

// process is one node as a real process.
type process struct {
	*exec.Cmd
	log bytes.Buffer // its stderr
	err error        // of its exit
}

// processes is a cluster of real processes.
type processes struct {
	*cluster
	nodes []*process // in the order of ids
	// allowedLog, if set, allows the lines on stderr that contain it.
	allowedLog string
}

// newProcesses returns a cluster without nodes. At the end of the test, it kills those that run.
func newProcesses(t *testing.T, ids ...string) *processes {
	p := &processes{cluster: newCluster(t, 0, ids...)}
	p.busy = longWait
	t.Cleanup(p.killAll)
	return p
}

func startProcesses(t *testing.T, ids ...string) *processes {
	dir := t.TempDir() // this process runs several tests at a time
	p := newProcesses(t, ids...)
	for _, id := range ids {
		cmd := program("--log-level", "error")
		cmd.Env = append(cmd.Env, testdir.Variable+"="+dir)
		p.launch(id, cmd)
	}
	return p
}

// launch starts a command as the next node.
func (p *processes) launch(id string, cmd *exec.Cmd) {
	node := &process{Cmd: cmd}
	node.Stderr = &node.log
	stdin, inErr := node.StdinPipe()
	stdout, outErr := node.StdoutPipe()
	if err := errors.Join(inErr, outErr, node.Start()); err != nil {
		p.t.Fatal(err)
	}
	p.nodes = append(p.nodes, node)
	p.Add(id).Start(func(_ context.Context, in io.Reader, out io.Writer) {
		go func() {
			_, _ = io.Copy(stdin, in) // the exit code tells why it fails
			_ = stdin.Close()
		}()
		_, _ = io.Copy(out, stdout)
		node.err = node.Wait()
	})
}

// killAll kills only the processes that the test has started, as Maelstrom does. A node behind a
// wrapper exits at the end of its input.
func (p *processes) killAll() {
	for _, node := range p.nodes {
		_ = node.Process.Kill()
	}
	for _, id := range p.ids[:len(p.nodes)] {
		p.Node(id).Kill()
		<-p.Node(id).Ended()
	}
	p.nodes = nil
}

// end closes every stdin, and waits.
func (p *processes) end() {
	for _, id := range p.ids {
		p.Node(id).CloseInput()
	}
	p.wait()
}

// wait checks that every process exits with 0, and has logged no unexpected error.
func (p *processes) wait() {
	for i, node := range p.nodes {
		killer := time.AfterFunc(longWait, func() { _ = node.Process.Kill() })
		<-p.Node(p.ids[i]).Ended()
		killer.Stop()
		if node.err != nil {
			p.t.Errorf("node %s ended with %v", p.ids[i], node.err)
		}
		for line := range strings.Lines(node.log.String()) {
			if p.allowedLog == "" || !strings.Contains(line, p.allowedLog) {
				p.t.Errorf("node %s logged: %s", p.ids[i], line)
			}
		}
	}
}
