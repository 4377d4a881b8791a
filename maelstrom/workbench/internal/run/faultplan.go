package workbench

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"maelraft/maelstrom/internal/base/printable"
	"maelraft/maelstrom/workbench/faults"
	"maelraft/maelstrom/workbench/internal/faultplan"
)

// storeFaults writes the faults of the test as a plan, if it has any.
func (b *bench) storeFaults() {
	text := b.opts.planned.text
	if b.opts.NemesisPlan == "" {
		if len(b.opts.faults()) == 0 || b.nemesis == nil {
			return
		}
		text = b.drawnPlan()
	}
	b.unstored.add(faultsFile, os.WriteFile(filepath.Join(b.dir, faultsFile), []byte(text), 0o644))
}

// drawnPlan returns the drawn faults. Comments say how to play them, and what a plan cannot say.
func (b *bench) drawnPlan() string {
	o := b.opts
	o.Nemesis, o.NemesisInterval, o.TestCount = faults.None, DefaultOptions().NemesisInterval, 1
	o.NemesisPlan, o.caller = faultsFile, caller{}
	lines := []string{
		"# The faults of --nemesis " + b.opts.Nemesis + ". To play a copy of this file:",
		"# " + printable.Line(commandLine(o)),
		faultplan.Heading,
	}
	lines = append(lines, b.nemesis.Drawn()...)
	if cut := b.opts.lastCut(); cut != nil && cut.Outlasts > 0 && b.end > cut.At {
		lines = append(lines,
			fmt.Sprintf("# The challenge kept the last cut for %v after the load.", cut.Outlasts))
	}
	if b.opts.staleFrom() > 0 {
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

// withStoredPlan returns the options that repeat the test in a directory of the store. They name
// its copy of the plan, because the user may edit the original.
func (o Options) withStoredPlan(dir string) Options {
	stored := filepath.Join(dir, faultsFile)
	if info, err := os.Stat(stored); o.NemesisPlan != "" && err == nil &&
		info.Size() == int64(len(o.planned.text)) { // the disk may have been full
		o.NemesisPlan = stored
	}
	return o
}
