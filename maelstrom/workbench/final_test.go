package workbench

import (
	"strings"
	"testing"

	"maelraft/maelstrom/workbench/checker"
	"maelraft/maelstrom/workbench/faults"
	"maelraft/scripts/short"
)

// Final reads heal all faults and read every key at every node. The statistics exclude them.
func TestFinalReads(t *testing.T) {
	t.Parallel()
	for _, c := range short.Some([]struct {
		defect, flag string
		strict       checker.Verdict
		says         string
	}{
		{"none", toyData, checker.Valid, ""},
		{"lost-write", toyData, checker.Invalid, "not-linearizable"},
		{"mute", toyData, checker.Invalid, "final operations got no result"},
	}) {
		t.Run(c.defect+c.flag, func(t *testing.T) {
			t.Parallel()
			o := toyOptions(t, 5)
			o.Nemesis, o.NemesisInterval, o.DataFlag, o.FinalReads, o.Rate = "kill,partition", 0.7, c.flag, true, 50
			if c.defect != "none" {
				o.Nemesis = faults.None
			}
			r, text, err := run(t, c.defect, o)
			if err != nil || r.Strict != c.strict || !strings.Contains(strings.Join(r.Reasons, "\n"), c.says) {
				t.Fatalf("%v %v %v", r.Strict, r.Reasons, err)
			}
			f := r.Finals
			if f == nil || f.Asked == 0 || f.Asked%3 != 0 || (f.Served == f.Asked) == (c.defect == "mute") || !strings.Contains(text, "Final operations: ") {
				t.Fatalf("%+v", f)
			}
			events := readFile(t, r.Store, "history.jsonl")
			invoked := strings.Count(events, `"invoke"`)
			if tries := invoked - r.Figures.Operations.Total; tries < f.Served {
				t.Errorf("%d operations, %d in the figures, and %d final reads", invoked, r.Figures.Operations.Total, f.Served)
			}
			times, nodes := 0, 0
			for _, k := range r.Figures.Kills {
				times, nodes = times+k.Times, nodes+k.Nodes
			}
			if struck := strings.Count(events, `"start-kill"`); times != struck || nodes < times ||
				(times > 0) != strings.Contains(text, "Kills: ") {
				t.Errorf("%+v, and %d kills", r.Figures.Kills, struck)
			}
		})
	}
}
