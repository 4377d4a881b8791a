package clock

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestStarvation(t *testing.T) {
	const s = time.Second
	for name, c := range map[string]struct {
		Strain
		want bool
	}{
		"idle":                      {Strain{10 * s, 0, 0, false}, false},
		"low-priority programs":     {Strain{10 * s, 0, s / 2, true}, false},
		"coarse timers":             {Strain{10 * s, 0, 4 * s, false}, false},
		"one pause in a long test":  {Strain{100 * s, 2 * s, 0, true}, false},
		"one pause in a brief test": {Strain{s / 2, s / 5, 0, true}, false},
		"waits for a CPU":           {Strain{10 * s, s / 2, s / 2, true}, true},
		"paused on an idle machine": {Strain{10 * s, 2 * s, 0, false}, true},
	} {
		if got := c.Starvation(); (got != "") != c.want {
			t.Errorf("%s: %q", name, got)
		}
	}
}

// A watch without its goroutine ticks only when the test says so, as late as the test likes.
func TestStrainCountsLateTicks(t *testing.T) {
	synctest.Test(t, func(*testing.T) {
		w := &Watch{last: time.Now()}
		tickLate := func(late time.Duration) {
			time.Sleep(tick + late)
			w.Stood()
		}
		tickLate(time.Second) // before the interval
		strain := w.Strain(func() func() bool { return func() bool { return true } })
		const ms = time.Millisecond
		for _, late := range []time.Duration{0, ms, 30 * ms, 20 * ms, 500 * ms} {
			tickLate(late)
		}
		if got, want := strain(), (Strain{5*tick + 551*ms, 500 * ms, 50 * ms, true}); got != want {
			t.Errorf("got %+v, want %+v", got, want)
		}
	})
}
