package disk

import (
	"strings"
	"testing"
	"time"
)

// Each letter of a test is a sync, which tears never (-), later (l) or now (n). The disk lets it
// end (e), lets it end slowly (s), or holds it (h).
func TestWhichSyncAnAimHolds(t *testing.T) {
	const far = time.Hour
	prospects := map[rune]prospect{'-': tearsNever, 'l': tearsLater, 'n': tearsNow}
	for name, c := range map[string]struct {
		aim         Aim
		left        time.Duration
		syncs, want string
	}{
		"the next":             {Aim{}, far, "--", "hh"},
		"after passes":         {Aim{Passes: 2}, far, "nn--", "eshh"},
		"a due cut":            {Aim{Passes: 2, Tears: true}, 0, "l", "h"},
		"a tear":               {Aim{Tears: true}, far, "l-nl", "eehh"},
		"a tear after a pass":  {Aim{Passes: 1, Tears: true}, far, "nln", "eeh"},
		"no time for a tear":   {Aim{Tears: true}, syncLead, "l", "h"},
		"no hope for a tear":   {Aim{Tears: true}, far, "---", "eeh"},
		"hope between commits": {Aim{Tears: true}, far, "--l-n", "eeeeh"},
		"a number":             {Aim{Sync: 3}, 0, "nnnn", "eehh"},
		"a number and a pass":  {Aim{Sync: 3, Passes: 1}, 0, "nnnn", "eshh"},
	} {
		d, err := New(t.TempDir(), false)
		if err != nil {
			t.Fatal(err)
		}
		var hits []int
		c.aim.Due, c.aim.Hit = time.Now().Add(c.left), func(sync int) { hits = append(hits, sync) }
		got := ""
		for _, letter := range c.syncs {
			d.SetAim(&c.aim)
			got += fateOf(d, d.newSync(func() prospect { return prospects[letter] }))
		}
		if got != c.want || len(hits) != 1 || hits[0] != strings.Index(got, "h")+1 {
			t.Errorf("%s: got %s and the hits %v, want %s", name, got, hits, c.want)
		}
		d.SetAim(nil)
		if d.holds(d.newSync(nil)) {
			t.Errorf("%s: a sync is held without an aim", name)
		}
	}
}

// fateOf asks twice, as a sync does that is woken.
func fateOf(d *Disk, s *waitingSync) string {
	d.holds(s)
	switch {
	case d.holds(s):
		return "h"
	case s.slowUntil.IsZero():
		return "e"
	}
	return "s"
}
