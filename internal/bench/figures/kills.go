package figures

import (
	"strings"

	"maelraft/internal/bench/faults"
	"maelraft/internal/bench/faults/faultplan"
)

// Kills counts the kill faults with one kind of target.
type Kills struct {
	// Times is the number of faults, and Nodes the number of processes that they killed.
	Times int `json:"times"`
	Nodes int `json:"nodes"`
}

// countKills counts kills by kind of target (faults.Hits). Power cuts and wipes are kills too.
func countKills(phases []faults.Phase) map[string]Kills {
	all := map[string]Kills{}
	for _, p := range phases {
		if p.Begun == nil || !faultplan.Kills(p.Begun.Fault) {
			continue
		}
		target := strings.TrimPrefix(p.Begun.Kind, p.Begun.Fault+" ")
		k := all[target]
		k.Times, k.Nodes = k.Times+1, k.Nodes+len(p.Begun.Killed)
		all[target] = k
	}
	return all
}
