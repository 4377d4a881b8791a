package capture

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"maps"
	"reflect"
	"slices"
	"strings"
)

// A snapshot replaces the log, so what it leaves out is lost at the next restart. The machine's
// memory shows two ways in which that happens without the author's knowledge:
//
//   - An encoder silently omits an unexported field that has changed, and Restore does not rebuild
//     that field in a twin.
//   - The snapshot is blank although the machine has data. Snapshot is a stub, has dropped an error,
//     or has marshaled a struct without exported fields.
//
// A field that the machine's own code leaves out is taken to be no state. Correct machines have many
// such fields, such as the index of the last command, and they look like a forgotten counter.

// ErrLoss means that a snapshot lacks a part of the machine's state.
var ErrLoss = errors.New("a restart would lose")

const (
	// maxProbeBytes is the largest state that is captured only to check it.
	maxProbeBytes = 1 << 20
	// A state of freeVisits elements is searched after each write, and a larger one so seldom that
	// a write costs visitsPerWrite.
	freeVisits, visitsPerWrite = 100, 4
)

// lossCheck is what is known of the snapshots of one machine.
type lossCheck struct {
	initial contents // nil if they could not be read

	isEncoded map[string]bool // whether an encoder writes a part, once a snapshot has shown that
	isRebuilt map[string]bool // the omitted fields that Restore sets
	// wasFilled has the fields that had a value when a snapshot was not blank. If one of them is
	// empty, that explains a blank snapshot.
	wasFilled map[string]bool
	blank     contents // what Restore makes of a blank snapshot, once that has been tried
	omission  error    // it lasts, because it is a fault of the program

	isOff     bool
	isSettled bool // no part is left that an encoder writes, or may write
	isLarge   bool
	pause     int // the writes until the next look at the memory
}

func newLossCheck(m Machine, serializesLater bool) *lossCheck {
	l := &lossCheck{
		initial:   readContents(m),
		isEncoded: map[string]bool{}, isRebuilt: map[string]bool{}, wasFilled: map[string]bool{},
	}
	// A probe blocks requests, which the author of a Capturer or a Streamer has taken care to avoid.
	isSpared := serializesLater && !hasMixed(reflect.TypeOf(m))
	l.isOff = l.initial == nil || isSpared
	l.isSettled = l.isOff
	return l
}

// ShouldProbe follows each write, and reports whether that has given Probe something to check. Once
// the machine has had a snapshot with data, it looks only at the last write of a batch.
func (s *Source) ShouldProbe(endsBatch bool) bool {
	l := s.loss
	if l == nil || l.isSettled || l.isLarge {
		return false
	}
	l.pause--
	if l.pause >= 0 || !endsBatch && len(l.isEncoded) > 0 {
		return false
	}
	return s.alive.Load() == nil && l.hasQuestions(s.machine)
}

// Probe captures the state only to check it, and returns nil or an error that matches ErrLoss. Any
// other failure is left for the next snapshot to report.
func (s *Source) Probe(mayStream bool) error {
	var snapshot bytes.Buffer
	limited := &Writer{To: &limitedWriter{&snapshot, maxProbeBytes}}
	if s.unchecked(s.machine).Begin(mayStream).Write(limited) != nil {
		s.loss.isLarge = true
		return nil
	}
	return s.loss.check(s, snapshot.Bytes(), mayStream)
}

// checkBeforeCapture returns the error of a capture whose bytes come later, when the machine's
// memory has changed.
func (s *Source) checkBeforeCapture(mayStream bool) error {
	l := s.loss
	if l.isSettled || l.isLarge || !l.hasQuestions(s.machine) {
		return l.omission
	}
	return s.Probe(mayStream)
}

// limitedWriter fails once it has got too many bytes.
type limitedWriter struct {
	to   io.Writer
	left int
}

func (w *limitedWriter) Write(b []byte) (int, error) {
	if w.left -= len(b); w.left < 0 {
		return 0, io.ErrShortWrite
	}
	return w.to.Write(b)
}

// check returns the error of a snapshot of the machine's current state.
func (l *lossCheck) check(s *Source, snapshot []byte, mayStream bool) error {
	l.isLarge = len(snapshot) > maxProbeBytes
	if !l.isSettled && l.hasQuestions(s.machine) {
		l.learnFrom(s.machine, snapshot)
		l.omission = l.checkOmissions(s, snapshot, mayStream)
		l.isSettled = l.omission != nil
	}
	if l.omission == nil && isBlank(snapshot) {
		return l.checkBlank(s, snapshot, mayStream)
	}
	return l.omission
}

// hasQuestions reports whether a part has changed of which too little is known.
func (l *lossCheck) hasQuestions(m Machine) (has bool) {
	readMemory(m, func(parts []*component) {
		open := l.unclassified(parts)
		omitted := findOmissions(parts, l.isEncoded, l.initial)
		has = len(l.changedAmong(open, parts)) > 0 || len(l.notRebuilt(omitted.paths)) > 0
		l.pause = (omitted.visits - freeVisits) / visitsPerWrite
		l.isSettled = len(open) == 0 && !slices.ContainsFunc(parts, func(p *component) bool {
			return l.isEncoded[p.path] && hasOmitted(p.value.Type())
		})
	})
	return has
}

// unclassified returns the parts for which it matters, but is unknown, whether an encoder writes
// them. That includes the machine itself, whose first snapshot with data rules out a stub.
func (l *lossCheck) unclassified(parts []*component) (open []*component) {
	for _, p := range parts {
		_, isKnown := l.isEncoded[p.path]
		isInside, _ := placeOf(p, l.isEncoded)
		matters := p.parent == nil || hasOmitted(p.value.Type())
		if matters && !isKnown && !isInside {
			open = append(open, p)
		}
	}
	return open
}

// changedAmong returns those of some parts in which anything has changed.
func (l *lossCheck) changedAmong(some, all []*component) []*component {
	changed := contentsOf(all).changedFrom(l.initial)
	hasChanged := map[*component]bool{}
	for _, p := range all {
		if _, ok := changed[p.path]; ok {
			for ; p != nil; p = p.parent {
				hasChanged[p] = true
			}
		}
	}
	return slices.DeleteFunc(slices.Clone(some), func(p *component) bool { return !hasChanged[p] })
}

// learnFrom records what a snapshot shows of the parts that have changed.
func (l *lossCheck) learnFrom(m Machine, snapshot []byte) {
	if isBlank(snapshot) {
		return
	}
	var open []*component
	var now contents
	readMemory(m, func(parts []*component) {
		open = l.changedAmong(l.unclassified(parts), parts)
		now = contentsOf(parts)
	})
	l.noteFilled(now)
	if len(open) == 0 {
		return
	}
	written := encodingsOf(snapshot)
	for _, p := range open {
		if isInside, _ := placeOf(p, l.isEncoded); !isInside {
			t := p.value.Type()
			l.isEncoded[p.path] = hasOmitted(t) && written.has(t, now[p.path].length)
		}
	}
}

func (l *lossCheck) noteFilled(c contents) {
	for path := range c {
		l.wasFilled[path] = true
	}
}

func (l *lossCheck) notRebuilt(omitted map[string]bool) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(omitted)), func(path string) bool {
		return l.isRebuilt[path]
	})
}

func (l *lossCheck) omittedFrom(m Machine, initial contents) (paths map[string]bool) {
	readMemory(m, func(parts []*component) { paths = findOmissions(parts, l.isEncoded, initial).paths })
	return paths
}

// checkOmissions returns an error if an encoder omits a field that Restore does not rebuild.
func (l *lossCheck) checkOmissions(s *Source, snapshot []byte, mayStream bool) error {
	omitted := l.omittedFrom(s.machine, l.initial)
	if len(l.notRebuilt(omitted)) == 0 {
		return nil
	}
	twin := newTwin(s.machine, l.initial)
	if twin == nil {
		return nil
	}
	before := readContents(twin)
	s.tryRestore(twin, snapshot, mayStream)
	maps.Copy(l.isRebuilt, l.omittedFrom(twin, before))
	return lossError("the snapshot omits unexported fields", l.notRebuilt(omitted), "export it")
}

// tryRestore gives a twin a snapshot. What Restore has set before a failure counts too.
func (s *Source) tryRestore(twin Machine, snapshot []byte, mayStream bool) {
	_ = restoreError(func() error {
		if mayStream && s.streamer != nil {
			return twin.(Streamer).RestoreStream(bytes.NewReader(snapshot))
		}
		return twin.Restore(bytes.Clone(snapshot))
	})
}

// checkBlank returns the error that a blank snapshot of the current state has.
func (l *lossCheck) checkBlank(s *Source, snapshot []byte, mayStream bool) error {
	var now contents
	var hasCollections bool
	isRead := readMemory(s.machine, func(parts []*component) {
		now = contentsOf(parts)
		hasCollections = slices.ContainsFunc(parts, func(p *component) bool {
			return isCollection(p.value.Kind())
		})
	})
	if !isRead || l.isOff || l.hasDrained(now) {
		return nil
	}
	lost := now.changedFrom(l.initial)
	if hasCollections {
		// Beside an empty collection, a number may be left over, such as a count of calls.
		maps.DeleteFunc(lost, func(_ string, s summary) bool { return s.length == 0 })
	} else if len(lost) > 0 {
		lost = lost.changedFrom(l.meaningOfBlank(s, snapshot, mayStream))
	}
	return lossError("the snapshot is empty", slices.Sorted(maps.Keys(lost)),
		"export it and let Snapshot return it")
}

// hasDrained reports whether a field that may have filled an earlier snapshot is empty.
func (l *lossCheck) hasDrained(now contents) bool {
	for path := range l.wasFilled {
		if _, isFilled := now[path]; !isFilled {
			return true
		}
	}
	return false
}

// meaningOfBlank returns the contents that a blank snapshot stands for, such as default values.
func (l *lossCheck) meaningOfBlank(s *Source, snapshot []byte, mayStream bool) contents {
	if l.blank != nil || holdsResource(s.machine) {
		return l.blank
	}
	if twin := newTwin(s.machine, l.initial); twin != nil {
		s.tryRestore(twin, snapshot, mayStream)
		l.blank = readContents(twin)
	}
	return l.blank
}

func lossError(cause string, lost []string, remedy string) error {
	if len(lost) == 0 {
		return nil
	}
	return fmt.Errorf("%s, so %w %s; if a field is state, %s, and otherwise tag it `json:\"-\"`",
		cause, ErrLoss, strings.Join(lost, ", "), remedy)
}
