package history

import (
	"encoding/json"
	"errors"
	"fmt"

	"maelraft/internal/base/printable"
)

// A history can be damaged in two ways. If events contradict each other, or are missing or changed
// in the middle, no verdict is possible and the Reader returns an error. If only the end is
// missing, as after a killed test, the Reader returns the events and sets History.Incomplete.

// ErrPollWithoutResult reports a successful poll whose messages are not in the file. Maelstrom
// 0.2.3 omits those of the final polls from history.edn, so that messages would seem to be lost.
var ErrPollWithoutResult = errors.New("the poll succeeded, but its messages are missing " +
	"(Maelstrom 0.2.3 stores those of the final polls only in history.txt: check that file)")

// lacksPollResult reports whether e is a successful poll that has the value of its invocation.
func lacksPollResult(e lineEvent) bool {
	return Outcome(e.Type) == OK && e.F == "poll" && string(e.Value) == `[["poll"]]`
}

// checkIndex requires that events are numbered 0, 1, 2 and so on, as Maelstrom and Recorder do.
// With gaps, the numbers only have to increase: Knossos and Elle accept excerpts.
func checkIndex(index, previous int, gaps bool) error {
	switch {
	case index == previous+1, gaps && index > previous:
		return nil
	case index <= previous:
		return fmt.Errorf("index %d follows index %d: the history is not in order (sort the "+
			"events by index, and remove repeated lines)", index, previous)
	default:
		return fmt.Errorf("expected index %d, got %d: events are missing or out of order (sort "+
			"the events by index; if you removed some on purpose, renumber the rest)",
			previous+1, index)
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

// missingEnd returns the evidence that the end of the history is missing, or "" if there is none.
func (r *Reader) missingEnd() string {
	switch {
	case r.events.cut:
		return fmt.Sprintf("the file is cut off in line %d, or a bracket there is never closed",
			r.events.line)
	case len(r.open) > 0 && !r.Foreign: // Maelstrom and the bench record every outcome
		return neverCompleted(len(r.open))
	case r.Sealed && !r.events.sealed:
		return fmt.Sprintf("the file is cut off after line %d", r.events.line)
	case r.isText() && needsFinalReads[r.Workload]:
		return "text lines do not mark the final reads, which " + r.Workload + " needs; " +
			"check history.edn instead"
	}
	return ""
}

// needsFinalReads has the workloads whose checkers judge the final reads.
var needsFinalReads = map[string]bool{
	"broadcast": true, "g-set": true, "g-counter": true, "pn-counter": true,
}

// neverCompleted describes n operations that have an invocation but no completion.
func neverCompleted(n int) string {
	return printable.Count(n, "operation", "operations") + " never completed"
}

// lacksHeader reports whether the bench wrote e, but the bench's header line is missing.
func (r *Reader) lacksHeader(e lineEvent) bool {
	hasPhase := e.Phase == Setup || e.Phase == Load || e.Phase == Final
	return r.Nodes == nil && e.Client != "" && hasPhase
}
