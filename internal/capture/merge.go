package capture

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"reflect"
	"slices"
	"strings"

	"maelraft/internal/capture/memory"
)

// Restore must replace the state, but json.Unmarshal and gob keep the entries of a map, and any
// field that the snapshot does not mention. The machine would then serve deleted keys.
//
// So a machine that had data is captured again after Restore. Other bytes prove nothing, because an
// encoding may vary, and another version may have written the snapshot. They only lead to an
// experiment: a twin restores the same snapshot. If the two machines steadily give different bytes,
// the cause is what the running one has kept.

// ErrMerged means that Restore has kept a part of the previous state.
var ErrMerged = errors.New("its method Restore keeps a part of the old state")

const (
	// maxRepeats captures show that a small state's bytes do not vary: a Go map with two keys
	// changes its order in one of eight iterations. A larger state varies more, and needs fewer.
	maxRepeats  = 200
	repeatBytes = 16 << 20
)

// tally counts each byte value, so it does not depend on the order in which a map was written.
type tally [256]int64

// Write implements io.Writer.
func (t *tally) Write(b []byte) (int, error) {
	for _, value := range b {
		t[value]++
	}
	return len(b), nil
}

func (t *tally) size() (bytes int64) {
	for _, count := range t {
		bytes += count
	}
	return bytes
}

// restoring is the last restore of a Source.
type restoring struct {
	given      *tally // nil if a wrapper has called the machine directly
	isStreamed bool
	twin       Machine // takes the place of the machine during the experiment
}

// Restore calls the Restore of the machine.
func (s *Source) Restore(state []byte) error {
	if s.loss == nil {
		return s.machine.Restore(state)
	}
	m := s.beginRestore(false)
	_, _ = s.restoring.given.Write(state)
	return m.Restore(state)
}

// RestoreStream calls the RestoreStream of the machine, which must be a Streamer.
func (s *Source) RestoreStream(r io.Reader) error {
	if s.loss == nil {
		return s.streamer.RestoreStream(r)
	}
	m := s.beginRestore(true)
	return m.(Streamer).RestoreStream(io.TeeReader(r, s.restoring.given))
}

func (s *Source) beginRestore(isStreamed bool) Machine {
	s.restoring.given = &tally{}
	s.restoring.isStreamed = isStreamed
	if s.restoring.twin != nil {
		return s.restoring.twin
	}
	return s.machine
}

// Replace calls restore, which must pass a snapshot to Restore or RestoreStream, perhaps through
// wrappers. It may call it again, for a twin. It returns its error, or one that matches ErrMerged.
func (s *Source) Replace(restore func() error) error {
	if s.loss == nil {
		return restore()
	}
	hadData := s.hasData()
	s.restoring = restoring{}
	if err := restore(); err != nil || s.restoring.given == nil {
		return err
	}
	given := *s.restoring.given
	s.loss.isLarge = given.size() > maxProbeBytes
	if given.size() > 0 {
		s.loss.noteFilled(memory.ReadContents(s.machine))
	}
	if !hadData || memory.HoldsResource(s.machine) {
		return nil
	}
	if alive := s.alive.Load(); alive != nil {
		alive.Detach()
	}
	kept, err := s.tallyOf(s.machine)
	if err != nil || kept == given {
		return nil // the next snapshot reports an error
	}
	return s.compareWithTwin(restore, given, kept)
}

// hasData reports whether the machine has anything that Restore could keep. Of its initial
// contents, only the entries of a map count, because the rest are settings.
func (s *Source) hasData() bool {
	now := memory.ReadContents(s.machine)
	isMap := func(s memory.Summary) bool { return s.Kind == reflect.Map }
	hasEntries := slices.ContainsFunc(slices.Collect(maps.Values(now)), isMap)
	return hasEntries || !maps.Equal(now, s.loss.initial)
}

func (s *Source) tallyOf(m Machine) (t tally, err error) {
	to := &Writer{To: Stoppable(&t, s.Stopping)}
	err = s.unchecked(m).Begin(s.restoring.isStreamed).Write(to)
	return t, err
}

// compareWithTwin returns an error if the machine has kept what a twin does not have.
func (s *Source) compareWithTwin(restore func() error, given, kept tally) error {
	twin := memory.NewTwin(s.machine, s.loss.initial)
	if twin == nil {
		return nil
	}
	s.restoring.twin = twin
	err := restoreError(restore)
	s.restoring.twin = nil
	if err != nil {
		return nil // the twin may lack something that Restore needs
	}
	fresh, err := s.tallyOf(twin)
	if err != nil || fresh == kept || !s.isSteady(kept) {
		return nil
	}
	// A twin that does not reproduce the snapshot may merely lack a setting. The proof is then a
	// collection that Restore fills, but that has more entries in the running machine.
	now, wanted := memory.ReadContents(s.machine), memory.ReadContents(twin)
	var fields []string
	for path, has := range now.ChangedFrom(wanted) {
		isFuller := has.Length > wanted[path].Length && wanted[path].Length > 0
		if fresh == given || isFuller {
			fields = append(fields, path)
		}
	}
	if fresh != given && len(fields) == 0 {
		return nil
	}
	return mergeError(fields)
}

// isSteady reports whether further captures of the machine all have the same tally.
func (s *Source) isSteady(first tally) bool {
	for range min(maxRepeats, 1+repeatBytes/(first.size()+1)) {
		if again, err := s.tallyOf(s.machine); err != nil || again != first {
			return false
		}
	}
	return true
}

func mergeError(fields []string) error {
	var where string
	if len(fields) > 0 {
		slices.Sort(fields)
		where = ", in " + strings.Join(fields, ", ")
	}
	return fmt.Errorf("%w%s; let it decode into a new value, because json.Unmarshal and gob keep "+
		"what the snapshot lacks", ErrMerged, where)
}
