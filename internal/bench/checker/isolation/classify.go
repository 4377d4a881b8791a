package isolation

import (
	"slices"

	"maelraft/internal/bench/checker"
)

// Classification places a history among the models.
type Classification struct {
	// Strongest are the strongest models of which no anomaly was found.
	Strongest []Model
	// IsProven is set if the history satisfies them. Otherwise it leaves the order of some writes
	// open, and each possible order may have an anomaly.
	IsProven bool
	// IsExact is set if the history violates all stronger models. It may not if a check is
	// undecided, as when a search has reached its limit.
	IsExact bool
}

// CheckAndClassify is like Check, and also classifies the history unless the verdict is unknown.
func (c Checker) CheckAndClassify(transactions []Transaction) (checker.Reading, Classification) {
	a := c.check(transactions)
	found := a.found
	switch {
	case found.Verdict == checker.Unknown:
		return found, Classification{}
	case found.Verdict == checker.Valid && slices.Contains(c.Models, StrictSerializable):
		isProven := a.proves(StrictSerializable)
		return found, Classification{[]Model{StrictSerializable}, isProven, true}
	case found.Verdict == checker.Valid && a.forbids(AbortedRead):
		return found, a.classify() // the graph is that of read-committed
	default:
		return found, c.classify(transactions)
	}
}

func (c Checker) classify(transactions []Transaction) Classification {
	c.Models = []Model{ReadCommitted}
	if a, ok := c.analyze(transactions); ok && a.found.Verdict == checker.Valid {
		return a.classify()
	}
	return c.classifyUncommitted(transactions)
}

// classify judges one graph under all models that forbid aborted reads.
func (a *analysis) classify() Classification {
	found := Classification{IsProven: true, IsExact: true}
	for _, model := range slices.Backward(models) {
		isImplied := func(s Model) bool { return s.includes(model.name) }
		if !model.name.Forbids(AbortedRead) || slices.ContainsFunc(found.Strongest, isImplied) {
			continue
		}
		verdict := a.verdictUnder(model.name)
		found.IsExact = found.IsExact && verdict != checker.Unknown
		if verdict == checker.Valid {
			found.Strongest = append(found.Strongest, model.name)
			found.IsProven = found.IsProven && a.proves(model.name)
		}
	}
	if len(found.Strongest) == 0 {
		return a.classifyUncommitted(a.transactions)
	}
	return found
}

// classifyUncommitted classifies a history that is not valid under read-committed.
func (c Checker) classifyUncommitted(transactions []Transaction) Classification {
	c.Models = []Model{ReadUncommitted}
	a := c.check(transactions)
	if a.found.Verdict != checker.Valid {
		return Classification{IsExact: a.found.Verdict == checker.Invalid}
	}
	return Classification{c.Models, a.proves(ReadUncommitted), true}
}

// verdictUnder judges the graph anew, under one model.
func (a *analysis) verdictUnder(m Model) checker.Verdict {
	for anomaly := range a.noticed {
		if m.Forbids(anomaly) {
			return checker.Invalid
		}
	}
	a.Models, a.found = []Model{m}, checker.Reading{Verdict: checker.Valid}
	a.judge()
	return a.found.Verdict
}

// proves reports whether a history satisfies a model of which no anomaly was found.
func (a *analysis) proves(m Model) bool {
	if a.LikeElle || a.noticed[IncompatibleOrder] {
		return false
	}
	// Under the other models, any order of the writes that agrees with the graph is legal.
	dependsOnOrder := m.Forbids(LostUpdate) || m.Forbids(longFork)
	if !a.registers {
		dependsOnOrder = m.Forbids(LostUpdate) && !m.Forbids(WriteSkew)
	}
	return !dependsOnOrder || a.inferOrders(a.orderOf(m))
}
