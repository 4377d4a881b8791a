package capture

import (
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"maelraft/internal/capture/memory"
)

// A snapshot replaces the log, so what it leaves out is lost at the next restart. The machine's
// memory shows two ways in which that happens without the author's knowledge:
//
//   - An encoder silently omits an unexported field that has changed, and Restore is not seen to
//     rebuild that field.
//   - The snapshot is blank although the machine has data. Snapshot is a stub, has dropped an
//     error, or has marshaled a struct without exported fields.
//
// unrestored.go adds a third: Restore does nothing.
//
// A field that the machine's own code leaves out is taken to be no state. Correct machines have
// many such fields, such as the index of the last command, and they look like a forgotten counter.

// ErrLoss means that a snapshot lacks a part of the machine's state.
var ErrLoss = errors.New("a restart would lose")

// A state of freeVisits elements is searched after each write, and a larger one so seldom that a
// write costs visitsPerWrite.
const freeVisits, visitsPerWrite = 100, 4

// busyPause is the number of writes until the next attempt, if the memory could not be read.
const busyPause = 100

// lossCheck is what is known of the snapshots of one machine.
type lossCheck struct {
	initial memory.Contents // nil if they could not be read

	isEncoded map[string]bool // whether an encoder writes a part, once a snapshot has shown that
	isRebuilt map[string]bool // the omitted fields that Restore sets
	coverage  *coverage       // nil until a blank snapshot needs it
	omission  error           // it lasts, because it is a fault of the program

	isOff            bool // the machine is not checked at all
	isSettled        bool // no part is left that an encoder writes, or may write
	isLarge          bool // too large for a probe
	hasWrites        bool
	isRestoreChecked bool // see checkRestores
	pause            int  // the writes until the next look at the memory
}

func newLossCheck(m Machine, serializesLater bool) *lossCheck {
	l := &lossCheck{
		initial:   memory.ReadContents(m),
		isEncoded: map[string]bool{}, isRebuilt: map[string]bool{},
	}
	// A probe blocks requests, which the author of a Capturer or a Streamer has taken care to avoid.
	isSpared := serializesLater && !memory.HasMixed(reflect.TypeOf(m))
	l.isOff = l.initial == nil || isSpared
	l.isSettled = l.isOff
	return l
}

// check returns the error of a snapshot of the machine's current state.
func (l *lossCheck) check(s *Source, snapshot []byte, mayStream bool) error {
	l.isLarge = len(snapshot) > maxProbeBytes
	if !l.isSettled && l.hasQuestions(s.machine) {
		l.learnFrom(s.machine, snapshot)
		l.omission = l.checkOmissions(s, snapshot, mayStream)
		l.isSettled = l.omission != nil
	}
	switch {
	case l.isOff || l.omission != nil:
		return l.omission
	case isBlank(snapshot):
		return l.checkBlank(s, mayStream)
	case l.doubtsRestore():
		return l.checkRestores(s, snapshot, mayStream)
	}
	return nil
}

// hasQuestions reports whether a part has changed of which too little is known.
func (l *lossCheck) hasQuestions(m Machine) (has bool) {
	l.pause = busyPause
	memory.Read(m, func(parts []*memory.Part) {
		open := l.unclassified(parts)
		omitted := memory.FindOmissions(parts, l.isEncoded, l.initial)
		has = len(l.changedAmong(open, parts)) > 0 || len(l.notRebuilt(omitted.Paths)) > 0
		l.pause = (omitted.Visits - freeVisits) / visitsPerWrite
		l.isSettled = len(open) == 0 && !slices.ContainsFunc(parts, func(p *memory.Part) bool {
			return l.isEncoded[p.Path] && memory.HasOmitted(p.Value.Type())
		})
	})
	return has
}

// unclassified returns the parts for which it matters, but is unknown, whether an encoder writes
// them. That includes the machine itself, whose first snapshot with data rules out a stub.
func (l *lossCheck) unclassified(parts []*memory.Part) (open []*memory.Part) {
	for _, p := range parts {
		_, isKnown := l.isEncoded[p.Path]
		isInside, _ := memory.PlaceOf(p, l.isEncoded)
		matters := p.Parent == nil || memory.HasOmitted(p.Value.Type())
		if matters && !isKnown && !isInside {
			open = append(open, p)
		}
	}
	return open
}

// changedAmong returns those of some parts in which anything has changed.
func (l *lossCheck) changedAmong(some, all []*memory.Part) []*memory.Part {
	now := memory.ContentsOf(all)
	hasChanged := map[*memory.Part]bool{}
	for _, p := range all {
		if now[p.Path] != l.initial[p.Path] {
			for ; p != nil; p = p.Parent {
				hasChanged[p] = true
			}
		}
	}
	return slices.DeleteFunc(slices.Clone(some), func(p *memory.Part) bool { return !hasChanged[p] })
}

// learnFrom records what a snapshot shows of the parts that have changed.
func (l *lossCheck) learnFrom(m Machine, snapshot []byte) {
	if isBlank(snapshot) {
		return
	}
	var open []*memory.Part
	var now memory.Contents
	memory.Read(m, func(parts []*memory.Part) {
		open = l.changedAmong(l.unclassified(parts), parts)
		now = memory.ContentsOf(parts)
	})
	if len(open) == 0 {
		return
	}
	written := encodingsOf(snapshot)
	for _, p := range open {
		if isInside, _ := memory.PlaceOf(p, l.isEncoded); !isInside {
			t := p.Value.Type()
			l.isEncoded[p.Path] = memory.HasOmitted(t) && written.has(t, now[p.Path].Length)
		}
	}
}

// hasHadData reports whether a snapshot of a changed machine has not been blank.
func (l *lossCheck) hasHadData() bool { return len(l.isEncoded) > 0 }

func (l *lossCheck) notRebuilt(omitted map[string]bool) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(omitted)), func(path string) bool {
		return l.isRebuilt[path]
	})
}

func (l *lossCheck) omittedFrom(m Machine, initial memory.Contents) (paths map[string]bool) {
	memory.Read(m, func(parts []*memory.Part) {
		paths = memory.FindOmissions(parts, l.isEncoded, initial).Paths
	})
	return paths
}

// noteRebuilt records the fields that Restore has set in a twin. It may have called a constructor,
// whose values do not count.
func (l *lossCheck) noteRebuilt(twin Machine, before memory.Contents) {
	isNotInitial := l.omittedFrom(twin, l.initial)
	for path := range l.omittedFrom(twin, before) {
		if isNotInitial[path] {
			l.isRebuilt[path] = true
		}
	}
}

// checkOmissions returns an error if an encoder omits a field, unless a twin shows that Restore
// rebuilds it. Without that proof, a tag costs the author less than lost data.
func (l *lossCheck) checkOmissions(s *Source, snapshot []byte, mayStream bool) error {
	omitted := l.omittedFrom(s.machine, l.initial)
	if len(l.notRebuilt(omitted)) == 0 {
		return nil
	}
	if twin := s.twinForRestore(); twin != nil {
		before := memory.ReadContents(twin)
		// What Restore has set before a failure counts too.
		if err := s.restoreTwin(twin, snapshot, mayStream); !errors.Is(err, errHangs) {
			l.noteRebuilt(twin, before)
		}
	}
	return lossError("the snapshot omits unexported fields", l.notRebuilt(omitted),
		"export it, or call its own Snapshot and Restore")
}

func lossError(cause string, lost []string, remedy string) error {
	if len(lost) == 0 {
		return nil
	}
	return fmt.Errorf("%s, so %w %s; if a field is state, %s; if it is not, tag it `json:\"-\"`",
		cause, ErrLoss, strings.Join(lost, ", "), remedy)
}
