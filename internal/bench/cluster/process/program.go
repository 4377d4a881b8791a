package process

import (
	"io"
	"os"

	"maelraft/internal/base/proc"
)

// CanPause reports whether Running.Pause works on this system.
const CanPause = proc.Supported

// CanMeasure reports whether Running.Memory works on this system.
const CanMeasure = proc.Supported

// CheckBin returns an error with advice if the program that --bin names cannot be started.
func CheckBin(bin string) error { return proc.CheckBin(bin) }

// Program returns a Launcher for a program, with some variables added to its environment. The
// program runs in the temporary directory, away from the user's files.
func Program(bin string, env ...string) Launcher { return ProgramIn(os.TempDir(), bin, env...) }

// ProgramIn is Program with a working directory, or "" for ours.
func ProgramIn(dir, bin string, env ...string) Launcher {
	return func(_ string, args []string) (*Running, error) {
		p, err := proc.Start(dir, bin, args, env)
		if err != nil {
			return nil, err
		}
		stdout := struct {
			io.Reader
			io.Closer
		}{p, p.Stdout}
		return &Running{
			Stdin: p.Stdin, Stdout: stdout, Stderr: p.Stderr,
			Wait: p.Wait, Kill: p.Kill, Pause: p.Pause, Memory: p.Memory, Processor: p.ProcessorTime,
			Err: p.Err,
		}, nil
	}
}
