package capture

import (
	"bytes"
	"slices"
	"strings"

	"maelraft/internal/capture/memory"
)

// A machine with a database, callbacks or a pointer to its node has no twin. If its snapshots are
// plain JSON or gob, they show a merge all the same: Restore has left a map in place, and the
// machine now writes more of its entries than the given snapshot has.

// compareDecoded returns an error if one of the maps at these paths has kept entries.
func (s *Source) compareDecoded(restore func() error, inPlace []string) error {
	var given, kept bytes.Buffer
	s.restoring.copy = &given
	err := restore()
	s.restoring.copy = nil
	if err != nil {
		return nil
	}
	capture := s.unchecked(s.machine).Begin(s.restoring.isStreamed)
	if capture.Write(&Writer{To: Stoppable(&kept, s.Stopping)}) != nil {
		return nil
	}
	var parts []*memory.Part
	var now memory.Contents
	memory.Read(s.machine, func(all []*memory.Part) {
		parts = all
		now = memory.ContentsOf(all)
	})
	before, after := encodingsOf(given.Bytes()), encodingsOf(kept.Bytes())
	var fields []string
	for _, p := range parts {
		isInPart := func(path string) bool { return strings.HasPrefix(path+".", p.Path+".") }
		if !slices.ContainsFunc(inPlace, isInPart) {
			continue
		}
		for path, grown := range after.grownSince(before, p) {
			if grown == now[path] && slices.Contains(inPlace, path) {
				fields = append(fields, path)
			}
		}
	}
	if len(fields) == 0 {
		return nil
	}
	return mergeError(fields)
}

// grownSince reads the texts of two snapshots as values of a part. It returns the collections that
// are longer in the later one.
func (e encodings) grownSince(earlier encodings, p *memory.Part) memory.Contents {
	grown := memory.Contents{}
	for place := range e.texts {
		old, isOldExact := earlier.decode(place, p.Value.Type())
		if !isOldExact {
			continue
		}
		later, isExact := e.decode(place, p.Value.Type())
		if !isExact {
			continue
		}
		had := p.ContentsWith(old)
		for path, has := range p.ContentsWith(later) {
			if has.Length > had[path].Length {
				grown[path] = has
			}
		}
	}
	return grown
}
