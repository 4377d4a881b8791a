package disk

import (
	"testing"
	"time"
)

func TestWhichSyncAnAimHolds(t *testing.T) {
	const never, later, now, far = tearsNever, tearsLater, tearsNow, time.Hour
	for name, c := range map[string]struct {
		aim   Aim
		left  time.Duration
		syncs []prospect
		first int // to be held
	}{
		"the next":             {Aim{}, far, []prospect{never, never}, 0},
		"after passes":         {Aim{Passes: 2}, far, []prospect{now, now, never, never}, 2},
		"a due cut":            {Aim{Passes: 2, Tears: true}, 0, []prospect{later}, 0},
		"a tear":               {Aim{Tears: true}, far, []prospect{later, never, now, later}, 2},
		"a tear after a pass":  {Aim{Passes: 1, Tears: true}, far, []prospect{now, later, now}, 2},
		"no time for a tear":   {Aim{Tears: true}, syncLead, []prospect{later}, 0},
		"no hope for a tear":   {Aim{Tears: true}, far, []prospect{never, never, never}, 2},
		"hope between commits": {Aim{Tears: true}, far, []prospect{never, never, later, never, now}, 4},
	} {
		d, err := New(t.TempDir(), false)
		if err != nil {
			t.Fatal(err)
		}
		hits := 0
		c.aim.Due, c.aim.Hit = time.Now().Add(c.left), func() { hits++ }
		for i, p := range c.syncs {
			d.SetAim(&c.aim)
			if got := d.holds(func() prospect { return p }); got != (i >= c.first) {
				t.Errorf("%s: sync %d is held: %v", name, i, got)
			}
		}
		d.SetAim(nil)
		if hits != 1 || d.holds(nil) {
			t.Errorf("%s: got %d hits, or a sync is held without an aim", name, hits)
		}
	}
}
