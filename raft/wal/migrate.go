package wal

import (
	"fmt"
	"io"
)

// The formats of earlier releases. The other numbers below formatVersion were never released.
const (
	format2 = 2 // release 1; see format2.go
	format7 = 7 // release 2; it also lacks the lease marker and addresses
	format8 = 8 // release 3; it lacks the seals and the commit index
)

// layoutOf returns the layout that the first header of a file announces. If that is not one of an
// earlier release it returns the current one, and reading the first record reports what is wrong.
func layoutOf(f View, generation uint64) (layout, error) {
	var start [len(magic) + 1]byte
	_, err := f.ReadAt(start[:], 0) // a shorter file leaves a zero
	switch version := start[len(magic)]; version {
	case format2, format7, format8:
		return layout{version, generation}, nil
	}
	return layout{formatVersion, generation}, ignore(err, io.EOF)
}

// migrate writes the contents of an earlier format as the next generation. The rename of that file
// is the one step that changes the format: a crash before it leaves the old generation as it was,
// and a crash after it leaves a complete new one.
func (s *Storage) migrate(c *contents, found files) error {
	if err := s.copyToNext(c, found); err != nil {
		return fmt.Errorf("%w (while migrating from format %d; no data is lost)", err, c.version)
	}
	s.Log.Warn("migrated the data directory; earlier releases cannot open it any more",
		"directory", s.FS.Path(""), "from", c.version, "to", formatVersion)
	return nil
}
