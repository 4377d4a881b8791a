package stderr

import "slices"

// maxOverlap is how many traces an overlap keeps. A trace may never get its message.
const maxOverlap = 256

// overlap holds the traces from the oldest interrupted one to the newest.
//
// Python prints a trace line by line and its message last, so the traces of threads interleave.
// Each still has one heading and one message, but no line says to which trace a frame belongs.
type overlap []*exception

// begin adds a trace that has just started.
func (o *overlap) begin(e *exception) {
	all := *o
	if len(all) > 0 {
		newest := all[len(all)-1]
		newest.interrupted = newest.awaitsMessage()
	}
	for len(all) > 0 && (!all[0].interrupted || len(all) >= maxOverlap) {
		all = all[1:]
	}
	e.interrupts = len(all) > 0
	*o = append(all, e)
}

// complete reports whether a line is the message of an interrupted trace, and gives it to that.
func (o overlap) complete(line string) bool {
	if len(o) < 2 {
		return false
	}
	newest := o[len(o)-1]
	if newest.awaitsMessage() || newest.gap > maxGap*len(o) || !isMessage(line, newest.gap+1) {
		return false
	}
	for i, e := range slices.Backward(o) {
		if e.interrupted {
			e.message, e.interrupted = line, false
			o[i:].mix()
			return true
		}
	}
	return false
}

// mix records that any of the traces may have any of their frames.
func (o overlap) mix() {
	places := map[string]bool{}
	for _, e := range o {
		e.sharedPlaces = places
		for _, place := range e.places {
			places[place] = true
		}
	}
}
