package clock

import (
	"context"
	"testing"
	"testing/synctest"
	"time"
)

// A timeout is extended by a process pause, even one that is longer than the timeout.
func TestTimeoutExcludesProcessPauses(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		w := &Watch{last: time.Now()}
		patient, cancel := w.WithTimeout(ctx, time.Second)
		defer cancel()
		time.Sleep(7 * time.Second) // no tick runs meanwhile, which simulates a process pause
		synctest.Wait()
		if patient.Err() != nil {
			t.Fatal("the timeout expired during the pause")
		}
		go func() {
			for Sleep(ctx, tick) {
				w.Stood()
			}
		}()
		begun := time.Now()
		<-patient.Done()
		if took := time.Since(begun); took < 900*time.Millisecond || took > 1100*time.Millisecond {
			t.Errorf("it waited for %v", took)
		}
		if context.Cause(patient) != context.DeadlineExceeded {
			t.Error(context.Cause(patient))
		}
	})
}

// Without pauses, the watchdog reports nothing and timeouts are exact.
func TestWatchIsQuiet(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, stop := context.WithCancel(t.Context())
		w := NewWatch(ctx, nil)
		begun := time.Now()
		patient, cancel := w.WithTimeout(ctx, 3*time.Second)
		defer cancel()
		<-patient.Done()
		if took := time.Since(begun); took != 3*time.Second || w.Stood() != 0 || len(w.Standstills()) > 0 {
			t.Errorf("%v, paused for %v", took, w.Stood())
		}
		stop()
		synctest.Wait()
	})
}
