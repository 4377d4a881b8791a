package wal_test

import (
	"bytes"
	"io"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"maelraft/internal/testkit/short"
	"maelraft/internal/testkit/simfs"
	"maelraft/internal/testkit/testseed"
	"maelraft/raft"
	"maelraft/raft/core"
	"maelraft/raft/wal"
)

// lastBatch is a log after a crash. The batch that was synced last lies between from and to.
type lastBatch struct {
	content  []byte
	from, to int
	states   []raft.Saved // before the batch, and after each of its updates
}

// drawLastBatch draws updates whose commands have zeros wherever a tear could leave some.
func drawLastBatch(t *testing.T, random *rand.Rand) lastBatch {
	parts := []string{
		"", "x", "\x00", "\x01", "text", strings.Repeat("\x00", 1100),
		strings.Repeat("text", 200),
	}
	var updates []update
	for i := range raft.Index(1 + random.IntN(3)) {
		e := raft.Entry{Index: i + 1, Term: 1, Request: core.RequestID{Node: "n1", Seq: 1}}
		for range 3 {
			e.Command = append(e.Command, parts[random.IntN(len(parts))]...)
		}
		u := update{Entries: []raft.Entry{e}}
		if random.IntN(3) == 0 {
			u.HardState = hard(raft.Term(i+1), "n2")
		}
		updates = append(updates, u)
	}
	fs := simfs.New(nil)
	s, _, err := open(fs, io.Discard)
	must(t, err)
	from := int(s.Size())
	for _, u := range updates {
		must(t, s.Write(u))
	}
	must(t, s.Sync())
	return lastBatch{fs.Left()[0][wal.NameOf(1)], from, int(s.Size()), modelOf([][]update{updates})}
}

func TestFlippedBitInTheLastBatchLosesNothing(t *testing.T) {
	random := rand.New(rand.NewPCG(testseed.Get(t), 0))
	for range short.Runs(2000) {
		b := drawLastBatch(t, random)
		bits := []int{8*b.from + random.IntN(8*(b.to-b.from))}
		for _, end := range append(wal.Records(b.content), b.to) {
			if end > b.from {
				bits = append(bits, 8*(end-1)) // turns a last byte of 1 into 0
			}
		}
		for _, bit := range bits {
			fs := simfs.New(only(b.content))
			fs.Flip(wal.NameOf(1), bit)
			saved, refused, err := openDamaged(fs, wal.NameOf(1))
			if err != nil || !refused && !same(saved, b.states[len(b.states)-1]) {
				t.Fatalf("bit %d: opened with %d entries, %v", bit, len(saved.Entries), err)
			}
		}
	}
}

// A disk may keep any of the sectors that were not synced, and a file may end anywhere.
func TestMissingSectorsAreNoDamage(t *testing.T) {
	random := rand.New(rand.NewPCG(testseed.Get(t), 0))
	for range short.Runs(10_000) {
		b := drawLastBatch(t, random)
		content := slices.Clone(b.content)
		for at := 0; at < b.to; at += 512 {
			if from, to := max(at, b.from), min(at+512, b.to); from < to && random.IntN(3) == 0 {
				clear(content[from:to])
			}
		}
		switch end := b.from + random.IntN(b.to-b.from); random.IntN(3) {
		case 0:
			content = content[:end]
		case 1:
			clear(content[end:])
		}
		if err := survives(b.states, only(content), 0, 0, len(b.states)-1); err != nil {
			t.Fatal(err)
		}
	}
}

// Otherwise a crash could leave the bytes of a failed write among those of the next one.
func TestWriteThatDidNotFitIsDurablyGone(t *testing.T) {
	fs := simfs.New(nil)
	s, _, err := open(fs, io.Discard)
	must(t, err)
	failOnce(fs, map[simfs.Op]error{simfs.Write: raft.ErrFull})
	wantError(t, s.Write(update{Lives: 1}), "no room")
	for _, image := range fs.Left() {
		if rest := image[wal.NameOf(1)][s.Size():]; len(bytes.Trim(rest, "\x00")) > 0 {
			t.Errorf("a power cut can leave %q", rest)
		}
	}
}
