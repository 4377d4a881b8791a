package wal_test

import (
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"testing"

	"maelraft/internal/testkit/simfs"
	"maelraft/raft"
	"maelraft/raft/wal"
)

var errDisk = errors.New("input/output error")

// flaky is a directory in which one call fails, among those that list, open or read files.
type flaky struct {
	*simfs.FS
	left int // the number of calls up to the one that fails
	open int // the number of open files
}

func (d *flaky) fails() bool {
	d.left--
	return d.left == 0
}

func (d *flaky) List() ([]string, error) {
	if d.fails() {
		return nil, errDisk
	}
	return d.FS.List()
}

func (d *flaky) View(name string) (wal.View, error)   { return d.file(d.FS.Open, name) }
func (d *flaky) Open(name string) (wal.File, error)   { return d.file(d.FS.Open, name) }
func (d *flaky) Create(name string) (wal.File, error) { return d.file(d.FS.Create, name) }

func (d *flaky) file(open func(string) (wal.File, error), name string) (wal.File, error) {
	if d.fails() {
		return nil, errDisk
	}
	f, err := open(name)
	if err != nil {
		return nil, err
	}
	d.open++
	return flakyFile{f, f.(io.WriterAt), d}, nil
}

type flakyFile struct {
	wal.File
	io.WriterAt
	of *flaky
}

func (f flakyFile) Size() (int64, error) {
	if f.of.fails() {
		return 0, errDisk
	}
	return f.File.Size()
}

func (f flakyFile) ReadAt(b []byte, offset int64) (int, error) {
	if f.of.fails() {
		return 0, errDisk
	}
	if size, _ := f.File.Size(); offset >= size {
		return 0, io.EOF // even for an empty b, like a bytes.Reader
	}
	return f.File.ReadAt(b, offset)
}

func (f flakyFile) Close() error {
	f.of.open--
	return f.File.Close()
}

// readers are the ways to read a directory.
var readers = map[string]func(wal.FS) error{
	"Open": func(fs wal.FS) error {
		s, _, err := open(fs, io.Discard)
		if s == nil {
			return err
		}
		return errors.Join(err, s.Close())
	},
	"Read": func(fs wal.FS) error {
		_, err := wal.Read(wal.Options{FS: fs, Identity: me, Log: quiet})
		return err
	},
	"Inspect": func(fs wal.FS) error { return wal.Inspect(fs, io.Discard, true) },
	"Whose": func(fs wal.FS) error {
		_, err := wal.Whose(fs)
		return err
	},
}

// An I/O error says nothing about a file's contents. It is reported as itself, not as damage or a
// torn write, and the next start finds all data.
func TestReadErrorIsNoDamage(t *testing.T) {
	forEachOldFormat(t, failEachRead)
	image, states := whole(t), model()
	want := states[len(states)-1]
	t.Run("new", func(t *testing.T) { failEachRead(t, nil, raft.Saved{}) })
	t.Run("whole", func(t *testing.T) { failEachRead(t, image, want) })
	content := image[wal.NameOf(4)]
	content[slices.Max(wal.Records(content))+32+1] = 0 // the term in the last vote's end mark
	t.Run("torn", func(t *testing.T) { failEachRead(t, image, want) })
}

func failEachRead(t *testing.T, image map[string][]byte, want raft.Saved) {
	for name, read := range readers {
		for nth, failed := 1, true; failed; nth++ {
			fs := &flaky{FS: simfs.New(image), left: nth}
			err := read(fs)
			failed = fs.left <= 0
			isReported := strings.Contains(fmt.Sprint(err), errDisk.Error()) &&
				!errors.As(err, new(*wal.DamageError))
			if failed && !isReported || !failed && err != nil {
				t.Errorf("%s, call %d: %v", name, nth, err)
			}
			if fs.open != 0 {
				t.Errorf("%s, call %d: %d files are still open", name, nth, fs.open)
			}
			if _, got, err := open(fs.FS, io.Discard); err != nil || !same(got, want) {
				t.Errorf("%s, call %d: the next start read %+v, %v", name, nth, got, err)
			}
		}
	}
}

// Salvage uses an older generation if it cannot read the newest one, and says why.
func TestSalvageReportsReadErrors(t *testing.T) {
	image := logOf(noOps(1, 1))
	image[wal.NameOf(2)] = fileOf(2, start, seal, seal, noOps(1, 1, 1), complete)
	for nth := 2; nth <= 8; nth++ { // from View to the seals
		fs := &flaky{FS: simfs.New(image), left: nth}
		var got wal.Salvaged
		err := wal.Salvage(wal.Options{FS: fs}, func(s wal.Salvaged) error { got = s; return nil })
		if err != nil || len(got.Entries) != 1 || !strings.Contains(got.Report, errDisk.Error()) {
			t.Errorf("call %d: %s%v", nth, got.Report, err)
		}
		if fs.open != 0 {
			t.Errorf("call %d: %d files are still open", nth, fs.open)
		}
	}
}

// dangling is a directory that lists a log which does not exist, like a broken symbolic link.
type dangling struct{ *flaky }

func (dangling) List() ([]string, error) { return []string{wal.NameOf(1)}, nil }

func TestReaderGivesUpOnAMissingFile(t *testing.T) {
	dir := dangling{&flaky{FS: simfs.New(nil), left: 1000}}
	if _, err := wal.Whose(dir); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("got %v", err)
	}
}
