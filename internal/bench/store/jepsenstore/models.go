package jepsenstore

import (
	"slices"

	"maelraft/internal/bench/checker/isolation"
)

// RuledOutModels returns Elle's names of the weakest consistency models that forbid one of the
// anomalies, and of the stronger ones.
func RuledOutModels(anomalies []string) (weakest, stronger []string) {
	for _, m := range isolation.Models() {
		name := string(m)
		if m == isolation.StrictSerializable {
			name = "strong-serializable"
		}
		weakerForbids := func(anomaly string) bool {
			return m.Forbids(anomaly) && !slices.Contains(isolation.RuledOut(anomaly), m)
		}
		switch {
		case slices.ContainsFunc(anomalies, weakerForbids):
			stronger = append(stronger, name)
		case slices.ContainsFunc(anomalies, m.Forbids):
			weakest = append(weakest, name)
		}
	}
	return weakest, stronger
}
