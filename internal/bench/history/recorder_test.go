package history

import (
	"testing"
	"time"
)

// A fault's change waits for the network, whose filter may be reading the clock.
func TestClockIsReadableDuringAChange(t *testing.T) {
	r := NewRecorder()
	r.Begin()
	var during time.Duration
	at := r.Note("kill", nil, func() { during = max(r.Since(r.Begun()), r.Now()) })
	if during > at.Time {
		t.Errorf("the note at %v precedes its change at %v", at.Time, during)
	}
}
