//go:build unix

package proc

import (
	"encoding/json"
	"os"
	"os/exec"
	"syscall"
)

// guard kills a node's processes if this process dies without doing so, for example of SIGKILL. It
// is a shell that waits for the end of a pipe that only this process holds.
//
// The guard also leads the program's process group. As under Maelstrom, the program is therefore
// not a leader, and setsid can replace it without forking.
type guard struct {
	cmd  *exec.Cmd // nil if the system has no shell
	pipe *os.File
}

// sweepName is the environment variable that makes this program kill a family, and exit.
const sweepName = "MAELRAFT_SWEEP"

// guardScript keeps the last description of the family. A shell cannot find the family's processes,
// so it runs this program again, which is $0. It kills its own group in case that has failed. The
// trap is for wrappers that signal their group, and for the SIGHUP of an orphaned, stopped group.
const guardScript = `trap '' HUP INT QUIT TERM
while read -r line; do family=$line; done
[ -n "$family" ] && ` + sweepName + `=$family "$0"
kill -9 0`

// The sweep runs before main, so that it works in every program that starts nodes.
func init() {
	description, sweeps := os.LookupEnv(sweepName)
	if !sweeps {
		return
	}
	var f family
	if json.Unmarshal([]byte(description), &f) != nil || f.kill(&table{read: readAll}) != nil {
		os.Exit(1) // the guard has no stream on which to report an error
	}
	os.Exit(0)
}

// startGuard starts a guard. If that fails, the node runs without one.
func startGuard(shell string) guard {
	theirs, ours, err := os.Pipe()
	if err != nil {
		return guard{}
	}
	defer theirs.Close()
	program, files := ownProgram()
	defer closeAll(files)
	cmd := exec.Command(shell, "-c", guardScript, program)
	cmd.Args[0] = "sh"
	cmd.Stdin, cmd.ExtraFiles = theirs, files
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if cmd.Start() != nil {
		_ = ours.Close()
		return guard{}
	}
	return guard{cmd, ours}
}

// pid returns the id of the guard and its process group, or 0.
func (g guard) pid() int {
	if g.cmd == nil {
		return 0
	}
	return g.cmd.Process.Pid
}

// watch tells the guard which processes to kill.
func (g guard) watch(f family) {
	if g.cmd != nil {
		_ = json.NewEncoder(g.pipe).Encode(f) // fails only if the guard has been killed
	}
}

// release ends the guard and the rest of its group.
func (g guard) release() {
	if g.cmd != nil {
		_ = syscall.Kill(-g.pid(), syscall.SIGKILL)
		_ = g.cmd.Wait()
		_ = g.pipe.Close()
	}
}
