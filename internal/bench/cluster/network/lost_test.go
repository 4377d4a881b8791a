package network

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestJournalSaysWhyAMessageWasLost(t *testing.T) {
	t.Parallel()
	n1 := map[string]bool{"n1": true}
	for _, c := range []struct {
		before, after Weather // the sending
		want          string
	}{
		{Weather{LossShare: 1}, Weather{}, LostToLoss},
		{Weather{Down: n1}, Weather{}, LostToKill},
		{Weather{}, Weather{Down: n1}, LostToKill},
		{Weather{Paused: n1}, Weather{}, LostToPause},
		{Weather{}, Weather{}, LostToEnd},
	} {
		synctest.Test(t, func(t *testing.T) {
			file, cfg := &memoryFile{}, constantLatency(10)
			cfg.Journal, cfg.LimitsPaused = newJournal(file, 1<<20), true
			rt, _, end := wire(t, cfg)
			rt.SetWeather(c.before)
			for range 2 * maxRedelivered {
				post(t, rt, "n0", "n1", "x")
			}
			time.Sleep(time.Millisecond)
			rt.SetWeather(c.after)
			end()
			rt.Abandon()
			if err := cfg.Journal.Close(); err != nil {
				t.Fatal(err)
			}
			lines, _ := file.lines(t)
			records, _ := readAll(t, strings.Join(lines, "\n"))
			if got := records[0]; got.Fate != FateLost || got.LostTo != c.want {
				t.Errorf("got %+v, want it lost to %s", got, c.want)
			}
		})
	}
}
