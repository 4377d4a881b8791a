package clock

import (
	"errors"
	"syscall"
	"time"
)

// shortSleep sleeps for at most a few milliseconds, to within about 0.1 ms.
func shortSleep(d time.Duration) {
	left := syscall.NsecToTimespec(int64(d))
	for ts := left; errors.Is(syscall.Nanosleep(&ts, &left), syscall.EINTR); ts = left {
		// The runtime's preemption signals interrupt the call: sleep for the remainder.
	}
}
