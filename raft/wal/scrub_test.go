package wal_test

import (
	"io"
	"testing"

	"maelraft/internal/testkit/simfs"
	"maelraft/raft/wal"
)

// Each call reads a mebibyte, and a later pass finds what the first could not.
func TestScrubReadsTheFileAgainAndAgain(t *testing.T) {
	fs := simfs.New(nil)
	s, _, err := open(fs, io.Discard)
	must(t, err, s.Write(update{Snapshot: noisy(3, 2<<20+1000), Entries: entries(1, 4, 5)}))
	must(t, s.Scrub()(), s.Scrub()(), s.Scrub()())
	fs.Flip(wal.NameOf(2), 8*int(s.Size()-1))
	must(t, s.Scrub()(), s.Scrub()())
	wantError(t, s.Scrub()(), "log-0000000002 is damaged at byte")

	outdated := s.Scrub()
	must(t, s.Write(update{Snapshot: snapshot(4, 1)}), outdated(), s.Scrub()())
	must(t, s.Close())
	wantError(t, s.Rewrite(), "closed")
}

func TestScrubReportsWhatCannotBeRead(t *testing.T) {
	for nth := 1; nth <= 2; nth++ { // View and ReadAt
		fs := &flaky{FS: simfs.New(nil)}
		s, _, err := open(fs, io.Discard)
		must(t, err)
		fs.left = nth
		wantError(t, s.Scrub()(), errDisk.Error())
	}
}
