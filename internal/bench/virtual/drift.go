package virtual

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
)

// MaxDrift is the largest drift, in percent. Its product with maxTime fits in an int64.
const MaxDrift = 1000

// Drift makes the clocks of some nodes run faster than the cluster's clock, which the other nodes
// read. Only the ratio of two speeds can matter to the nodes, so no clock needs to be slower. All
// clocks start at 0, and a restart does not affect them. The zero value is no drift.
type Drift struct {
	// Percent says by how much the clock of each fast node is faster. It is never modified.
	Percent map[string]int
	// Until, unless it is 0, is the time on the cluster's clock from which all clocks have the same
	// speed. A fast clock keeps its lead.
	Until int64
}

// IsZero reports whether all nodes read the cluster's clock.
func (d Drift) IsZero() bool { return len(d.Percent) == 0 }

// Fast returns those of the nodes whose clocks are fast.
func (d Drift) Fast(nodes []string) []string {
	isUsual := func(node string) bool { return d.Percent[node] == 0 }
	return slices.DeleteFunc(slices.Clone(nodes), isUsual)
}

// Without returns the drift in which a node reads the cluster's clock.
func (d Drift) Without(node string) Drift {
	d.Percent = maps.Clone(d.Percent)
	delete(d.Percent, node)
	if d.IsZero() {
		return Drift{}
	}
	return d
}

// endedAt returns the drift that ends at a time, unless it has ended before.
func (d Drift) endedAt(now int64) Drift {
	if d.IsZero() || now == 0 {
		return Drift{}
	}
	if d.Until == 0 || now < d.Until {
		d.Until = now
	}
	return d
}

// driftStep is in microseconds. Any whole percentage of it is a whole number.
const driftStep = 100

// rounded returns the first time from at on that the cluster's clock may show. During a drift, that
// clock moves by whole steps. Otherwise a fast clock would have to be rounded, and could gain more
// than its percentage between two inputs, which breaks a lease that allows for exactly that.
func (d Drift) rounded(at int64) int64 {
	end := cmp.Or(d.Until, maxTime)
	if d.IsZero() || at >= end {
		return at
	}
	return min((at+driftStep-1)/driftStep*driftStep, end)
}

// Local returns what a node's clock shows at a time of the cluster's clock. A fast clock gains no
// lead beyond maxTime, which the protocol could not carry.
func (d Drift) Local(node string, now int64) int64 {
	drifted := now
	if d.Until != 0 {
		drifted = min(now, d.Until)
	}
	lead := drifted * int64(d.Percent[node]) / 100
	return max(now, min(now+lead, maxTime))
}

// reaches returns the first time of the cluster's clock at which a node's clock shows at least
// local. It rounds up, so that no timer fires early.
func (d Drift) reaches(node string, local int64) int64 {
	speed := 100 + int64(d.Percent[node])
	at := (local*100 + speed - 1) / speed
	if d.Until == 0 || at <= d.Until {
		return at
	}
	lead := d.Local(node, d.Until) - d.Until
	return local - lead
}

// parseDrift validates the fields of a stored schedule. It omits the nodes that have no drift.
func parseDrift(percent map[string]int, until int64, nodes []string) (Drift, error) {
	if until < 0 || until > maxTime {
		return Drift{}, fmt.Errorf(`"drift_until" must be microseconds from 0 to 2^53, got %d`,
			until)
	}
	for _, node := range slices.Sorted(maps.Keys(percent)) {
		switch p := percent[node]; {
		case !slices.Contains(nodes, node):
			return Drift{}, fmt.Errorf(`"drift" may name only n0 to n%d, got %.40q`,
				len(nodes)-1, node)
		case p < 0 || p > MaxDrift:
			return Drift{}, fmt.Errorf(`the "drift" of %s must be 0 to %d percent, got %d`,
				node, MaxDrift, p)
		case p == 0:
			delete(percent, node)
		}
	}
	if len(percent) == 0 {
		return Drift{}, nil
	}
	return Drift{Percent: percent, Until: until}, nil
}

// validateTime refuses a time of the cluster's clock at which a fast clock has reached maxTime.
func (d Drift) validateTime(at int64, nodes []string) error {
	for _, node := range d.Fast(nodes) {
		if end := d.reaches(node, maxTime); at >= end {
			return fmt.Errorf(`"at" must be below %d, when the clock of %s reaches 2^53, got %d`,
				end, node, at)
		}
	}
	return nil
}
