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

	"maelraft/internal/testkit/testterminal"
)

// shell is a bash that takes one command at a time. Variables and background jobs last from one
// command to the next, as in a reader's terminal.
type shell struct {
	t     *testing.T
	input io.Writer
	user  account
}

// account selects the user of a shell.
type account bool

const (
	asCaller    account = false
	withoutRoot account = true // root becomes nobody
)

const nobody = 65534

func (a account) isNobody() bool { return a == withoutRoot && os.Geteuid() == 0 }

// admit gives files to the user. Root keeps its access, except from within a user namespace.
func (a account) admit(t *testing.T, paths ...string) {
	if !a.isNobody() {
		return
	}
	for _, path := range paths {
		if err := os.Chown(path, nobody, nobody); err != nil {
			t.Fatal(err)
		}
	}
}

// shellPrelude lowers the priority of the commands that only compute. Other pages run meanwhile,
// and the bench gives no verdict on a busy machine.
const shellPrelude = `go() { nice -n 19 go "$@"; }
status=0
`

// endOfCommand is printed after the output of each command. No example prints that byte.
const endOfCommand = "\x00"

func startShell(t *testing.T, dir string, user account, env ...string) shell {
	cmd := exec.Command("bash")
	cmd.Dir, cmd.Env = dir, append(os.Environ(), env...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if user.isNobody() {
		cmd.SysProcAttr.Credential = &syscall.Credential{Uid: nobody, Gid: nobody}
	}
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
	return shell{t, input, user}
}

// start runs a command on a terminal of its own, so that the later output of a background job does
// not mix with that of the next command.
func (s shell) start(command string) *screen {
	master, slave, err := testterminal.Open()
	if err != nil {
		s.t.Fatal(err)
	}
	s.t.Cleanup(func() { slave.Close(); master.Close() })
	s.user.admit(s.t, slave.Name())
	out := &screen{finished: make(chan struct{})}
	go func() { _, _ = io.Copy(out, master) }() // until the terminal is closed
	// The exit code of the previous command is restored, for "echo $?".
	fmt.Fprintf(s.input, "(exit $status); { %s\n} >%s 2>&1 </dev/null\n", command, slave.Name())
	fmt.Fprintf(s.input, "status=$?; printf '\\0' >%s\n", slave.Name())
	return out
}

// screen collects what a command prints.
type screen struct {
	finished chan struct{} // closed when the shell has finished the command

	mu      sync.Mutex
	printed string
}

func (s *screen) Write(data []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	before, after, isEnd := strings.Cut(string(data), endOfCommand)
	s.printed += before + after
	if isEnd {
		close(s.finished)
	}
	return len(data), nil
}

// text returns what a reader would see.
func (s *screen) text() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	text := strings.ReplaceAll(s.printed, "\t", " ")
	if terminal, err := testterminal.Emulate(text); err == nil {
		return terminal.Output()
	}
	return text
}
