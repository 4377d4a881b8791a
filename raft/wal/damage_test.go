package wal_test

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"maelraft/internal/testkit/short"
	"maelraft/internal/testkit/simfs"
	"maelraft/raft"
	"maelraft/raft/wal"
)

var quiet = slog.New(slog.DiscardHandler)

// history is a way to fill a directory, with one sync for each update.
type history struct {
	updates  []update
	streamed bool
	block    int // the unit of damage, in bytes
}

// histories returns directories with and without a snapshot, which end with many small batches.
func histories() map[string]history {
	with := func(s *raft.Snapshot) []update {
		updates := []update{
			{HardState: hard(1, "n1"), Entries: entries(1, 1, 4)}, {Snapshot: s, Lives: 1},
		}
		for i := raft.Index(5); i <= 12; i++ {
			updates = append(updates, update{Entries: entries(1, i, i), Commit: i - 2})
		}
		return append(updates, update{Commit: 12}, update{HardState: hard(2, "n2")})
	}
	return map[string]history{
		"no snapshot": {with(nil), false, 32},
		"snapshot":    {with(snapshot(3, 1)), false, 32},
		"sectors":     {with(noisy(3, 3000)), false, 512},
		"streamed":    {with(noisy(3, 70<<10)), true, 4096},
	}
}

// run writes the first n updates into a new directory.
func (h history) run(t *testing.T, n int) (*simfs.FS, *wal.Storage) {
	t.Helper()
	fs := simfs.New(nil)
	s, _, err := open(fs, io.Discard)
	for _, u := range h.updates[:n] {
		if err == nil && h.streamed && u.Snapshot != nil {
			u.Snapshot, err = spooled(s, u.Snapshot)
		}
		if err == nil {
			err = errors.Join(s.Write(u), s.Sync())
		}
	}
	if err != nil {
		t.Fatal(err)
	}
	return fs, s
}

// states returns the contents after each number of updates.
func (h history) states() []raft.Saved { return modelOf([][]update{h.updates}) }

// damagesOf returns a file's contents with each kind of damage in each block, and cut before each
// record. Nil stands for a deleted file.
func damagesOf(random *rand.Rand, content []byte, block int) map[string][]byte {
	all := map[string][]byte{"deleted": nil}
	for from := 0; from < len(content); from += block {
		to := min(from+block, len(content))
		at := from + random.IntN(to-from)
		replaced := func(to int, b byte) []byte {
			return slices.Concat(content[:from], bytes.Repeat([]byte{b}, to-from), content[to:])
		}
		flipped := slices.Clone(content)
		flipped[at] ^= 1 << random.IntN(8)
		all[fmt.Sprint("flipped at ", at)] = flipped
		all[fmt.Sprint("zeros at ", from)] = replaced(to, 0)
		all[fmt.Sprint("garbage at ", from)] = replaced(to, 0xa5)
		all[fmt.Sprint("zeros from ", from)] = replaced(len(content), 0)
		all[fmt.Sprint("garbage from ", from)] = replaced(len(content), 0xa5)
		all[fmt.Sprint("cut at ", from)] = content[:from]
		all[fmt.Sprint("cut at ", at)] = content[:at]
		shortened := append(content[:from:from], content[to:]...)
		all[fmt.Sprint("without the block at ", from)] = shortened
	}
	for at := range content {
		if bytes.HasPrefix(content[at:], []byte("MRL")) {
			all[fmt.Sprint("cut at ", at)] = content[:at]
		}
	}
	return all
}

// everyDamage damages each file of a directory in each way. Every result must be refused, or have
// contents that are acceptable. It returns the number of refusals.
func everyDamage(
	t *testing.T, image map[string][]byte, block int, acceptable func(raft.Saved) bool,
) (refusals int) {
	t.Helper()
	for name, content := range image {
		for how, content := range damagesOf(rand.New(rand.NewPCG(1, 2)), content, block) {
			damaged := maps.Clone(image)
			if damaged[name] = content; content == nil {
				delete(damaged, name)
			}
			saved, refused, err := openDamaged(simfs.New(damaged), name)
			if err != nil {
				t.Fatalf("%s, %s: %v", name, how, err)
			}
			if refused {
				refusals++
			} else if !acceptable(saved) {
				t.Fatalf("%s, %s: opened with term %d and %d entries",
					name, how, saved.Term, len(saved.Entries))
			}
		}
	}
	return refusals
}

// openDamaged opens a directory with one damaged file. It returns an error unless Inspect, Read and
// Open agree, and a refusal names that file and changes nothing.
func openDamaged(fs *simfs.FS, name string) (saved raft.Saved, refused bool, _ error) {
	inspectErr := wal.Inspect(fs, io.Discard, false)
	read, readErr := wal.Read(wal.Options{FS: fs, Identity: me, Log: quiet})
	_, saved, err := open(fs, io.Discard)
	switch {
	case fmt.Sprint(inspectErr) != fmt.Sprint(err), fmt.Sprint(readErr) != fmt.Sprint(err):
		return saved, false, fmt.Errorf("Open: %v\nRead: %v\nInspect: %v", err, readErr, inspectErr)
	case !same(read, saved):
		return saved, false, errors.New("Read and Open return different contents")
	case err == nil:
		return saved, false, nil
	case fs.Steps > 0:
		return saved, true, fmt.Errorf("refused and changed: %w", err)
	case errors.Is(err, wal.ErrDeleted) && strings.Contains(err.Error(), fs.Path("log-")):
		return saved, true, nil
	case errors.As(err, new(*wal.DamageError)) && strings.Contains(err.Error(), fs.Path(name)):
		return saved, true, nil
	}
	return saved, true, fmt.Errorf("an unclear refusal: %w", err)
}

// TestDamageAfterACleanStop: a damaged directory is refused, or has all of the data.
func TestDamageAfterACleanStop(t *testing.T) {
	for name, h := range histories() {
		t.Run(name, func(t *testing.T) {
			n, states := len(h.updates), h.states()
			fs, s := h.run(t, n-1)
			if err := errors.Join(s.Write(h.updates[n-1]), s.Close()); err != nil { // Close syncs
				t.Fatal(err)
			}
			for _, image := range fs.Left() {
				isWhole := func(got raft.Saved) bool { return same(got, states[n]) }
				if refusals := everyDamage(t, image, h.block, isWhole); refusals < 50 {
					t.Errorf("only %d refusals", refusals)
				}
			}
		})
	}
}

// TestDamageAfterACrash cuts the power after each sync, and while the next batch is written. Damage
// then costs at most the batch that was synced last.
func TestDamageAfterACrash(t *testing.T) {
	for name, h := range histories() {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			states := h.states()
			for n := len(h.updates) - 1; n > 2; n -= short.Step() {
				fs, s := h.run(t, n)
				images := fs.Left()
				if n%3 == 0 {
					_ = s.Write(h.updates[n])
					images = fs.Left()
				}
				for _, image := range images {
					everyDamage(t, image, h.block, func(got raft.Saved) bool {
						return legal(states, n-1, n+1, got)
					})
				}
			}
		})
	}
}

// TestFirstRecordIsVerified: Whose reports any flipped bit of the first record as damage.
func TestFirstRecordIsVerified(t *testing.T) {
	name := wal.NameOf(4)
	image := whole(t)
	for bit := range 8 * wal.Records(image[name])[1] {
		fs := simfs.New(image)
		fs.Flip(name, bit)
		damage := (*wal.DamageError)(nil)
		if _, err := wal.Whose(fs); !errors.As(err, &damage) || damage.File != fs.Path(name) {
			t.Fatalf("bit %d: %v", bit, err)
		}
	}
}

// TestDiskErrorsNameAFile makes the disk full or broken from each step on.
func TestDiskErrorsNameAFile(t *testing.T) {
	for _, fault := range []error{raft.ErrFull, errors.New("input/output error")} {
		for at, failed := 1, true; failed; at++ {
			fs := simfs.New(nil)
			fs.Fault = func(simfs.Op) (int, error) {
				if fs.Steps >= at {
					return 0, fault
				}
				return 0, nil
			}
			err := useAndReopen(fs)
			failed = fs.Steps >= at
			if failed && !namesAFile(fmt.Sprint(err)) {
				t.Errorf("step %d: %v", at, err)
			}
		}
	}
}

// useAndReopen calls each method that writes, and returns the first error.
func useAndReopen(fs *simfs.FS) error {
	s, _, err := open(fs, io.Discard)
	if err != nil {
		return err
	}
	if err := s.Stage(*snapshot(1, 1)); err != nil {
		return err
	}
	if _, _, err := runSpooled(s, slices.Concat(script...), 0); err != nil {
		return err
	}
	fault := fs.Fault
	fs.Reopen()
	fs.Fault = fault
	if s, _, err = open(fs, io.Discard); err != nil {
		return err
	}
	return s.Close()
}

func namesAFile(text string) bool {
	return strings.Contains(text, "dir/log-") || strings.Contains(text, "dir/README")
}

// An older generation that returned after a power cut would hide a loss of the newest one.
func TestLeftOverGenerationStaysRemoved(t *testing.T) {
	image := whole(t)
	image[wal.NameOf(3)] = []byte("left over")
	fs := simfs.New(image)
	if _, _, err := open(fs, io.Discard); err != nil {
		t.Fatal(err)
	}
	for _, left := range fs.Left() {
		if _, returned := left[wal.NameOf(3)]; returned {
			t.Error("a power cut can undo the removal")
		}
	}
}
