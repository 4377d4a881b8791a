package capture

import (
	"fmt"
	"maps"

	"maelraft/internal/capture/memory"
)

// A snapshot is as good as lost if Restore accepts it and does nothing: because it is a stub, has a
// value receiver, or assigns to its receiver. The node would start empty, and replace the snapshot.

// checkRestores returns an error if Restore leaves a twin as it was. It tries again with each
// snapshot until one has been restored, or the machine has turned out to have no exact twin.
func (l *lossCheck) checkRestores(s *Source, snapshot []byte, mayStream bool) error {
	twin, fidelity := memory.NewTwin(s.machine, l.initial)
	if fidelity != memory.Exact || l.isLarge {
		l.isRestoreChecked = true // Restore may do its work through what the twin lacks
		return nil
	}
	given := tallyOf(snapshot)
	var empty tally
	source := s.unchecked(twin)
	err := callTwin(0, func() (err error) {
		empty, err = source.tally(mayStream)
		return err
	})
	if err != nil || empty == given {
		// The state may be outside the machine, where Restore must not be called twice.
		l.isRestoreChecked = true
		return nil
	}
	before := memory.ReadContents(twin)
	err = s.restoreTwin(twin, snapshot, mayStream)
	isIdle := err == nil && maps.Equal(before, memory.ReadContents(twin))
	if isIdle && s.isUnchanged(source, empty, given, mayStream) {
		return fmt.Errorf("its method Restore changes nothing, so %w the state; give the method a "+
			"pointer receiver, and let it assign to the fields", ErrLoss)
	}
	l.isRestoreChecked = true
	return nil
}

// isUnchanged reports whether a twin and the machine both give their earlier bytes again.
func (s *Source) isUnchanged(twin *Source, ofTwin, ofMachine tally, mayStream bool) bool {
	var again tally
	err := callTwin(0, func() (err error) {
		again, err = twin.tally(mayStream)
		return err
	})
	return err == nil && again == ofTwin && s.isSteady(ofMachine, mayStream)
}

// doubtsRestore reports whether the machine has had data, and checkRestores has not passed.
func (l *lossCheck) doubtsRestore() bool { return l.hasHadData() && !l.isRestoreChecked }
