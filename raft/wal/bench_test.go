package wal_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"maelraft/raft"
	"maelraft/raft/driver"
	"maelraft/raft/wal"
)

// slow is a directory that delays syncs, and counts syncs and written bytes.
type slow struct {
	wal.FS
	delay        time.Duration
	syncs, bytes atomic.Int64
}

// counted is a storage that counts what is written to it.
type counted struct {
	driver.Storage
	batches atomic.Int64
}

func (c *counted) Write(u raft.Update) error {
	c.batches.Add(1)
	return c.Storage.Write(u)
}

type slowFile struct {
	wal.File
	fs *slow
}

func (s *slow) Create(name string) (wal.File, error) {
	f, err := s.FS.Create(name)
	return slowFile{f, s}, err
}

func (f slowFile) Write(b []byte) (int, error) {
	f.fs.bytes.Add(int64(len(b)))
	return f.File.Write(b)
}

func (f slowFile) WriteAt(b []byte, offset int64) (int, error) {
	f.fs.bytes.Add(int64(len(b)))
	return f.File.(io.WriterAt).WriteAt(b, offset)
}

// Sync sleeps for the delay instead of syncing. Without a delay it syncs.
func (f slowFile) Sync() error {
	f.fs.syncs.Add(1)
	if f.fs.delay > 0 {
		time.Sleep(f.fs.delay)
		return nil
	}
	return f.File.Sync()
}

// length is a state machine that knows only how long the last command was.
type length struct{}

func (length) Apply(_ raft.Index, c string) int { return len(c) }
func (length) Query(string) int                 { return 0 }

// BenchmarkCommits runs closed-loop writers against clusters with their logs on disk. A sync takes
// 5 ms, or its real time. A node commits at most one batch per sync. The metric of-limit is the
// leader's sync rate divided by the rate of plain small synced writes on the same disk, measured
// just before and after.
func BenchmarkCommits(b *testing.B) {
	for _, delay := range []time.Duration{5 * time.Millisecond, 0} {
		for _, nodes := range []int{1, 3} {
			for _, writers := range []int{1, 8, 64, 512} {
				name := fmt.Sprintf("sync=%v/nodes=%d/writers=%d", delay, nodes, writers)
				b.Run(name, func(b *testing.B) { commits(b, delay, nodes, writers) })
			}
		}
	}
}

func commits(b *testing.B, delay time.Duration, nodes, writers int) {
	const command = "a command of forty bytes, more or less."
	drivers, disks, storages, stop := cluster(b, delay, nodes)
	defer stop()
	leader := leaderOf(b, drivers)
	var done, next atomic.Int64
	ask := func() bool {
		_, err := leader.Apply(context.Background(), command)
		return err == nil
	}
	i := slices.Index(drivers, leader)
	disk, storage := disks[i], storages[i]
	raw := rawSyncs(b, delay)
	before, written, batches := disk.syncs.Load(), disk.bytes.Load(), storage.batches.Load()
	b.ResetTimer()
	var all sync.WaitGroup
	for range writers {
		all.Go(func() {
			for next.Add(1) <= int64(b.N) {
				if ask() {
					done.Add(1)
				}
			}
		})
	}
	all.Wait()
	b.StopTimer()
	if done.Load() != int64(b.N) {
		b.Fatalf("%d of %d", done.Load(), b.N)
	}
	syncs, seconds := float64(disk.syncs.Load()-before), b.Elapsed().Seconds()
	raw = (raw + rawSyncs(b, delay)) / 2
	b.ReportMetric(float64(b.N)/seconds, "commits/s")
	b.ReportMetric(float64(b.N)/syncs, "commits/sync")
	b.ReportMetric(syncs/float64(storage.batches.Load()-batches), "syncs/batch")
	b.ReportMetric(float64(disk.bytes.Load()-written)/float64(b.N*len(command)), "bytes/byte")
	b.ReportMetric(raw, "raw-syncs/s")
	b.ReportMetric(syncs/seconds/raw, "of-limit")
}

// rawSyncs returns how many small writes can be synced per second, one at a time.
func rawSyncs(b *testing.B, delay time.Duration) float64 {
	b.Helper()
	const n = 50
	dir, err := wal.Dir(b.TempDir())
	if err != nil {
		b.Fatal(err)
	}
	f, err := (&slow{FS: dir, delay: delay}).Create("raw")
	if err != nil {
		b.Fatal(err)
	}
	text := []byte(strings.Repeat("x", 100))
	start := time.Now()
	for range n {
		if _, err := f.Write(text); err != nil {
			b.Fatal(err)
		}
		if err := f.Sync(); err != nil {
			b.Fatal(err)
		}
	}
	_ = f.Close()
	return n / time.Since(start).Seconds()
}

// cluster starts nodes on a network without delay.
func cluster(b *testing.B, delay time.Duration, n int) ([]*driver.Driver[string, int], []*slow, []*counted, func()) {
	b.Helper()
	ids := []raft.NodeID{"n1", "n2", "n3"}[:n]
	drivers := map[raft.NodeID]*driver.Driver[string, int]{}
	var list []*driver.Driver[string, int]
	var disks []*slow
	var storages []*counted
	ready := make(chan struct{}) // closed when all nodes have started
	for i, id := range ids {
		dir, err := wal.Dir(b.TempDir())
		if err != nil {
			b.Fatal(err)
		}
		disk := &slow{FS: dir, delay: delay}
		identity := wal.Identity{Node: string(id), Voters: ids}
		s, err := wal.Open(wal.Options{FS: disk, Identity: identity, Log: quiet})
		if err != nil {
			b.Fatal(err)
		}
		storage := &counted{Storage: s}
		mail := make(chan raft.Message, 1<<16)
		d, err := driver.Start(driver.Options[string, int]{
			Settings: raft.Settings{ID: id, Members: ids, Seed: uint64(i + 1)}, Machine: length{},
			Storage: storage, Log: slog.New(slog.DiscardHandler),
			Send: func(ms []raft.Message) {
				for _, m := range ms {
					mail <- m
				}
			},
		})
		if err != nil {
			b.Fatal(err)
		}
		go func() {
			<-ready
			for m := range mail {
				drivers[m.To].Receive(m)
			}
		}()
		drivers[id] = d
		list, disks, storages = append(list, d), append(disks, disk), append(storages, storage)
	}
	close(ready)
	return list, disks, storages, func() {
		for _, d := range list {
			d.Stop()
		}
	}
}

func leaderOf(b *testing.B, drivers []*driver.Driver[string, int]) *driver.Driver[string, int] {
	for range 10_000 {
		for _, d := range drivers {
			if d.Status().Role == raft.Leader {
				return d
			}
		}
		time.Sleep(time.Millisecond)
	}
	b.Fatal("no leader")
	return nil
}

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
