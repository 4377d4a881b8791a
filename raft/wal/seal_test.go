package wal_test

import (
	"bytes"
	"errors"
	"io"
	"log/slog"
	"slices"
	"strings"
	"testing"

	"maelraft/internal/testkit/simfs"
	"maelraft/raft/wal"
)

// wantAllSealed checks that the loss of a log's last record is refused, even if either seal is
// damaged too.
func wantAllSealed(t *testing.T, fs *simfs.FS, name string) {
	t.Helper()
	for _, image := range fs.Left() {
		starts := wal.Records(image[name])
		image[name] = image[name][:starts[len(starts)-1]]
		for _, seal := range starts[1:3] {
			cut := simfs.New(image)
			cut.Flip(name, 8*seal)
			if _, _, err := open(cut, io.Discard); !errors.As(err, new(*wal.DamageError)) {
				t.Errorf("without the seal at byte %d: %v", seal, err)
			}
		}
	}
}

func TestCloseWritesBothSeals(t *testing.T) {
	fs := simfs.New(nil)
	if err := opened(t, fs).Close(); err != nil {
		t.Fatal(err)
	}
	wantAllSealed(t, fs, wal.NameOf(1))
}

// After a crash, the node relies on the last batch as on any other.
func TestOpenSealsTheLastBatch(t *testing.T) {
	fs := simfs.New(whole(t))
	if _, _, err := open(fs, io.Discard); err != nil {
		t.Fatal(err)
	}
	wantAllSealed(t, fs, wal.NameOf(4))
}

// One damaged seal is reported and repaired, and a power cut meanwhile leaves the other intact.
// Two cannot be the result of a crash.
func TestDamagedSeals(t *testing.T) {
	name, states := wal.NameOf(4), model()
	starts := wal.Records(whole(t)[name])
	both := simfs.New(whole(t))
	for _, seal := range starts[1:3] {
		fs := simfs.New(whole(t))
		fs.Flip(name, 8*seal)
		both.Flip(name, 8*seal)
		crashWhileOpening(t, fs.Left()[0], states[len(states)-1], 1)
		inspect(t, fs, "except for one of the two seals")
		var logs bytes.Buffer
		if _, _, err := open(fs, &logs); err != nil || !strings.Contains(logs.String(), "seal") {
			t.Errorf("%v, and the log says: %s", err, &logs)
		}
		wantAllSealed(t, fs, name)
	}
	if _, _, err := open(both, io.Discard); !errors.As(err, new(*wal.DamageError)) {
		t.Errorf("without both seals: %v", err)
	}
}

// A batch takes one seal and one sync, however many writes it has.
func TestOneSyncPerBatch(t *testing.T) {
	fs := simfs.New(nil)
	s, _, err := open(fs, io.Discard)
	if err != nil {
		t.Fatal(err)
	}
	steps := recordSteps(fs)
	err = errors.Join(s.Write(update{Lives: 1}), s.Write(update{Lives: 2}), s.Sync(), s.Sync())
	want := []simfs.Op{simfs.Write, simfs.Write, simfs.Write, simfs.Sync}
	if err != nil || !slices.Equal(*steps, want) {
		t.Errorf("the steps are %v, %v", *steps, err)
	}
}

// A failed sync may have lost data, so Close must not declare it durable.
func TestCloseAfterAFailureWritesNothing(t *testing.T) {
	fs := simfs.New(nil)
	s := opened(t, fs)
	err := s.Write(update{Lives: 1})
	fs.Fault = func(simfs.Op) (int, error) { return 0, errors.New("input/output error") }
	if err != nil || s.Sync() == nil {
		t.Fatal("the sync has not failed: ", err)
	}
	fs.Fault, fs.Steps = nil, 0
	if err := s.Close(); err != nil || fs.Steps > 0 {
		t.Errorf("Close took %d steps: %v", fs.Steps, err)
	}
}

// A commit index after a torn write may cover entries that are lost, so it is not recovered.
func TestCommitAfterTornWrite(t *testing.T) {
	fs := simfs.New(nil)
	s, _, err := open(fs, io.Discard)
	if err != nil {
		t.Fatal(err)
	}
	err = errors.Join(s.Write(update{Entries: entries(1, 1, 2)}), s.Write(update{Commit: 1}))
	err = errors.Join(err, s.Sync())
	torn := s.Size()
	err = errors.Join(err, s.Write(update{Entries: entries(1, 3, 4)}), s.Write(update{Commit: 4}))
	if err := errors.Join(err, s.Sync()); err != nil {
		t.Fatal(err)
	}
	fs.Reopen()
	inspect(t, fs, "commit      4 or later")
	image := fs.Left()[0]
	image[wal.NameOf(1)][torn] = 0
	fs = simfs.New(image)
	var logs bytes.Buffer
	saved, err := wal.Read(wal.Options{
		FS: fs, Identity: me, Log: slog.New(slog.NewTextHandler(&logs, nil)),
	})
	if err != nil || saved.Commit != 1 || len(saved.Entries) != 2 {
		t.Errorf("read %+v, %v", saved, err)
	}
	if !strings.Contains(logs.String(), fs.Path(wal.NameOf(1))) {
		t.Errorf("Read does not name the torn file: %s", &logs)
	}
}

// FuzzSeals replaces the seals of a log by arbitrary bytes, with and without correct checksums.
// The log is then refused, or has all of its data.
func FuzzSeals(f *testing.F) {
	name, states := wal.NameOf(4), model()
	content := whole(f)[name]
	starts := wal.Records(content)
	f.Add(content[starts[1]:starts[3]], false)
	f.Add(make([]byte, 40), false)
	f.Add([]byte("MRL\x09\x01\x00\x00\x00\xff\xff\xff\xff\xff\xff\xff\x7f"), true)
	f.Add([]byte("MRL\x09\x01\x00\x00\x00\xff\xff\xff\xff\xff\xff\xff\xff"), true)
	f.Fuzz(func(t *testing.T, seals []byte, correct bool) {
		changed := slices.Clone(content)
		copy(changed[starts[1]:starts[3]], seals)
		if correct {
			copy(changed, wal.Reseal(changed[:starts[3]], 4))
		}
		saved, refused, err := openDamaged(simfs.New(map[string][]byte{name: changed}), name)
		if err != nil || !refused && !same(saved, states[len(states)-1]) {
			t.Errorf("read %+v, %v", saved, err)
		}
	})
}

// A killed process leaves a batch in the page cache. Open must sync it before it writes a seal, or
// a power cut could keep the seal without the batch.
func TestPowerCutWhileSealingACachedBatch(t *testing.T) {
	states, n := modelOf(slices.Concat(script, elections[:1])), len(model())
	for at, crashed := 1, true; crashed; at++ {
		fs := simfs.New(whole(t))
		s, _, err := open(fs, io.Discard)
		if err == nil {
			err = s.Write(elections[0][0])
		}
		if err != nil {
			t.Fatal(err)
		}
		fs.Reopen()
		fs.CrashAt(fs.Steps + at)
		_, _, _ = open(fs, io.Discard)
		crashed = fs.Down()
		for _, image := range fs.Left() {
			if err := survives(states, image, 0, n-1, n); err != nil {
				t.Fatalf("power cut at step %d: %v", at, err)
			}
		}
	}
}

func TestSealIsRepairedAfterACleanStop(t *testing.T) {
	image, name := histories()["snapshot"].closed(t)
	image[name] = flipped(image[name], 1)
	fs := simfs.New(image)
	_, _, err := open(fs, io.Discard)
	must(t, err)
	inspect(t, simfs.New(fs.Left()[0]), "good in the whole log")
}

func TestRefusalSaysHowTheSealedPartEnds(t *testing.T) {
	image, name := histories()["no snapshot"].closed(t)
	content := image[name]
	for why, content := range map[string][]byte{
		"the records end here, but":              content[:slices.Max(wal.Records(content))],
		"the checksum of a record is wrong, but": flipped(content, -1),
	} {
		_, _, err := open(simfs.New(only(content)), io.Discard)
		wantError(t, err, why)
	}
}
