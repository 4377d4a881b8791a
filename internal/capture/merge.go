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

	"maelraft/internal/capture/memory"
)

// Restore must replace the state, but json.Unmarshal and gob keep the entries of a map, and any
// field that the snapshot does not mention. The machine would then serve deleted keys.
//
// So a machine that had data is captured again after Restore. Other bytes prove nothing, because an
// encoding may vary, and another version may have written the snapshot. They only lead to an
// experiment: a twin restores the same snapshot. If the two machines steadily give different bytes,
// the cause is what the running one has kept. merge_decoded.go judges a machine without a twin.

// ErrMerged means that Restore has kept a part of the previous state.
var ErrMerged = errors.New("its method Restore keeps a part of the old state")

const (
	// maxRepeats captures show that a small state's bytes do not vary: a Go map with two keys
	// changes its order in one of eight iterations. A larger state varies more, and needs fewer.
	maxRepeats  = 200
	repeatBytes = 16 << 20
)

// restoring is the last restore of a Source.
type restoring struct {
	given      *tally // nil if a wrapper has called the machine directly
	isStreamed bool
	// During an experiment, one of these gets the snapshot in place of the machine.
	twin Machine
	copy *bytes.Buffer
}

// Restore calls the Restore of the machine.
func (s *Source) Restore(state []byte) error {
	if s.loss == nil {
		return s.machine.Restore(state)
	}
	if twin := s.restoring.twin; twin != nil {
		return s.restoreTwin(twin, state, false)
	}
	if to := s.restoring.copy; to != nil {
		to.Write(state)
		return nil
	}
	s.restoring = restoring{given: new(tallyOf(state))}
	return s.machine.Restore(state)
}

// RestoreStream calls the RestoreStream of the machine, which must be a Streamer.
func (s *Source) RestoreStream(r io.Reader) error {
	if s.loss == nil {
		return s.streamer.RestoreStream(r)
	}
	if twin, ok := s.restoring.twin.(Streamer); ok {
		return callTwin(s.restoring.given.size(), func() error { return twin.RestoreStream(r) })
	}
	if to := s.restoring.copy; to != nil {
		_, err := to.ReadFrom(r)
		return err
	}
	s.restoring = restoring{given: &tally{}, isStreamed: true}
	return s.streamer.RestoreStream(io.TeeReader(r, s.restoring.given))
}

// Replace calls restore, which must pass a snapshot to Restore or RestoreStream, perhaps through
// wrappers. It may call it again, for a twin. It returns its error, or one that matches ErrMerged.
// isUsed says that the machine may no longer be in its initial state.
func (s *Source) Replace(isUsed bool, restore func() error) error {
	if s.loss == nil {
		return restore()
	}
	hadData := isUsed || s.startsWithEntries()
	oldMaps := memory.ReadMaps(s.machine)
	s.restoring = restoring{}
	if err := restore(); err != nil || s.restoring.given == nil {
		return err
	}
	given := *s.restoring.given
	s.loss.isLarge = given.size() > maxProbeBytes
	if !hadData {
		return nil
	}
	twin := s.twinForRestore()
	inPlace := memory.ReadMaps(s.machine).InPlaceSince(oldMaps)
	mayNotFit := s.restoring.isStreamed && s.loss.isLarge // a Streamer needs no copy in memory
	if twin == nil && (len(inPlace) == 0 || mayNotFit) {
		return nil
	}
	if alive := s.alive.Load(); alive != nil {
		alive.Detach()
	}
	kept, err := s.unchecked(s.machine).tally(s.restoring.isStreamed)
	if err != nil || kept == given {
		return nil // the next snapshot reports an error
	}
	if twin == nil {
		return s.compareDecoded(restore, inPlace)
	}
	return s.compareWithTwin(twin, restore, given, kept)
}

// startsWithEntries reports whether the initial state has a map with entries, which a command may
// have deleted. The rest of that state is taken to be settings.
func (s *Source) startsWithEntries() bool {
	isMap := func(s memory.Summary) bool { return s.Kind == reflect.Map }
	return slices.ContainsFunc(slices.Collect(maps.Values(s.loss.initial)), isMap)
}

func (s *Source) tally(mayStream bool) (t tally, err error) {
	err = s.Begin(mayStream).Write(&Writer{To: Stoppable(&t, s.Stopping)})
	return t, err
}

// compareWithTwin returns an error if the machine has kept what a twin does not have.
func (s *Source) compareWithTwin(twin Machine, restore func() error, given, kept tally) error {
	s.restoring.twin = twin
	err := restore()
	s.restoring.twin = nil
	if err != nil {
		return nil // the twin may lack something that Restore needs
	}
	var fresh tally
	source, isStreamed := s.unchecked(twin), s.restoring.isStreamed
	err = callTwin(given.size(), func() (err error) {
		fresh, err = source.tally(isStreamed)
		return err
	})
	if err != nil || fresh == kept || !s.isSteady(kept, isStreamed) {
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
func (s *Source) isSteady(first tally, mayStream bool) bool {
	source := s.unchecked(s.machine)
	for range min(maxRepeats, 1+repeatBytes/(first.size()+1)) {
		if again, err := source.tally(mayStream); err != nil || again != first {
			return false
		}
	}
	return true
}

func mergeError(fields []string) error {
	var where string
	if len(fields) > 0 {
		slices.Sort(fields)
		where = ", in " + strings.Join(slices.Compact(fields), ", ")
	}
	return fmt.Errorf("%w%s; let it decode into a new value, because json.Unmarshal and gob keep "+
		"what the snapshot lacks", ErrMerged, where)
}
