package driver_test

import (
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"time"
)

func TestHungMachineIsNamed(t *testing.T) {
	calls := []string{"Apply of entry 2", "Query after entry 2", "Snapshot after entry 2"}
	inBubbles(t, calls, func(t *testing.T, call string) {
		var log strings.Builder
		o := options{Settings: patient(), Log: slog.New(slog.NewTextHandler(&log, nil))}
		d := startMachine(t, &hooked{at: func(method string) {
			if method == strings.Fields(call)[0] {
				time.Sleep(time.Minute)
			}
		}}, o)
		go func() {
			_, _ = d.Apply(t.Context(), 1)
			_, _, _ = d.Backup(0, time.Hour)
		}()
		if time.Sleep(2 * time.Second); d.Hung() != nil {
			t.Errorf("too early: %v", d.Hung())
		}
		time.Sleep(40 * time.Second)
		if !strings.HasPrefix(fmt.Sprint(d.Hung()), call) || d.Trouble().Kind != "" {
			t.Errorf("Hung is %v, and Trouble %v", d.Hung(), d.Trouble())
		}
		if time.Sleep(20 * time.Second); d.Hung() != nil || d.Err() != nil || d.Executed() != 2 {
			t.Errorf("afterward: %v, %v, index %d", d.Hung(), d.Err(), d.Executed())
		}
		d.Stop()
		if text := log.String(); strings.Count(text, "WARN") != 2 || !strings.Contains(text, call) {
			t.Errorf("want one warning each for the start and the end, got:\n%s", text)
		}
	})
}
