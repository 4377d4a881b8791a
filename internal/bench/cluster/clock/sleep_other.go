//go:build !linux

package clock

import "time"

// shortSleep falls back to the runtime's timers.
func shortSleep(d time.Duration) { time.Sleep(d) }
