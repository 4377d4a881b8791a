package systemtest

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"maelraft/internal/bench/result"
	"maelraft/internal/bench/summary"
)

func TestPassSaysWhatItWithstood(t *testing.T) {
	t.Parallel()
	const (
		noEffect = `^No fault had an effect, and no message was dropped\.$`
		noTalk   = `^No fault had an effect\. No node sent a message directly to another\.$`
		dropped  = ` and [1-9]\d* dropped messages\.`
		intact   = ` and 0 dropped messages\.`
	)
	talking := counterReplica(backingOff(settle / 2))
	silent := inService("lin-kv", func(*storedCounter) {})
	for name, c := range map[string]struct {
		options Flags
		node    func(*sketch)
		want    string
	}{
		"no faults": {Flags{}, talking, `^$`},
		"cuts":      {Flags{Nemesis: "one-way"}, talking, `\d faults \(one-way\)` + dropped},
		"no link cut": {
			Flags{Nemesis: "bridge", NodeCount: 2, MaelstromQuirks: true}, talking, noEffect,
		},
		"none begins": {
			Flags{Nemesis: "kill", NemesisInterval: 1000, MaelstromQuirks: true}, talking, noEffect,
		},
		"no message": {Flags{Nemesis: "one-way,loss,duplicate,reorder,slow"}, silent, noTalk},
		"loss":       {Flags{Nemesis: "loss"}, talking, `\(loss\)` + dropped},
		"delays": {
			Flags{Nemesis: "slow,reorder,duplicate"},
			talking, `^Withstood \d+ faults \(\d duplicate, \d reorder, \d slow\)` + intact + `$`,
		},
		"lost in a kill": {Flags{Nemesis: "kill,loss"}, silent, `\(kill\).* No effect: loss\.$`},
		"some": {
			Flags{Nemesis: "pause,loss"}, silent, `\(pause\)` + intact + ` No effect: loss\.$`,
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			o := withPage(toyOptions(t, 3))
			o.Workload, o.Rate, o.NemesisInterval = "g-counter", 50, 0.4
			o.Concurrency = "50n" // so that some clients are free after a kill
			r, text := mustRun(t, name, o.With(c.options), using(launchSketch(c.node)))
			line := strings.Join(summary.FaultNotes(r.Faults), "")
			if !regexp.MustCompile(c.want).MatchString(line) {
				t.Errorf("%q does not match %s", line, c.want)
			}
			wantInAnswer(t, text, "VALID\n", line)
			if line != "" {
				wantInAnswer(t, text, "Served ", fmt.Sprintf(" %d requests.", r.Figures.Operations.Total))
			}
			if !strings.Contains(readFile(t, r.Store, result.PageFile), line) {
				t.Error("the report lacks the line")
			}
		})
	}
}
