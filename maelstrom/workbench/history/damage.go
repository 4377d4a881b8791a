package history

import (
	"encoding/json"
	"errors"
	"fmt"
)

// Damage is of two kinds. If the events contradict one another, or some are missing or changed in
// the middle, no verdict can rest on them and the Reader returns an error. If only the end is
// missing, as after a killed test, the Reader returns the events and sets History.Incomplete.

// checkIndex requires that events are numbered 0, 1, 2 and so on, as Jepsen and a Recorder do.
func checkIndex(index, previous int) error {
	switch {
	case index == previous+1:
		return nil
	case index <= previous:
		return fmt.Errorf("event %d follows event %d: the history is not in order", index, previous)
	default:
		return fmt.Errorf("its index is %d instead of %d: events are missing", index, previous+1)
	}
}

// checkSeal compares the value of a seal with the checksum of the lines before it.
func checkSeal(value json.RawMessage, checksum uint32) error {
	var s seal
	if json.Unmarshal(value, &s) != nil || s.CRC32 != checksum {
		return errors.New("the checksum does not match: the history was changed after the test " +
			`(to check an edited history, remove this line, and "sealed" from the first line)`)
	}
	return nil
}

// missingEnd says why the end of the history is missing, or returns "" if nothing shows that.
func (r *Reader) missingEnd() string {
	switch {
	case r.events.cut:
		return fmt.Sprintf("the file is cut off in line %d, or what begins there is never closed",
			r.events.line)
	case len(r.open) > 0: // both Jepsen and the bench record an outcome for every operation
		return fmt.Sprintf("%d operations never ended", len(r.open))
	case r.Sealed && !r.events.sealed:
		return fmt.Sprintf("the file is cut off after line %d", r.events.line)
	}
	return ""
}

// lacksHeader reports whether the bench wrote an event, but the header that it wrote first is gone.
func (r *Reader) lacksHeader(e Event) bool {
	return r.Nodes == nil && e.Client != "" && e.Phase != ""
}
