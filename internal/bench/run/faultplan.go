package run

import (
	"fmt"
	"strings"

	"maelraft/internal/base/printable"
	"maelraft/internal/bench/faults/faultplan"
	"maelraft/internal/bench/store"
)

// storeFaults writes the faults of the test as a plan, if it has any.
func (b *bench) storeFaults() {
	text := b.spec.Faults.Plan.Text
	if b.spec.Faults.Plan.Path == "" {
		if len(b.spec.Faults.Drawn) == 0 || b.nemesis == nil {
			return
		}
		text = b.drawnPlan()
	}
	b.dir.Write(store.FaultsFile, []byte(text))
}

// drawnPlan returns the drawn faults. Comments say how to play them, and what a plan cannot say.
func (b *bench) drawnPlan() string {
	drawn := strings.Join(b.spec.Faults.Drawn, ",")
	lines := []string{
		"# The faults of --nemesis " + drawn + ". To play a copy of this file:",
		"# " + printable.Line(b.spec.Output.PlanCommand()),
	}
	if nodes := b.spec.Nodes; nodes.HasDirectories && nodes.DataFlag == "" {
		lines = append(lines, "# Give the nodes a new directory: this one has the data of this test.")
	}
	lines = append(lines, faultplan.Heading)
	lines = append(lines, b.nemesis.Drawn()...)
	if cut := b.spec.Faults.LastCut; cut != nil && cut.Outlasts > 0 && b.evidence.End > cut.At {
		lines = append(lines,
			fmt.Sprintf("# The challenge kept the last cut for %v after the load.", cut.Outlasts))
	}
	if b.spec.Faults.StaleFrom > 0 {
		lines = append(lines, "# The challenge also made seq-kv stale at the end.")
	}
	if b.members != nil {
		lines = append(lines, "# A plan cannot repeat the changes of members:")
		for _, c := range b.members.Calls {
			if c.AsksForChange() {
				lines = append(lines, fmt.Sprintf("# %.3fs %.3fs membership %s",
					c.From.Seconds(), c.To.Seconds(), printable.Line(c.Change.Text())))
			}
		}
	}
	return strings.Join(lines, "\n") + "\n"
}
