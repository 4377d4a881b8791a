package disk

import (
	"bytes"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"golang.org/x/sys/unix"
	"pgregory.net/rapid"

	"maelraft/internal/bench/faults/faultplan"
	"maelraft/internal/testkit/testseed"
)

// inode is the model of a file.
type inode struct {
	present, durable []byte
	writesThrough    bool
}

// model runs the operations of a node on a disk, and on the inodes beside it. Each operation has a
// process of its own, as if the node had been killed after the last one.
type model struct {
	disk  *Disk
	names map[string]*inode
}

func (m *model) path(name string) string { return filepath.Join(m.disk.dir, name) }

var anyName = rapid.SampledFrom([]string{"a", "b", "c"})

func (m *model) existing(t *rapid.T) string {
	if len(m.names) == 0 {
		t.Skip("there is no file")
	}
	return rapid.SampledFrom(slices.Sorted(maps.Keys(m.names))).Draw(t, "file")
}

// using opens a file as the node.
func (m *model) using(t *rapid.T, name string, flags int, use func(fd int) error) *inode {
	asNode(t, m.disk, func() error {
		fd, err := unix.Open(m.path(name), flags|unix.O_CLOEXEC, 0o644)
		if err != nil {
			return err
		}
		return errors.Join(use(fd), unix.Close(fd))
	})
	if m.names[name] == nil {
		m.names[name] = &inode{}
	}
	return m.names[name]
}

func resized(data []byte, size int) []byte {
	return append(slices.Clone(data), make([]byte, size)...)[:size]
}

var anyOffset = rapid.SampledFrom([]int{0, 1, 5, blockSize - 2, blockSize, 3 * blockSize})

func (m *model) Write(t *rapid.T) {
	flags := rapid.SampledFrom([]int{0, 0, 0, 0, unix.O_TRUNC, unix.O_DSYNC}).Draw(t, "flags")
	writeFlags := rapid.SampledFrom([]int{0, 0, 0, 0, 0, 0, unix.RWF_DSYNC}).Draw(t, "write flags")
	data, at := rapid.SliceOfN(rapid.Byte(), 1, 4).Draw(t, "data"), anyOffset.Draw(t, "offset")
	f := m.using(t, anyName.Draw(t, "name"), flags|unix.O_CREAT|unix.O_WRONLY, func(fd int) error {
		_, err := unix.Pwritev2(fd, [][]byte{data}, int64(at), writeFlags)
		return err
	})
	if flags == unix.O_TRUNC {
		f.present = nil
	}
	f.present = resized(f.present, max(len(f.present), at+len(data)))
	copy(f.present[at:], data)
	f.writesThrough = f.writesThrough || flags == unix.O_DSYNC || writeFlags != 0
}

func (m *model) WriteMapped(t *rapid.T) {
	name, value := m.existing(t), rapid.Byte().Draw(t, "value")
	if len(m.names[name].present) == 0 {
		t.Skip("the file is empty")
	}
	flags := rapid.SampledFrom([]int{unix.MS_ASYNC, unix.MS_SYNC}).Draw(t, "flags")
	f := m.using(t, name, unix.O_RDWR, func(fd int) error {
		memory, err := unix.Mmap(fd, 0, len(m.names[name].present), unix.PROT_WRITE, unix.MAP_SHARED)
		if err != nil {
			return err
		}
		memory[0] = value
		return errors.Join(unix.Msync(memory, flags), unix.Munmap(memory))
	})
	f.present = append([]byte{value}, f.present[1:]...)
	if flags == unix.MS_SYNC {
		f.durable = f.present
	}
}

func (m *model) Truncate(t *rapid.T) {
	size := anyOffset.Draw(t, "size")
	truncate := func(fd int) error { return unix.Ftruncate(fd, int64(size)) }
	f := m.using(t, m.existing(t), unix.O_WRONLY, truncate)
	f.present = resized(f.present, size)
}

func (m *model) Sync(t *rapid.T) {
	sync := unix.Fsync
	if rapid.Bool().Draw(t, "only data") {
		sync = unix.Fdatasync
	}
	f := m.using(t, m.existing(t), unix.O_RDONLY, sync)
	f.durable = f.present
}

func (m *model) Rename(t *rapid.T) {
	from, to := m.existing(t), anyName.Draw(t, "to")
	asNode(t, m.disk, func() error { return unix.Rename(m.path(from), m.path(to)) })
	if m.names[from] != m.names[to] {
		m.names[to] = m.names[from]
		delete(m.names, from)
	}
}

func (m *model) Link(t *rapid.T) {
	from, to := m.existing(t), anyName.Draw(t, "to")
	if m.names[to] != nil {
		t.Skip("the name is taken")
	}
	asNode(t, m.disk, func() error { return os.Link(m.path(from), m.path(to)) })
	m.names[to] = m.names[from]
}

func (m *model) Remove(t *rapid.T) {
	name := m.existing(t)
	asNode(t, m.disk, func() error { return os.Remove(m.path(name)) })
	delete(m.names, name)
}

func (m *model) Wipe(t *rapid.T) {
	if _, err := m.disk.Wipe(); err != nil {
		t.Fatal(err)
	}
	clear(m.names)
}

func (m *model) Cut(t *rapid.T) {
	outcome, err := m.disk.CutPower(faultplan.KeepNames, nil)
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range slices.Sorted(maps.Keys(m.names)) {
		f := m.names[name]
		isKept := slices.ContainsFunc(outcome.Kept, func(d Doubt) bool { return d.File == name })
		if isKept != f.writesThrough {
			t.Fatalf("%s writes through: %v; got %+v", name, f.writesThrough, outcome)
		}
		if f.writesThrough {
			f.durable = f.present
		}
		checkLoss(t, outcome, name, f)
		*f = inode{present: f.durable, durable: f.durable}
	}
}

// checkLoss checks the count of a file's lost bytes. Zeros at its end do not count.
func checkLoss(t *rapid.T, outcome Outcome, name string, f *inode) {
	size := max(len(f.present), len(f.durable))
	before, after := resized(f.present, size), resized(f.durable, size)
	var want, got int64
	for i := range size {
		if before[i] != after[i] {
			want++
		}
	}
	for _, loss := range outcome.Lost {
		if loss.File == name {
			got = loss.Bytes
		}
	}
	if got != want {
		t.Fatalf("%s has lost %d bytes, got %+v", name, want, outcome)
	}
}

func (m *model) Check(t *rapid.T) {
	if entries, err := os.ReadDir(m.disk.dir); len(entries) != len(m.names) {
		t.Fatalf("the directory has %v, %v", entries, err)
	}
	for name, f := range m.names {
		if got, err := os.ReadFile(m.path(name)); !bytes.Equal(got, f.present) {
			t.Fatalf("%s differs: it has %d bytes of %d, %v", name, len(got), len(f.present), err)
		}
	}
}

func TestPowerCutLeavesWhatWasSynced(t *testing.T) {
	d := newDisk(t)
	testseed.Check(t, func(t *rapid.T) {
		m := &model{disk: d, names: map[string]*inode{}}
		m.Wipe(t)
		t.Repeat(rapid.StateMachineActions(m))
	})
}
