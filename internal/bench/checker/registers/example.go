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

// directExample blames the culprit, and a failed update whose value it saw.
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
	var results []step
	for _, o := range lastOps(e.blamed, explainLines, v.culprit) {
		results = append(results, observe(o, v.reading))
	}
	e.list(ops, needed, results)
	return e
}

// list lists the needed operations, and the updates that some results may have seen. It includes
// one that was overwritten too early, if the overwriter is listed.
func (e *example) list(ops, needed []*Access, results []step) {
	isListed := map[*Access]bool{}
	for _, o := range needed {
		isListed[o] = true
	}
	u, overwriter := indexUpdates(ops), map[*Access]*Access{}
	for ; len(results) > 0; results = results[1:] {
		for _, o := range ops {
			if isListed[o] || !results[0].mayResultFrom(o) {
				continue
			}
			overwriter[o] = u.overwriter(o.end(), results[0])
			isListed[o] = overwriter[o] == nil
			if isListed[o] && o.F == CAS && o.end() >= e.start { // it needs a source too
				results = append(results, step{
					act: actCAS, from: o.From,
					invoked: max(o.Op.Invoked.Index, e.start), returned: min(o.end(), e.end),
				})
			}
		}
	}
	for _, o := range ops {
		if isListed[o] || isListed[overwriter[o]] {
			e.listed = append(e.listed, o)
		}
	}
}

// needed returns the known operations of a problem that it needs to be impossible. It makes one
// after the other unknown, which only allows more orders.
func (v *violation) needed(p *problem, q *quota) (needed []*Access) {
	for _, s := range p.register.steps {
		needed = append(needed, s.access)
	}
	all := slices.Concat(needed, p.unknown)
	slices.SortStableFunc(all, byInvocation)
	for _, candidate := range needed {
		if q.isUsedUp() {
			break
		}
		i := slices.Index(needed, candidate)
		rest := slices.Concat(needed[:i], needed[i+1:])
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
