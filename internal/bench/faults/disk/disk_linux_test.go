package disk

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"runtime"
	"strings"
	"testing"
	"time"
	"unsafe"

	"go.uber.org/goleak"
	"golang.org/x/sys/unix"

	"maelraft/internal/bench/faults/faultplan"
	"maelraft/internal/testkit/short"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// newDisk returns a disk whose power can be cut, or skips the test.
func newDisk(t *testing.T) *Disk {
	t.Helper()
	if err := CanWatch(); err != nil {
		t.Skip(err)
	}
	d, err := New(t.TempDir(), true)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(d.Close)
	return d
}

// asNode calls a function on a watched thread, which then counts as a node that has been killed.
func asNode(t interface{ Fatal(...any) }, d *Disk, node func() error) {
	stop, err := d.Watch(node)
	if err != nil {
		t.Fatal(err)
	}
	stop()
}

// runScript runs a shell script as the node, in its directory.
func runScript(t *testing.T, d *Disk, script string) {
	t.Helper()
	asNode(t, d, func() error {
		cmd := exec.Command("sh", "-ec", script)
		cmd.Dir, cmd.Env = d.dir, append(os.Environ(), "OUTSIDE="+t.TempDir())
		if out, err := cmd.CombinedOutput(); err != nil {
			return fmt.Errorf("%w: %s", err, out)
		}
		return nil
	})
}

func mustCut(t *testing.T, d *Disk) Outcome {
	t.Helper()
	outcome, err := d.CutPower(faultplan.KeepNames, nil)
	if err != nil {
		t.Fatal(err)
	}
	return outcome
}

// wantLog cuts the power, and checks the file log. doubt is a part of the reason why it is kept.
func wantLog(t *testing.T, d *Disk, contents, doubt string) {
	t.Helper()
	outcome := mustCut(t, d)
	if got, err := os.ReadFile(filepath.Join(d.dir, "log")); string(got) != contents {
		t.Errorf("the file has %q, %v; want %q", got, err, contents)
	}
	isKept := len(outcome.Kept) > 0
	if isKept != (doubt != "") || (isKept && !strings.Contains(outcome.Kept[0].Why, doubt)) {
		t.Errorf("got %+v, want the doubt %q", outcome, doubt)
	}
}

// Each command of a script is a child of its own.
func TestChildrenOfAWrapperScript(t *testing.T) {
	t.Parallel()
	const synced = "printf a | dd of=log conv=fsync; "
	for _, c := range []struct{ script, contents, doubt string }{
		{"printf a >log", "", ""},
		{"set -C; printf a >log; ! printf b >log", "", ""},
		{"umask 0; printf a >log; test $(stat -c %a log) = 666", "", ""},
		{"umask 277; printf a >log; test $(stat -c %a log) = 400", "", ""},
		{"printf a >log; ! printf b >absent/log", "", ""},
		{synced + "printf b >>log", "a", ""},
		{synced + "printf b >log", "a", ""},
		{synced + "printf b >>log; chmod 444 log", "a", ""},
		{synced + "printf b >new; mv new log", "", ""},
		{"mkdir d; cd d; printf a >../new; mv ../new ../log", "", ""},
		{"mkdir d; printf a >d/log; mv d e; ln e/log log", "", ""},
		{`ln -s "$PWD" "$OUTSIDE/link"; printf a >"$OUTSIDE/link/log"`, "", ""},
		{`printf a >"$OUTSIDE/log"; ln -s "$OUTSIDE/log" log`, "a", ""},
		{`printf a | dd of="$OUTSIDE/other" oflag=sync; printf a >log`, "", ""},
		{"printf a | dd of=log oflag=sync", "a", "O_SYNC"},
		{"exec 3>log; printf a | dd of=/dev/fd/3 oflag=dsync", "a", "O_SYNC"},
		{`printf a >"$OUTSIDE/new"; ln "$OUTSIDE/new" log`, "a", "has not seen"},
	} {
		t.Run(c.script, func(t *testing.T) {
			d := newDisk(t)
			runScript(t, d, c.script)
			wantLog(t, d, c.contents, c.doubt)
		})
	}
}

// A wrapper may hand the work to a daemon, whose syncs the bench cannot see.
func TestFilesOfAnotherProcessLoseNothing(t *testing.T) {
	for script, doubt := range map[string]string{":": "has not seen", ": >log": "has not started"} {
		d := newDisk(t)
		runScript(t, d, script)
		log, err := os.Create(filepath.Join(d.dir, "log"))
		if err != nil {
			t.Fatal(err)
		}
		defer log.Close()
		if _, err := log.WriteString("a"); err != nil {
			t.Fatal(err)
		}
		wantLog(t, d, "a", doubt)
	}
}

// writeLog writes "a" to the file log as the node, and then calls finish.
func writeLog(t *testing.T, d *Disk, finish func(fd int) error) {
	t.Helper()
	asNode(t, d, func() error {
		log, err := os.Create(filepath.Join(d.dir, "log"))
		if err != nil {
			return err
		}
		_, err = log.WriteString("a")
		return errors.Join(err, finish(int(log.Fd())), log.Close())
	})
}

func TestUnusualCalls(t *testing.T) {
	for name, c := range map[string]struct {
		finish          func(fd int) error
		contents, doubt string
	}{
		"sync_file_range": {func(fd int) error {
			return unix.SyncFileRange(fd, 0, 0, unix.SYNC_FILE_RANGE_WRITE_AND_WAIT)
		}, "", ""},
		"a bad descriptor": {func(int) error {
			_ = unix.Fsync(1 << 20)
			return nil
		}, "", ""},
		"openat2": {func(fd int) error {
			how := unix.OpenHow{Flags: unix.O_WRONLY | unix.O_DSYNC}
			again, err := unix.Openat2(unix.AT_FDCWD, fmt.Sprint("/proc/self/fd/", fd), &how)
			return errors.Join(err, unix.Close(again))
		}, "a", "O_SYNC"},
		"io_submit": {func(int) error {
			_, _, _ = unix.Syscall(unix.SYS_IO_SUBMIT, 0, 0, 0)
			return nil
		}, "a", "asynchronous"},
	} {
		t.Run(name, func(t *testing.T) {
			d := newDisk(t)
			writeLog(t, d, c.finish)
			wantLog(t, d, c.contents, c.doubt)
		})
	}
}

// The file has four pages, which start with x when it is synced, and later with a to d. The memory
// has a mapping of the page d, one of b and c, one of another file, and an anonymous one.
func TestMsyncCoversOnlyItsPages(t *testing.T) {
	const shared, sync = unix.MAP_SHARED, unix.MS_SYNC
	page := os.Getpagesize()
	for name, c := range map[string]struct {
		access, sharing, from, to, flags int
		before, want                     string
	}{
		"a byte":            {os.O_RDWR, shared, 0, 1, sync, "", "xxxd"},
		"within a mapping":  {os.O_RDWR, shared, 2 * page, 3 * page, sync, "", "xxcx"},
		"two mappings":      {os.O_RDWR, shared, 0, page + 1, sync, "", "xbxd"},
		"another file":      {os.O_RDWR, shared, 3 * page, 4 * page, sync, "", "xxxx"},
		"no file":           {os.O_RDWR, shared, 4 * page, 5 * page, sync, "", "xxxx"},
		"a private mapping": {os.O_RDWR, unix.MAP_PRIVATE, 0, page, sync, "", "xxxx"},
		"a read-only file":  {os.O_RDONLY, shared, 0, page, sync, "", "xxxx"},
		"an odd address":    {os.O_RDWR, shared, 1, page, sync, "", "xxxx"},
		"both modes":        {os.O_RDWR, shared, 0, page, sync | unix.MS_ASYNC, "", "xxxx"},
		"after truncation":  {os.O_RDWR, shared, 0, page, sync, ": >log; ", "d"},
	} {
		d := newDisk(t)
		fill := fmt.Sprintf("printf %%-%ds ", page)
		runScript(t, d, fill+"x x x x >log; sync log; "+c.before+fill+"a b c d 1<>log")
		asNode(t, d, func() error {
			log, err := os.OpenFile(filepath.Join(d.dir, "log"), c.access, 0)
			other, otherErr := os.Create(filepath.Join(t.TempDir(), "other"))
			memory, mapErr := unix.Mmap(-1, 0, 5*page, unix.PROT_READ, shared|unix.MAP_ANON)
			if err := errors.Join(err, otherErr, mapErr); err != nil {
				return err
			}
			place := func(f *os.File, at, first, count int) error {
				_, err := unix.MmapPtr(int(f.Fd()), int64(first*page),
					unsafe.Pointer(&memory[at*page]), uintptr(count*page),
					unix.PROT_READ, c.sharing|unix.MAP_FIXED)
				return err
			}
			err = errors.Join(place(log, 0, 3, 1), place(log, 1, 1, 2), place(other, 3, 0, 1))
			_ = unix.Msync(memory[c.from:c.to], c.flags) // some must fail
			return errors.Join(err, unix.Munmap(memory), log.Close(), other.Close())
		})
		mustCut(t, d)
		data, err := os.ReadFile(filepath.Join(d.dir, "log"))
		if got := strings.NewReplacer(" ", "", "\x00", "").Replace(string(data)); got != c.want {
			t.Errorf("%s: the pages have %q, %v; want %q", name, got, err, c.want)
		}
		if isSync := c.want != "xxxx" || name == "another file"; isSync != (d.syncs > 0) {
			t.Errorf("%s: the disk has counted %d syncs", name, d.syncs)
		}
	}
}

// The bench finds a new file by its name, which other threads may be changing.
func TestNewFilesOfSeveralThreads(t *testing.T) {
	t.Parallel()
	d := newDisk(t)
	runScript(t, d, `for i in 1 2 3 4; do
		(for j in 1 2 3 4 5; do : >gone$i; rm gone$i; printf a >new$i; mv new$i $i$j; done) &
	done; wait`)
	if got := mustCut(t, d); len(got.Lost) != 20 || len(got.Kept) > 0 {
		t.Errorf("got %+v", got)
	}
}

func TestFileThatTakesTheNameOfAFailedCreationLosesNothing(t *testing.T) {
	d, outside := newDisk(t), filepath.Join(t.TempDir(), "new")
	log := filepath.Join(d.dir, "log")
	asNode(t, d, func() error {
		err := os.WriteFile(outside, []byte("a"), 0o644)
		if _, openErr := unix.Open(log, unix.O_CREAT|unix.O_PATH, 0o644); openErr == nil {
			return errors.New("O_PATH has created a file")
		}
		return errors.Join(err, os.Rename(outside, log))
	})
	wantLog(t, d, "a", "has not seen")
}

func TestWatcherSurvivesAnErrorOfPoll(t *testing.T) {
	d, hasFailed := newDisk(t), false
	defer func() { poll = unix.Poll }()
	poll = func(sources []unix.PollFd, timeout int) (int, error) {
		if hasFailed {
			return unix.Poll(sources, timeout)
		}
		hasFailed, sources[0].Revents = true, unix.POLLERR
		return 1, nil
	}
	writeLog(t, d, unix.Fsync)
	wantLog(t, d, "a", "")
}

func TestPreallocationIsALossOfNoBytes(t *testing.T) {
	d := newDisk(t)
	runScript(t, d, "truncate -s 4096 log")
	if got := mustCut(t, d); !reflect.DeepEqual(got.Lost, []Loss{{File: "log"}}) {
		t.Errorf("got %+v", got)
	}
}

// An image does not store a block of zeros, but that block is data like any other.
func TestBlocksOfZeros(t *testing.T) {
	const write = "head -c %d /dev/zero | tr '\\0' '%s' | dd of=log conv=notrunc%s; "
	for _, c := range [][2]string{{"a", `\0`}, {`\0`, "a"}} {
		d := newDisk(t)
		runScript(t, d, fmt.Sprintf(write, 2*blockSize, c[1], ",fsync")+
			fmt.Sprintf(write, 2*blockSize, c[0], ",fsync")+fmt.Sprintf(write, blockSize, c[1], ""))
		lost := mustCut(t, d).Lost
		got, _ := os.ReadFile(filepath.Join(d.dir, "log"))
		want := strings.Repeat(strings.Replace(c[0], `\0`, "\x00", 1), 2*blockSize)
		if string(got) != want || !reflect.DeepEqual(lost, []Loss{{File: "log", Bytes: blockSize}}) {
			t.Errorf("%s was synced: the cut lost %v, and left %d bytes", c[0], lost, len(got))
		}
	}
}

func TestSyncOfTheFileSystem(t *testing.T) {
	short.Skip(t, "it waits for the writes of other programs")
	d := newDisk(t)
	writeLog(t, d, unix.Syncfs)
	wantLog(t, d, "a", "")
}

func TestRingIsRefused(t *testing.T) {
	d := newDisk(t)
	var errno unix.Errno
	asNode(t, d, func() error {
		var parameters [120]byte
		_, _, errno = unix.Syscall(unix.SYS_IO_URING_SETUP, 1, uintptr(unsafe.Pointer(&parameters)), 0)
		return nil
	})
	// A container may have refused it first.
	if errno == 0 || (errno == unix.ENOSYS) != d.Watched().RefusedRing {
		t.Errorf("got %v, %+v", errno, d.Watched())
	}
}

func TestProgramForAnotherArchitectureLosesNothing(t *testing.T) {
	short.Skip(t, "it builds a program")
	if runtime.GOARCH != "amd64" {
		t.Skip("only amd64 is known to run programs for 386")
	}
	d, dir := newDisk(t), t.TempDir()
	const program = `package main

import "syscall"

func main() { _ = syscall.Fsync(1) }
`
	build := exec.Command("go", "build", "-o", "sync", "main.go")
	build.Dir, build.Env = dir, append(os.Environ(), "GOARCH=386", "GOFLAGS=")
	err := os.WriteFile(filepath.Join(dir, "main.go"), []byte(program), 0o644)
	if out, buildErr := build.CombinedOutput(); errors.Join(err, buildErr) != nil {
		t.Fatal(err, buildErr, string(out))
	}
	if err := exec.Command(dir + "/sync").Run(); err != nil {
		t.Skip("this kernel runs no 32-bit programs: ", err)
	}
	runScript(t, d, "printf a >log; "+dir+"/sync >>log")
	wantLog(t, d, "a", "another architecture")
}

func TestSparseFileIsWithinTheLimit(t *testing.T) {
	d := newDisk(t)
	writeLog(t, d, func(fd int) error {
		err := errors.Join(unix.Ftruncate(fd, 64*MaxBytes), unix.Fsync(fd))
		_, writeErr := unix.Pwrite(fd, []byte("bc"), 32*MaxBytes)
		return errors.Join(err, writeErr)
	})
	if got := mustCut(t, d); !reflect.DeepEqual(got.Lost, []Loss{{File: "log", Bytes: 2}}) {
		t.Errorf("got %+v", got)
	}
}

func TestDirectoryBeyondTheLimitLosesNothing(t *testing.T) {
	// One byte in each block makes it count as data.
	fill := func(fd int) (err error) {
		for at := int64(blockSize); at <= MaxBytes && err == nil; at += blockSize {
			_, err = unix.Pwrite(fd, []byte("b"), at)
		}
		return err
	}
	for name, finish := range map[string]func(int) error{
		"not synced": fill,
		"synced":     func(fd int) error { return errors.Join(fill(fd), unix.Fdatasync(fd)) },
	} {
		t.Run(name, func(t *testing.T) {
			short.Skip(t, "it copies the largest directory")
			d := newDisk(t)
			writeLog(t, d, finish)
			_, err := d.CutPower(faultplan.KeepNames, nil)
			info, statErr := os.Stat(filepath.Join(d.dir, "log"))
			if !errors.Is(err, errTooLarge) || statErr != nil || info.Size() != MaxBytes+1 {
				t.Errorf("got %v, %v, %v", err, info, statErr)
			}
		})
	}
}

// Only the files that still have a name count.
func TestLimitOfFiles(t *testing.T) {
	short.Skip(t, "it creates many files")
	for _, keeps := range []bool{false, true} {
		d := newDisk(t)
		asNode(t, d, func() (err error) {
			for i := 0; i <= MaxFiles && err == nil; i++ {
				path := filepath.Join(d.dir, fmt.Sprint(i))
				if err = os.WriteFile(path, nil, 0o644); err == nil && !keeps {
					err = os.Remove(path)
				}
			}
			return err
		})
		if _, err := d.CutPower(faultplan.KeepNames, nil); (err != nil) != keeps {
			t.Errorf("the node keeps its files: %v; got %v", keeps, err)
		}
	}
}

func TestSlowSyncIgnoresSignals(t *testing.T) {
	const delay = 20 * time.Millisecond
	d := newDisk(t)
	d.Slow(delay)
	writeLog(t, d, func(fd int) error {
		thread, began := unix.Gettid(), time.Now()
		go func() {
			awaitDelayed(d, 1)
			_ = unix.Tgkill(os.Getpid(), thread, unix.SIGURG)
		}()
		err := unix.Fsync(fd)
		if took := time.Since(began); took < delay {
			t.Errorf("the sync took %v", took)
		}
		return err
	})
	if n := d.Watched().Delayed; n != 1 && !isBefore(5, 19) {
		t.Errorf("one sync was delayed %d times", n)
	}
	wantLog(t, d, "a", "")
}

func awaitDelayed(d *Disk, syncs int) {
	for d.Watched().Delayed < syncs {
		runtime.Gosched()
	}
}

// isBefore reports whether the kernel is older than a version.
func isBefore(major, minor int) bool {
	var name unix.Utsname
	var a, b int
	_ = unix.Uname(&name)
	_, _ = fmt.Sscanf(string(name.Release[:]), "%d.%d", &a, &b)
	return a < major || (a == major && b < minor)
}

// startStalledSync starts a node that writes "a" to the file log, and waits until a slow disk has
// stalled its sync.
func startStalledSync(t *testing.T, d *Disk) (node *exec.Cmd, stop func()) {
	t.Helper()
	d.Slow(time.Hour)
	node = exec.Command("dd", "of="+filepath.Join(d.dir, "log"), "conv=fsync")
	node.Stdin = strings.NewReader("a")
	stop, err := d.Watch(node.Start)
	if err != nil {
		t.Fatal(err)
	}
	awaitDelayed(d, 1)
	return node, stop
}

func TestSlowSyncEndsEarly(t *testing.T) {
	t.Parallel()
	for ending, contents := range map[string]string{"kill": "", "recovery": "a"} {
		d := newDisk(t)
		node, stop := startStalledSync(t, d)
		if ending == "kill" {
			_ = node.Process.Kill()
		} else {
			d.Slow(0)
		}
		_ = node.Wait()
		stop()
		wantLog(t, d, contents, "")
	}
}

func TestHeldSyncEndsOnlyWithItsAim(t *testing.T) {
	t.Parallel()
	for ending, contents := range map[string]string{"cut": "", "no cut": "a"} {
		d, hit := newDisk(t), make(chan struct{})
		node, stop := startStalledSync(t, d)
		d.SetAim(&Aim{Hit: func(int) { close(hit) }})
		d.Slow(0)
		<-hit
		if ending == "cut" {
			_ = node.Process.Kill()
		} else {
			d.SetAim(nil)
		}
		_ = node.Wait()
		stop()
		wantLog(t, d, contents, "")
	}
}

// Each sync covers the writes before its call, in whichever order the syncs end.
func TestSlowSyncOmitsLaterWrites(t *testing.T) {
	t.Parallel()
	const syncs = 8
	d := newDisk(t)
	d.Slow(time.Hour)
	node := exec.Command("sh", "-c", `while read -r _; do printf a >>log; sync log & done
		printf b >>log; echo; wait`)
	node.Dir = d.dir
	requests, _ := node.StdinPipe()
	written, _ := node.StdoutPipe()
	stop, err := d.Watch(node.Start)
	if err != nil {
		t.Fatal(err)
	}
	for i := 1; i <= syncs; i++ {
		fmt.Fprintln(requests)
		awaitDelayed(d, i)
	}
	_ = requests.Close()
	_, _ = written.Read(make([]byte, 1))
	d.Slow(0)
	_ = node.Wait()
	stop()
	wantLog(t, d, strings.Repeat("a", syncs), "")
}

func TestOldFileThatTakesTheNameOfADeletedOneLosesNothing(t *testing.T) {
	d := newDisk(t)
	runScript(t, d, "printf a | dd of=old conv=fsync")
	mustCut(t, d)
	runScript(t, d, ": >log; rm log; mv old log; sync .")
	wantLog(t, d, "a", "")
}
