package wrap

import (
	"io"
	"testing"
	"testing/synctest"
	"time"
)

func TestOnlyALineThatMayWaitIsDelayed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, w := io.Pipe()
		o, start := newOutput(w), time.Now()
		go func() {
			o.writeSoon([]byte("a"))
			o.Write([]byte("b"))
			o.writeSoon([]byte("c"))
			time.Sleep(maxDelay / 2)
			o.writeSoon([]byte("d"))
		}()
		for _, want := range []struct {
			text string
			at   time.Duration
		}{{"ab", 0}, {"cd", maxDelay}} {
			got := make([]byte, 10)
			n, _ := r.Read(got)
			if string(got[:n]) != want.text || time.Since(start) != want.at {
				t.Errorf("got %q after %v, want %v", got[:n], time.Since(start), want)
			}
		}
	})
}
