package driver_test

import (
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"time"

	"maelraft/raft"
)

// sleeper is a counter in which one method takes a minute.
type sleeper struct {
	counter
	in string
}

func (s *sleeper) at(method string) {
	if method == s.in {
		time.Sleep(time.Minute)
	}
}

func (s *sleeper) Apply(raft.Index, int) int { s.at("Apply"); return 0 }
func (s *sleeper) Query(int) int             { s.at("Query"); return 0 }
func (s *sleeper) Snapshot() []byte          { s.at("Snapshot"); return []byte("0") }

func TestHungMachineIsNamed(t *testing.T) {
	calls := []string{"Apply of entry 2", "Query after entry 2", "Snapshot after entry 2"}
	inBubbles(t, calls, func(t *testing.T, call string) {
		var log strings.Builder
		o := options{Settings: patient(), Log: slog.New(slog.NewTextHandler(&log, nil))}
		d := startMachine(t, &sleeper{in: strings.Fields(call)[0]}, o)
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
