package txn

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/checker/isolation"
)

// completeMeanings adds to a workload's explanations of anomalies the process and realtime variants
// of each cycle, and appends to each explanation the weakest models that forbid the anomaly.
func completeMeanings(own map[string]string) map[string]string {
	all := maps.Clone(own)
	for _, name := range []string{
		isolation.DirtyWrite, isolation.CircularFlow,
		isolation.ReadSkew, isolation.NonAdjacent, isolation.WriteSkew,
	} {
		all[name+isolation.Process] = "A client observed a state older than its own previous " +
			"transaction. " + own[name]
		all[name+isolation.Realtime] = "A transaction started after another had completed, but " +
			"was ordered before it, as in a stale read."
	}
	for name, meaning := range all {
		if models := isolation.RuledOut(name); len(models) > 0 {
			all[name] = fmt.Sprintf("%s (Forbidden by %s and all stronger models.)",
				meaning, join(models))
		}
	}
	all[Disagree] = "Nodes end with different values, although no fault is active."
	return all
}

// explainOwnWrites explains the one anomaly that the strict check reports although no model of the
// test forbids it. The usual explanation would cite a model that the user has not asked for.
func (w *Workload) explainOwnWrites(strict checker.Reading) {
	for i, a := range strict.Anomalies {
		if a.Name == isolation.Internal && !w.forbids(a.Name) {
			strict.Anomalies[i].Meaning = "A transaction's read contradicts its own earlier " +
				"write. (The strict rules forbid this under every model.)"
		}
	}
}

// forbids reports whether a model of the test forbids the anomaly.
func (w *Workload) forbids(anomaly string) bool {
	return slices.ContainsFunc(w.Models, func(m isolation.Model) bool { return m.Forbids(anomaly) })
}

func join(models []isolation.Model) string {
	var names []string
	for _, m := range models {
		names = append(names, string(m))
	}
	return strings.Join(names, " and ")
}
