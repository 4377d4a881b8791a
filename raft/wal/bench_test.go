package wal_test

import (
	"errors"
	"fmt"
	"io"
	"testing"

	"maelraft/raft"
	"maelraft/raft/wal"
)

// BenchmarkSync writes and syncs one small batch at a time.
func BenchmarkSync(b *testing.B) {
	dir, err := wal.Dir(b.TempDir())
	if err != nil {
		b.Fatal(err)
	}
	s, _, err := open(dir, io.Discard)
	if err != nil {
		b.Fatal(err)
	}
	defer s.Close()
	for i := raft.Index(1); b.Loop(); i++ {
		if err := errors.Join(s.Write(update{Entries: entries(1, i, i)}), s.Sync()); err != nil {
			b.Fatal(err)
		}
	}
	b.ReportMetric(float64(b.N)/b.Elapsed().Seconds(), "syncs/s")
}

// BenchmarkRestart opens a log of a million entries, written in batches of 1 and of 64.
func BenchmarkRestart(b *testing.B) {
	const total = 1_000_000
	for _, batch := range []int{1, 64} {
		b.Run(fmt.Sprintf("batch=%d", batch), func(b *testing.B) {
			dir, err := wal.Dir(b.TempDir())
			if err != nil {
				b.Fatal(err)
			}
			s, _, err := open(dir, io.Discard)
			if err != nil {
				b.Fatal(err)
			}
			for first := 1; first <= total; first += batch {
				if err := s.Write(update{Entries: entries(1, raft.Index(first), raft.Index(min(first+batch-1, total)))}); err != nil {
					b.Fatal(err)
				}
			}
			_ = s.Close()
			for b.Loop() {
				s, saved, err := open(dir, io.Discard)
				if err != nil || len(saved.Entries) != total {
					b.Fatal(len(saved.Entries), err)
				}
				_ = s.Close()
			}
		})
	}
}
