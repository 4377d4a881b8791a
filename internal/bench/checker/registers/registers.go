// Package registers checks that reads, writes and compare-and-sets of registers are linearizable:
// that they can be ordered so that each takes effect between its invocation and its completion.
package registers

import (
	"cmp"
	"maps"
	"runtime"
	"slices"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/history"
)

// Function is what an access does.
type Function int

// The functions of registers.
const (
	Read Function = iota
	Write
	CAS // compare and set
)

// Access is an operation on one register. Its values are canonical JSON (see history.Canonical).
type Access struct {
	Op       *history.Op
	Key      int
	F        Function
	From, To string // To also holds the result of a read and the value of a write
}

// Null is the JSON null value.
const Null = "null"

// reading selects the rules by which a history is interpreted.
type reading int

const (
	// official is Maelstrom's: failed operations are ignored, and a read may always return null.
	official reading = iota
	// strict treats errors 20 (no such key) and 22 (value differs) as observations of the register,
	// and a read of null as a violation.
	strict
	// lenient is strict, but forgives a wrong error code: a cas that fails with 20 or 22 only shows
	// that the value did not match, and a read of null stands for error 20.
	lenient
)

// Names of anomalies.
const (
	NotLinearizable = "not-linearizable"
	WrongErrorCode  = "wrong-error-code"
	Undecided       = "undecided"
)

// Check returns the official and the strict result for one register per key. Its work is
// limited by a number of steps, so the result does not depend on the machine.
func Check(accesses []Access) checker.Result {
	byKey := map[int][]*Access{}
	for i := range accesses {
		a := &accesses[i]
		byKey[a.Key] = append(byKey[a.Key], a)
	}
	for _, ops := range byKey {
		slices.SortStableFunc(ops, byInvocation)
	}
	return checkBoth(byKey, &quota{left: checkSteps + stepsPerOp*int64(len(accesses))})
}

// checkBoth gives the strict check half of the steps, and the official one the rest.
func checkBoth(byKey map[int][]*Access, q *quota) checker.Result {
	var r checker.Result
	r.Strict = checkKeys(byKey, strict, q.percent(50))
	for _, key := range r.Strict.Lists[keysList(checker.Valid)] {
		byKey[key] = nil // the official rules allow every order that the strict ones allow
	}
	r.Official = checkKeys(byKey, official, q)
	return r.Explain(map[string]string{WrongErrorCode: wrongCodeMeaning})
}

// CheckNullable is like Check for registers whose initial value is null, as in Jepsen's tests. The
// official result is Knossos's, which accepts any read of null. The strict one requires that such a
// read finds the register empty. CheckNullable modifies the accesses.
func CheckNullable(accesses []Access) checker.Result {
	for i := range accesses {
		for _, value := range []*string{&accesses[i].From, &accesses[i].To} {
			if *value == Null {
				*value = absent
			}
		}
	}
	return Check(accesses)
}

func byInvocation(a, b *Access) int { return cmp.Compare(a.Op.Invoked.Index, b.Op.Invoked.Index) }

// keysList names the list of the keys that have a verdict.
func keysList(v checker.Verdict) string { return string(v) + "-keys" }

// finding is the result for one key. The key is linearizable if neither field is set.
type finding struct {
	violation *violation
	gaveUp    error
}

func (f finding) verdict() checker.Verdict {
	switch {
	case f.violation != nil:
		return checker.Invalid
	case f.gaveUp != nil:
		return checker.Unknown
	default:
		return checker.Valid
	}
}

// violation is the proof that a key is not linearizable.
type violation struct {
	reading reading
	culprit *Access // the first operation whose result contradicts those before it
	// wrongCode is set if the key is linearizable by the lenient reading.
	wrongCode bool

	window window // a part of the history that is not linearizable

	reason   string    // from a direct proof: why the result is impossible
	evidence []*Access // the other operations that reason mentions
}

func (v *violation) name() string {
	if v.wrongCode {
		return WrongErrorCode
	}
	return NotLinearizable
}

// update replaces a finding with that of a later attempt. An attempt that gives up earlier does not
// undo a violation.
func (f *finding) update(later finding) {
	if later.violation != nil || f.violation == nil {
		*f = later
	}
}

// checkKeys checks the keys in parallel. The operations of each are in order of invocation.
func checkKeys(byKey map[int][]*Access, rd reading, q *quota) checker.Reading {
	keys := slices.Sorted(maps.Keys(byKey))
	findings := make([]finding, len(keys))
	jobs := make([]job, len(keys))
	for i, key := range keys {
		jobs[i] = func(share *quota) bool {
			most := keySteps + stepsPerOp*int64(len(byKey[key]))
			isLastAttempt := share.left >= most
			found, finished := diagnose(byKey[key], rd, share.upTo(most))
			findings[i].update(found)
			return finished || isLastAttempt
		}
	}
	schedule(jobs, runtime.GOMAXPROCS(0), q)
	r := checker.Reading{Verdict: checker.Valid}
	for i, key := range keys {
		v := findings[i].violation
		r.List(keysList(findings[i].verdict()), key)
		switch {
		case v == nil:
		case r.Counts[v.name()] == 0:
			r.Add(v.explain(key, byKey[key], &quota{left: exampleSteps})) // once per name
		case v.wrongCode:
			r.Report(WrongErrorCode, nil, "key %d has a wrong error code too", key)
		default:
			r.Report(NotLinearizable, nil, "key %d is not linearizable either", key)
		}
	}
	for i, key := range keys { // after the violations, which the user should read first
		if cause := findings[i].gaveUp; cause != nil {
			r.Doubt(Undecided, "key %d: %s", key, explainUndecided(byKey[key], cause))
		}
	}
	return r
}

// diagnose checks one key, and tells a wrong error code from a wrong order of operations. It has
// finished unless a search gave up.
func diagnose(ops []*Access, rd reading, q *quota) (found finding, finished bool) {
	found = checkKey(ops, rd, q)
	forgiven := func(o *Access) bool { return observe(o, strict) != observe(o, lenient) }
	if rd != strict || found.violation == nil || !slices.ContainsFunc(ops, forgiven) {
		return found, found.gaveUp == nil
	}
	// The key is invalid in any case, so its anomaly's name is worth only a part of the steps.
	relaxed := checkKey(ops, lenient, q.percent(25))
	if relaxed.violation != nil {
		return relaxed, true
	}
	// If the nodes do send error 22 for this key, error 20 points to lost or stale state.
	lost := found.violation.culprit.Op.Code == history.NotFound && reportsMismatch(ops)
	found.violation.wrongCode = relaxed.gaveUp == nil && !lost
	return found, relaxed.gaveUp == nil
}

// reportsMismatch reports whether a cas failed with error 22 after the key had been written.
func reportsMismatch(ops []*Access) bool {
	written := slices.IndexFunc(ops, func(o *Access) bool {
		return o.F == Write && o.Op.Outcome == history.OK
	})
	return written >= 0 && slices.ContainsFunc(ops, func(o *Access) bool {
		return o.F == CAS && o.Op.Code == history.Precondition && ops[written].Op.Before(o.Op)
	})
}

// checkKey checks one key. Direct proofs come first, and need no steps. A quarter of the steps
// is reserved to look for a non-linearizable window, in case the search gives up.
func checkKey(ops []*Access, rd reading, q *quota) finding {
	if v := findImpossibleValue(ops, rd); v != nil {
		return finding{violation: v}
	}
	found := searchPieces(ops, rd, pieceOps, q.percent(75))
	if found.gaveUp != nil {
		if v := findInvalidWindow(ops, rd, windowOps, q); v != nil {
			return finding{violation: v}
		}
	}
	return found
}
