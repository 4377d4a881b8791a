package capture

import (
	"bytes"
	"maps"
	"slices"

	"maelraft/internal/capture/memory"
)

// This file decides from a machine's memory whether a blank snapshot is right. If the memory shows
// nothing, as when the state is in a database, empty.go has the last word on zero bytes.

// isBlank reports whether a snapshot holds nothing.
func isBlank(snapshot []byte) bool {
	switch string(bytes.TrimSpace(snapshot)) {
	case "{}", "[]", "null":
		return true
	}
	return len(snapshot) == 0
}

// checkBlank returns the error that a blank snapshot of the current state has.
func (l *lossCheck) checkBlank(s *Source, snapshot []byte, mayStream bool) error {
	var now memory.Contents
	var hasCollections bool
	isRead := memory.Read(s.machine, func(parts []*memory.Part) {
		now = memory.ContentsOf(parts)
		hasCollections = slices.ContainsFunc(parts, func(p *memory.Part) bool {
			return memory.IsCollection(p.Value.Kind())
		})
	})
	if !isRead || l.isOff || l.hasDrained(now) {
		return nil
	}
	lost := now.ChangedFrom(l.initial)
	if hasCollections {
		// Beside an empty collection, a number may be left over, such as a count of calls.
		maps.DeleteFunc(lost, func(_ string, s memory.Summary) bool { return s.Length == 0 })
	} else if len(lost) > 0 {
		lost = lost.ChangedFrom(l.meaningOfBlank(s, snapshot, mayStream))
	}
	return lossError("the snapshot is empty", slices.Sorted(maps.Keys(lost)),
		"export it and let Snapshot return it")
}

// hasDrained reports whether a field that may have filled an earlier snapshot is empty.
func (l *lossCheck) hasDrained(now memory.Contents) bool {
	for path := range l.wasFilled {
		if _, isFilled := now[path]; !isFilled {
			return true
		}
	}
	return false
}

// meaningOfBlank returns the contents that a blank snapshot stands for, such as default values.
func (l *lossCheck) meaningOfBlank(s *Source, snapshot []byte, mayStream bool) memory.Contents {
	if l.blank != nil || memory.HoldsResource(s.machine) {
		return l.blank
	}
	if twin := memory.NewTwin(s.machine, l.initial); twin != nil {
		s.tryRestore(twin, snapshot, mayStream)
		l.blank = memory.ReadContents(twin)
	}
	return l.blank
}

func (l *lossCheck) noteFilled(c memory.Contents) {
	for path := range c {
		l.wasFilled[path] = true
	}
}
