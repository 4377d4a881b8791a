package machinecheck

import "testing"

const (
	// repeats is how often a difference must recur with a variation, and never without it. Chance
	// alone does that once in 2^repeats times.
	repeats = 20
	// trialRequests limits the requests that the copies of one kind execute in search of repeats.
	trialRequests = 10_000
)

// confirm tests the cause of a finding by experiment, and returns the finding to report. A machine
// that is seldom nondeterministic differs in any copy, whatever that copy's variation is. So the
// variant runs again, in turn with a control that lacks the variation.
func (p *pass[C, R]) confirm(t *testing.T, f *finding, suspect variant[C, R]) *finding {
	if f.cause == "" || suspect.isPlain {
		return f
	}
	run := func(v variant[C, R]) (f *finding) {
		p.onClock(t, func() { f = p.run(v) })
		return f
	}
	control := p.plain()
	control.comparesReads = suspect.comparesReads

	// A variation may also change which reads a copy serves, so reads need a control of their own.
	withoutReads := suspect
	withoutReads.skipsReads = true
	needsReads := !suspect.skipsReads && !f.isInRead

	repeated := 0
	for range max(trialRequests/len(p.order), 2*repeats) {
		if other := run(control); other != nil {
			return other
		}
		if run(suspect) == nil {
			continue
		}
		needsReads = needsReads && run(withoutReads) == nil
		if repeated++; repeated == repeats {
			if needsReads {
				f.cause = causeReadsServed
			}
			return f
		}
	}
	f.cause = causeUnknown
	return f
}
