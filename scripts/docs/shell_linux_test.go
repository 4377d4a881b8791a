package docs

import (
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"sync"
	"syscall"
	"testing"

	"maelraft/internal/testterminal"
)

// shell is a bash that takes one command at a time. Variables and background jobs last from one
// command to the next, as in a reader's terminal.
type shell struct {
	t     *testing.T
	input io.Writer
}

// shellPrelude lowers the priority of the commands that only compute. Other pages run meanwhile,
// and the bench gives no verdict on a busy machine.
const shellPrelude = `go() { nice -n 19 go "$@"; }
status=0
`

// endOfCommand is printed after the output of each command.
const endOfCommand = "\x00"

func startShell(t *testing.T, dir string, env ...string) shell {
	cmd := exec.Command("bash")
	cmd.Dir, cmd.Env = dir, append(os.Environ(), env...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	input, err := cmd.StdinPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) // with the servers that still run
		_ = cmd.Wait()
	})
	fmt.Fprint(input, shellPrelude)
	return shell{t, input}
}

// start runs a command on a terminal of its own, so that the later output of a background job does
// not mix with that of the next command.
func (s shell) start(command string) *screen {
	master, slave, err := testterminal.Open()
	if err != nil {
		s.t.Fatal(err)
	}
	s.t.Cleanup(func() { slave.Close(); master.Close() })
	out := &screen{}
	go func() { _, _ = io.Copy(out, master) }() // until the terminal is closed
	// The exit code of the previous command is restored, for "echo $?".
	fmt.Fprintf(s.input, "(exit $status); { %s\n} >%s 2>&1 </dev/null; status=$?; printf '\\0' >%[2]s\n",
		command, slave.Name())
	return out
}

// screen collects what a command prints.
type screen struct {
	mu      sync.Mutex
	printed []byte
}

func (s *screen) Write(data []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.printed = append(s.printed, data...)
	return len(data), nil
}

// read returns the text that a reader would see, and whether the shell has finished the command.
func (s *screen) read() (text string, finished bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	text = strings.NewReplacer(endOfCommand, "", "\t", " ").Replace(string(s.printed))
	if terminal, err := testterminal.Emulate(text); err == nil {
		text = terminal.Output()
	}
	return text, strings.Contains(string(s.printed), endOfCommand)
}
