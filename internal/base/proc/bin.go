package proc

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"syscall"
)

// This file explains why a program does not start. The system decides whether it does: the inspect
// functions only look for the reason, and return the rest of a sentence about the file, or "".

// CheckBin is CheckBinIn for a program that runs in our own directory.
func CheckBin(bin string) error { return CheckBinIn("", bin) }

// CheckBinIn returns an error with advice if the program that --bin names cannot be started in dir.
// It tries only a file that looks wrong, because an extra start can have side effects. Start
// explains the failures that remain.
func CheckBinIn(dir, bin string) error {
	head := readHead(bin)
	why := cmp.Or(inspectFile(bin), inspectScript(dir, bin, head, runtime.GOOS))
	if why == "" || canStart(dir, bin) {
		why = inspectEnv(head)
	}
	if why == "" {
		return nil
	}
	return fmt.Errorf("--bin %s %s", bin, why)
}

// canStart reports whether the system starts a program, which it then kills. Linux can be
// configured to run any kind of file (binfmt_misc).
func canStart(dir, bin string) bool {
	path, err := filepath.Abs(bin) // a plain name would be looked up in PATH
	if err != nil {
		return false
	}
	p, err := Start(dir, path, nil, nil)
	if err != nil {
		return false
	}
	p.Kill()
	p.Wait()
	closeAll([]*os.File{p.Stdin, p.Stdout, p.Stderr})
	return true
}

// startError is the system's error with a text that names the cause.
type startError struct {
	text  string
	cause error
}

func (e *startError) Error() string { return e.text }

func (e *startError) Unwrap() error { return e.cause }

// explainStart explains the error of a start. The system blames the program even if what is missing
// is its interpreter, its loader or its working directory.
func explainStart(dir, bin string, err error) error {
	isFormat := errors.Is(err, syscall.ENOEXEC)
	if isFormat {
		err = fmt.Errorf("%s is %w", bin, ErrFormat)
	}
	if why := inspectDir(dir); why != "" {
		return &startError{"the working directory " + dir + " " + why, err}
	}
	if !isFormat && !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, fs.ErrPermission) {
		return err // such as a lack of memory, for which the file is not to blame
	}
	head := readHead(bin)
	why := cmp.Or(inspectFile(bin), inspectScript(dir, bin, head, runtime.GOOS),
		inspectBinary(bin, head, isFormat))
	if why == "" {
		return err
	}
	return &startError{bin + " " + why, err}
}

// explainExit returns the status of a process that has exited. An interpreter may reject a carriage
// return in its argument, with a message in which that is invisible.
func explainExit(cmd *exec.Cmd) string {
	status := cmd.ProcessState.String()
	if cmd.ProcessState.ExitCode() > 0 && parseShebang(readHead(cmd.Path)).endsInCR() {
		status += "; " + cmd.Path + " " + hasCRLF
	}
	return status
}
