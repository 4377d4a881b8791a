package explain

import (
	"errors"
	"io"
	"os/exec"
	"syscall"

	"maelraft/internal/testkit/testterminal"
)

// runInTerminal runs a command in a pseudo-terminal, and returns all that it wrote there. An exit
// code other than 0 is no error.
func runInTerminal(cmd *exec.Cmd) (string, error) {
	master, slave, err := testterminal.Open()
	if err != nil {
		return "", err
	}
	defer master.Close()
	cmd.Stdin, cmd.Stdout, cmd.Stderr = slave, slave, slave
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Setctty: true}
	err = cmd.Start()
	slave.Close()
	if err != nil {
		return "", err
	}
	output, readErr := io.ReadAll(master)
	if err := cmd.Wait(); cmd.ProcessState == nil || !cmd.ProcessState.Exited() {
		return string(output), err
	}
	if errors.Is(readErr, syscall.EIO) { // the last process has closed the terminal
		readErr = nil
	}
	return string(output), readErr
}
