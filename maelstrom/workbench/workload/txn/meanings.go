package txn

import (
	"fmt"
	"maps"
	"strings"

	"maelraft/maelstrom/workbench/checker/isolation"
)

// Meanings completes a workload's explanations of anomalies. It adds the process and realtime
// variants of each cycle, and appends to each explanation the weakest models that forbid the
// anomaly.
func Meanings(own map[string]string) map[string]string {
	all := maps.Clone(own)
	for _, name := range []string{
		isolation.DirtyWrite, isolation.CircularFlow,
		isolation.ReadSkew, isolation.NonAdjacent, isolation.WriteSkew,
	} {
		all[name+isolation.Process] = "A client observed a state older than its own previous " +
			"transaction. Is it served from replicas that lag behind? " + own[name]
		all[name+isolation.Realtime] = "A transaction started after another had completed, but " +
			"was ordered before it, as in a stale read. Does a node reply from its local copy " +
			"without checking that the copy is current?"
	}
	for name, meaning := range all {
		if models := isolation.RuledOut(name); len(models) > 0 {
			all[name] = fmt.Sprintf("%s (Forbidden by %s and all stronger models.)",
				meaning, join(models))
		}
	}
	all[Disagree] = "Nodes have different values, although all faults have healed. Does each " +
		"node resend its writes until all other nodes acknowledge them?"
	return all
}

func join(models []isolation.Model) string {
	var names []string
	for _, m := range models {
		names = append(names, string(m))
	}
	return strings.Join(names, " and ")
}
