package capture

import (
	"bytes"
	"errors"
	"maps"
	"slices"

	"maelraft/internal/capture/memory"
)

// A blank snapshot is right if the parts that Snapshot writes are empty. The other parts may hold
// statistics, or what is left of a drained queue. Twins show which parts are which, and whether
// Snapshot is a stub that writes none. If memory shows nothing, as when the state is in a global
// variable, empty.go has the last word on zero bytes.

// isBlank reports whether a snapshot holds nothing.
func isBlank(snapshot []byte) bool {
	switch string(bytes.TrimSpace(snapshot)) {
	case "{}", "[]", "null":
		return true
	}
	return len(snapshot) == 0
}

// coverage says what a machine's Snapshot writes. It is zero if that is unknown.
type coverage struct {
	isStub    bool
	isWritten map[string]bool
}

// checkBlank returns the error that a blank snapshot of the current state has.
func (l *lossCheck) checkBlank(s *Source, mayStream bool) error {
	var changed memory.Contents
	var leaves []*memory.Part
	var hasCollection bool
	memory.Read(s.machine, func(parts []*memory.Part) {
		changed = memory.ContentsOf(parts).ChangedFrom(l.initial)
		hasCollection = slices.ContainsFunc(parts, func(p *memory.Part) bool {
			return memory.IsCollection(p.Value.Kind()) || p.HasSyncMap()
		})
		leaves = slices.DeleteFunc(parts, func(p *memory.Part) bool { return !p.IsLeaf() })
	})
	var stores []string
	if l.hasWrites {
		stores = memory.Stores(s.machine)
	}
	if len(changed) == 0 && len(stores) == 0 {
		return nil
	}
	if l.coverage == nil {
		l.coverage = s.findCoverage(leaves, mayStream)
	}
	// A number proves little: it may count the calls, or have a default that is not zero. So it
	// counts only in a machine that has shown no other data.
	lost := l.coverage.lostOf(changed, hasCollection || l.hasHadData())
	if l.coverage.isStub {
		lost = append(lost, stores...)
	}
	return lossError("the snapshot is empty", lost,
		"let Snapshot write it, and panic at an error")
}

// findCoverage has Snapshot called on a twin for each part.
func (s *Source) findCoverage(leaves []*memory.Part, mayStream bool) *coverage {
	startsBlank, err := s.twinIsBlank("", false, mayStream)
	if err != nil {
		return &coverage{}
	}
	c := &coverage{isStub: startsBlank, isWritten: map[string]bool{}}
	for _, p := range leaves {
		// A Snapshot may skip zero elements. It is no stub, but its blank snapshot proves nothing.
		for _, isDeep := range []bool{false, true} {
			staysBlank, err := s.twinIsBlank(p.Path, isDeep, mayStream)
			if errors.Is(err, errHangs) {
				return &coverage{}
			}
			if !staysBlank { // also a panic shows that Snapshot has read the part
				c.isStub = false
				c.isWritten[p.Path] = !isDeep
				break
			}
		}
	}
	return c
}

// lostOf returns those of the changed parts that a blank snapshot would lose.
func (c *coverage) lostOf(changed memory.Contents, hasOtherData bool) []string {
	numbersCount := c.isStub && !hasOtherData
	return slices.DeleteFunc(slices.Sorted(maps.Keys(changed)), func(path string) bool {
		if changed[path].Length == 0 {
			return !numbersCount
		}
		return !c.isStub && !c.isWritten[path]
	})
}
