package process

import (
	"errors"
	"os"
	"path/filepath"
	"runtime"

	"maelraft/internal/base/proc"
)

// MaelstromDir returns the directory in which Maelstrom runs nodes. It is Java's temporary
// directory, which on Linux does not follow TMPDIR.
func MaelstromDir() string {
	if runtime.GOOS == "linux" {
		return "/tmp"
	}
	return os.TempDir()
}

// MaelstromProgram returns a Launcher that starts the program at an absolute path as Maelstrom
// does. It resolves symbolic links, so that a script finds the files beside it, and passes a file
// that the system cannot execute, such as a script without a #! line, to sh.
func MaelstromProgram(bin string) Launcher {
	if target, err := filepath.EvalSymlinks(bin); err == nil {
		bin = target
	}
	return func(id string, args []string) (*Running, error) {
		p, err := ProgramIn(MaelstromDir(), bin)(id, args)
		if errors.Is(err, proc.ErrFormat) {
			return startWithShell(id, append([]string{bin}, args...), err)
		}
		return p, err
	}
}

// startWithShell passes a file that the system has rejected to sh. Its exit status says so, because
// the shell's complaints about a file in another language do not name the cause.
func startWithShell(id string, args []string, rejection error) (*Running, error) {
	p, err := ProgramIn(MaelstromDir(), "/bin/sh")(id, args)
	if err != nil {
		return nil, errors.Join(rejection, err)
	}
	wait := p.Wait
	p.Wait = func() string { return wait() + "; sh ran it, because " + rejection.Error() }
	return p, nil
}
