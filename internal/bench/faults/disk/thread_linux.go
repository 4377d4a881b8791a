package disk

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"

	"github.com/prometheus/procfs"
	"golang.org/x/sys/unix"
)

// thread is the ID of a thread that waits in a system call. Its methods find out what the call's
// arguments refer to. A bad argument is no error, because the call then fails and changes nothing.
type thread uint32

func (t thread) proc(name string) string { return fmt.Sprintf("/proc/%d/%s", t, name) }

func (t thread) descriptor(fd int32) string { return t.proc(fmt.Sprint("fd/", fd)) }

// file returns the file that a descriptor is open on. It does not ask for the file's times: Linux
// would then give the next write a new time, which makes the next sync slower.
func (t thread) file(fd uint64) (fileID, error) {
	var stat unix.Statx_t
	err := unix.Statx(unix.AT_FDCWD, t.descriptor(int32(fd)), 0, unix.STATX_INO, &stat)
	if err != nil {
		return fileID{}, t.unlessClosed(err)
	}
	return fileID{unix.Mkdev(stat.Dev_major, stat.Dev_minor), stat.Ino}, nil
}

// unlessClosed drops the error for a descriptor that is not open. /proc may also hide the thread.
func (t thread) unlessClosed(err error) error {
	if errors.Is(err, fs.ErrNotExist) {
		_, err = os.Stat(t.proc("fd"))
	}
	return err
}

// read copies the thread's memory, as far as it is mapped.
func (t thread) read(into []byte, address uint64) (int, error) {
	memory, err := os.Open(t.proc("mem"))
	if err != nil {
		return 0, err
	}
	defer memory.Close()
	n, _ := unix.Pread(int(memory.Fd()), into, int64(address))
	return max(n, 0), nil
}

// path returns a path by which the bench reaches the file that the thread names.
func (t thread) path(dir int32, address uint64) (string, error) {
	buffer := make([]byte, unix.PathMax)
	n, err := t.read(buffer, address)
	if err != nil {
		return "", err
	}
	text, _, _ := bytes.Cut(buffer[:n], []byte{0})
	path := string(text)
	for own, name := range map[string]string{
		"/proc/self/": "", "/proc/thread-self/": "", "/dev/fd/": "fd/",
	} {
		if rest, found := strings.CutPrefix(path, own); found {
			return t.proc(name + rest), nil
		}
	}
	if strings.HasPrefix(path, "/") {
		return path, nil
	}
	link := t.proc("cwd")
	if dir != unix.AT_FDCWD {
		link = t.descriptor(dir)
	}
	base, err := os.Readlink(link)
	if err != nil {
		return "", t.unlessClosed(err)
	}
	return base + "/" + path, nil // Join would resolve ".." without regard to symbolic links
}

func (t thread) hasExited() bool {
	_, err := os.Stat(t.proc(""))
	return errors.Is(err, fs.ErrNotExist)
}

// mappedRange is a part of a file that a thread has mapped.
type mappedRange struct {
	extent
	path string
}

// sharedRanges returns the parts of files to which a range of memory can write back.
func (t thread) sharedRanges(start, end uintptr) (ranges []mappedRange, err error) {
	process, err := procfs.NewProc(int(t))
	if err != nil {
		return nil, err
	}
	mappings, err := process.ProcMaps()
	for _, m := range mappings {
		from, to := max(start, m.StartAddr), min(end, m.EndAddr)
		isAnonymous := strings.HasPrefix(m.Pathname, "/dev/zero")
		if from >= to || !m.Perms.Shared || isAnonymous {
			continue
		}
		link := t.proc(fmt.Sprintf("map_files/%x-%x", m.StartAddr, m.EndAddr))
		if info, err := os.Lstat(link); err == nil && info.Mode()&ownerWrites == 0 {
			continue // its descriptor was read-only, so the kernel does not treat it as shared
		}
		path, _ := os.Readlink(link)
		offset := m.Offset + int64(from-m.StartAddr)
		part := extent{fileID{m.Dev, m.Inode}, offset, offset + int64(to-from)}
		ranges = append(ranges, mappedRange{part, cmp.Or(path, m.Pathname)})
	}
	return ranges, err
}
