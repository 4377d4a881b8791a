package summary

import (
	"fmt"

	"maelraft/internal/bench/checker"
)

// Kind is one kind of anomaly, represented by its first instance.
type Kind struct {
	checker.Anomaly
	Times string // how many there are, in words
}

// KindsOf lists the kinds of anomalies in a reading. Anomalies with the same name but different
// meanings have different causes, so each meaning is listed.
func KindsOf(r checker.Reading) (all []Kind) {
	for _, name := range r.Kinds() {
		times := "once"
		if n := r.Counts[name]; n > 1 {
			times = fmt.Sprintf("%d times", n)
		}
		listed := map[string]bool{}
		for _, a := range r.Anomalies {
			if a.Name == name && !listed[a.Meaning] {
				all = append(all, Kind{a, times})
				listed[a.Meaning], times = true, "in another way"
			}
		}
	}
	return all
}
