package network

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/internal/bench/cluster/protocol"
)

func TestFilterHoldsDropsAndRepeats(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		file, cfg := &memoryFile{}, constantLatency(1)
		cfg.Journal = newJournal(file, 1<<20)
		cfg.Journal.Begin(0)
		rt, sinks, end := wire(t, cfg)
		seen := map[string]*Packet{}
		rt.SetFilter(func(p *Packet) Action {
			seen[p.Kind] = p
			return map[string]Action{"late": Hold, "never": Hold, "down": Hold, "cut": Drop}[p.Kind]
		})
		for _, kind := range []string{"twice", "late", "never", "cut", "down"} {
			post(t, rt, "n0", "n1", kind)
		}
		rt.sendFromClient(protocol.Message{Src: rt.AddClient().ID, Dest: "n2", Kind: "request", Body: []byte("{}")})
		time.Sleep(5 * time.Millisecond)
		rt.Discard(seen["never"])
		rt.Deliver(seen["late"])
		rt.Deliver(seen["twice"])
		rt.Discard(seen["late"]) // it is no longer held
		time.Sleep(time.Millisecond)
		rt.SetWeather(Weather{Down: map[string]bool{"n1": true}})
		rt.Deliver(seen["down"])
		end()
		if err := cfg.Journal.Close(); err != nil {
			t.Fatal(err)
		}

		if got := sinks["n1"].String(); got != "twice@1 late@5 twice@5" || seen["request"] != nil {
			t.Errorf("n1 got %s; the filter saw %v", got, seen)
		}
		if s := rt.Snapshot(); s.Dropped != 2 || s.Duplicated != 1 || s.Lost != 1 {
			t.Errorf("%+v", s)
		}
		lines, _ := file.lines(t)
		for _, want := range [][3]string{
			{"0", "twice", `"received_ns":1000000`},
			{"0", "twice", `"received_ns":5000000`},
			{"1", "late", `"received_ns":5000000`},
			{"2", "never", `"dropped_ns":5000000`},
			{"3", "cut", `"dropped_ns":0`},
			{"4", "down", `"lost_ns":6000000,"lost_to":"kill"`},
		} {
			line := `{"id":` + want[0] + `,"src":"n0","dest":"n1","type":"` + want[1] + `","sent_ns":0,` +
				want[2] + `,"body":{"type":"` + want[1] + `"}}`
			if !slices.Contains(lines, line) {
				t.Errorf("the journal lacks %s:\n%q", line, lines)
			}
		}
	})
}
