package judge

import (
	"fmt"

	"maelraft/internal/base/printable"
	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/workload"
)

// This file has the rules on how long a whole cluster may stop serving.

// longOutage applies --max-outage.
func longOutage(e *Evidence) []cause {
	limit := e.Test.Rules.MaxOutage
	if limit == 0 {
		return nil
	}
	longest := e.Facts.LongestOutage()
	if longest.Length < limit {
		return nil
	}
	text := fmt.Sprintf("a connected majority served no write for %.0f ms between %.1f s and "+
		"%.1f s, and --max-outage is %v.", longest.MS(),
		longest.From.Seconds(), longest.To.Seconds(), limit)
	if p, found := e.Facts.FaultBefore(longest); found {
		text += fmt.Sprintf(" The last fault before that was at %.1f s: %s.",
			p.At.Seconds(), p.Event())
	}
	failed := e.Facts.FailedIn(longest)
	telling := mostTelling(failed)
	if telling != nil {
		text += fmt.Sprintf(" %s failed meanwhile: %s",
			printable.Count(len(failed), "write", "writes"), workload.Trouble(telling))
	}
	c := forStrict(testRule("max-outage"), checker.Invalid, text)
	c.Op = telling
	c.timing = loadInTime
	return []cause{c}
}

// outage reports a running cluster in which no node served a request for a long time.
func outage(e *Evidence) []cause {
	if e.Test.Nodes.Cluster == nil {
		return nil
	}
	since, found := e.load().FindAbsence()
	if !found {
		return nil
	}
	c := forStrict(testRule("outage"), checker.Invalid, fmt.Sprintf(
		"no node served anything for five client timeouts, starting at %.1f s", since.Seconds()))
	c.timing = loadInTime
	return []cause{c}
}
