package registers

import (
	"slices"

	"maelraft/internal/bench/history"
)

// example has the operations that show a violation. They contradict each other, whichever of the
// other updates have taken effect.
type example struct {
	window
	listed []*Access // in order of invocation
	blamed []*Access // those whose results cannot all be right
}

// directExample blames the culprit, and a failed update whose value it saw: that error may be wrong.
func (v *violation) directExample() example {
	e := example{window: everything, listed: append(slices.Clone(v.evidence), v.culprit)}
	e.start = v.culprit.Op.Invoked.Index
	slices.SortStableFunc(e.listed, byInvocation)
	for _, o := range e.listed {
		if o == v.culprit || o.Op.Outcome == history.Fail {
			e.blamed = append(e.blamed, o)
		}
	}
	return e
}

// searchedExample blames each result that the contradiction needs. The search gets stuck at the
// culprit, but may have accepted an earlier result that is the wrong one.
func (v *violation) searchedExample(ops []*Access, q *quota) example {
	e := example{window: v.shrink(ops, q)}
	needed := v.needed(e.problem(ops, v.reading), q.upTo(windowSteps))
	e.blamed = slices.DeleteFunc(slices.Clone(needed), func(o *Access) bool { return o.F == Write })
	isListed := map[*Access]bool{}
	for _, o := range needed {
		isListed[o] = true
	}
	u := indexUpdates(ops)
	overwritten := map[*Access]*Access{} // the sources that are too old, with their overwriters
	for _, result := range lastOps(e.blamed, explainLines, v.culprit) {
		s := observe(result, v.reading)
		for _, o := range ops {
			if !s.mayResultFrom(o) {
				continue
			}
			if later := u.overwriter(o.end(), s); later != nil {
				overwritten[o] = later
			} else {
				isListed[o] = true
			}
		}
	}
	for _, o := range ops {
		if isListed[o] || isListed[overwritten[o]] {
			e.listed = append(e.listed, o)
		}
	}
	return e
}

// needed returns the known operations of a problem that it needs to be impossible. It makes one
// after the other unknown, which only allows more orders.
func (v *violation) needed(p *problem, q *quota) (needed []*Access) {
	for _, s := range p.register.steps {
		needed = append(needed, s.access)
	}
	all := slices.Concat(needed, p.unknown)
	slices.SortStableFunc(all, byInvocation)
	for _, candidate := range slices.Clone(needed) {
		if q.isUsedUp() {
			break
		}
		rest := slices.DeleteFunc(slices.Clone(needed), func(o *Access) bool { return o == candidate })
		relaxed, next := newProblem(p.register.initial), rest
		for _, o := range all {
			if len(next) > 0 && o == next[0] {
				relaxed.addKnown(o, v.reading)
				next = next[1:]
			} else {
				relaxed.addUnknown(o)
			}
		}
		relaxed.known = relaxed.register.index(relaxed.known)
		if relaxed.solve(q).culprit == v.culprit {
			needed = rest
		}
	}
	return needed
}

// mayResultFrom reports whether an update began in time to store what the operation saw.
func (in step) mayResultFrom(update *Access) bool {
	if !update.mayChange() || update.Op.Invoked.Index > in.returned || !in.sees(update.To) {
		return false
	}
	isMismatch := in.act == actDiffers || in.act == actMismatch
	return !isMismatch || update.F == Write || update.From == in.from
}

// picture returns the problem to draw, which has exactly the listed operations. A cas that is not
// blamed may lack the source of its value, and must not fail for that.
func (e example) picture(rd reading) *problem {
	p := newProblem(e.initial)
	for _, o := range e.listed {
		s := observe(o, rd)
		isContext := s.act == actCAS && !slices.Contains(e.blamed, o)
		switch {
		case isContext && o.end() < e.start:
			s.act = actWrite
			p.addStep(s)
		case isContext || o.Op.Outcome == history.Info:
			p.addUnknown(o)
		default:
			p.addStep(s)
		}
	}
	return p
}
