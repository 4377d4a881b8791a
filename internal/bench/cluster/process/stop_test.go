package process

import (
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// stop keeps the stderr that the bench has not read yet, and waits only briefly if a grandchild
// holds the pipe open. The log then says so.
func TestStopReadsTheRestOfStderr(t *testing.T) {
	for _, c := range []struct {
		confirmed, heldOpen bool
		readerDelay, want   time.Duration
	}{
		{readerDelay: time.Millisecond, want: time.Millisecond},
		{heldOpen: true, readerDelay: time.Millisecond, want: drainLimit},
		{confirmed: true, readerDelay: time.Minute, want: time.Minute},
	} {
		synctest.Test(t, func(t *testing.T) {
			path := filepath.Join(t.TempDir(), "n0.log")
			log, err := openLog("n0", path, 1000, nil)
			if err != nil {
				t.Fatal(err)
			}
			stdout, stdin := io.Pipe()
			stderr, errs := io.Pipe()
			p := &process{log: log, cancel: func() {}, exited: make(chan struct{})}
			p.Running = &Running{
				Stdin: stdin, Stdout: stdout, Stderr: stderr,
				Kill: func() { close(p.exited) }, Processor: func() time.Duration { return 0 },
			}
			if c.confirmed {
				p.Err = func() error { return nil }
			}
			go func() {
				_, _ = io.WriteString(errs, "last\n") // fails if stop has closed the pipe
				if !c.heldOpen {
					errs.Close()
				}
			}()
			p.workers.Go(func() {
				time.Sleep(c.readerDelay)
				log.read(stderr)
			})

			begun := time.Now()
			p.stop()
			took := time.Since(begun)
			if lines := log.tail(); !slices.Equal(lines, []string{"last"}) || took != c.want {
				t.Errorf("%+v: the log has %q after %v", c, lines, took)
			}
			text, _ := os.ReadFile(path)
			if strings.Contains(string(text), "lines may be missing") != c.heldOpen {
				t.Errorf("%+v: the file has %q", c, text)
			}
		})
	}
}
