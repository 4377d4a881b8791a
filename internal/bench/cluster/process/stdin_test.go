package process

import (
	"errors"
	"testing"
)

func TestANodeThatClosesItsStdinHasCrashed(t *testing.T) {
	t.Parallel()
	const script = "read init; exec <&-; " + printInitOK + "; sleep 600"
	failures := make(chan error, 1)
	config := testConfig(t, 1, Program(t.TempDir(), "/bin/sh"), "-c", script)
	config.MustRead, config.Fail = true, func(err error) { failures <- err }
	c, err := Start(t.Context(), config)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Stop()
	// A child that another test is starting holds the pipe open until its exec.
	for err == nil {
		_, err = c.process("n0").Write([]byte("\n"))
	}
	var crash *CrashError
	if err := <-failures; !errors.As(err, &crash) || crash.Status != statusStdinClosed {
		t.Error(err)
	}
}
