package driver

import (
	"testing"
	"time"
)

// A waiting caller may unregister its request only after Stop has released the timer. A timer that
// started then would keep the driver in memory for good.
func TestEndedRequestStartsNoTimer(t *testing.T) {
	d := &Driver[int, int]{epoch: time.Now()}
	req := d.newAwaited()
	req.deadline = maxLimit
	d.register(req)
	d.fail(req, ErrStopped)
	d.stopTimer()
	d.expire(d.Now())
	if d.pending.timer.Stop() {
		t.Error("the timer runs again")
	}
}
