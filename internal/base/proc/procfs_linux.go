package proc

import (
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// readOwn lists the processes that are not older than this one. The others cannot descend from it,
// so their environment is not read.
func readOwn() ([]entry, error) {
	self, _ := readStat("/proc/self") // readProcFS reports a failure
	return readProcFS(self.started)
}

// readAll lists all processes.
func readAll() ([]entry, error) { return readProcFS(0) }

// readProcFS lists the processes that were started at or after a time, in ticks since the boot.
func readProcFS(since int64) (listing []entry, err error) {
	if self, _ := os.Readlink("/proc/self"); self != strconv.Itoa(os.Getpid()) {
		return nil, errors.New("cannot list processes: " +
			"/proc is not mounted, or belongs to another PID namespace")
	}
	names, err := os.ReadDir("/proc")
	if err != nil {
		return nil, fmt.Errorf("cannot list processes: %w", err)
	}
	for _, name := range names {
		if _, err := strconv.Atoi(name.Name()); err != nil {
			continue
		}
		dir := "/proc/" + name.Name()
		s, err := readStat(dir)
		if err != nil {
			return nil, fmt.Errorf("cannot list processes: %w", err)
		}
		if s.pid == 0 || s.started < since {
			continue
		}
		// While a tracer is stopped, the other threads stop only at their next system call.
		if s.state != running && s.threads > 1 && !s.traced {
			s.state = stateOfThreads(dir)
		}
		environment, _ := os.ReadFile(dir + "/environ") // fails for another user's process
		s.mark = findMark(strings.SplitSeq(string(environment), "\x00"))
		s.pipes = pipesOf(dir)
		listing = append(listing, s.entry)
	}
	return listing, nil
}

// stateOfThreads returns the state of the most active thread. The state of a process is that of its
// main thread, while the others may still write to stdout or hold a lock on a file.
func stateOfThreads(dir string) state {
	most := exited
	threads, _ := os.ReadDir(dir + "/task") // the process may be gone
	for _, thread := range threads {
		if s, _ := readStat(dir + "/task/" + thread.Name()); s.pid != 0 {
			most = min(most, s.state)
		}
	}
	return most
}

// pipesOf returns the inodes of the standard streams that are pipes.
func pipesOf(dir string) (pipes []uint64) {
	for _, fd := range []string{"0", "1", "2"} {
		target, _ := os.Readlink(dir + "/fd/" + fd)
		var inode uint64
		if _, err := fmt.Sscanf(target, "pipe:[%d]", &inode); err == nil {
			pipes = append(pipes, inode)
		}
	}
	return pipes
}

// stat is the content of the file of that name in the directory of a process or a thread.
type stat struct {
	entry
	traced  bool // a tracer such as strace has stopped it
	threads int64
	started int64 // in ticks since the boot
}

// readStat returns the zero stat for a process that is gone or hidden from this user.
func readStat(dir string) (stat, error) {
	text, err := os.ReadFile(dir + "/stat")
	if os.IsNotExist(err) || os.IsPermission(err) || errors.Is(err, syscall.ESRCH) {
		err = nil
	}
	return parseStat(string(text)), err
}

// tick is the unit of times in /proc, whatever the kernel's own tick is.
const tick = 10 * time.Millisecond

// parseStat numbers the fields as proc_pid_stat(5) does.
func parseStat(text string) (s stat) {
	const first, last = 3, 24
	afterName := text[strings.LastIndexByte(text, ')')+1:] // the name may have spaces
	fields := strings.Fields(afterName)
	if len(fields) <= last-first {
		return s
	}
	field := func(number int) int64 {
		value, _ := strconv.ParseInt(fields[number-first], 10, 64)
		return value
	}
	pid, _, _ := strings.Cut(text, " ")
	s.pid, _ = strconv.Atoi(pid)
	s.state, s.traced = parseState(fields[0][0]), fields[0] == "t"
	s.parent, s.group = int(field(4)), int(field(5))
	own, reapedChildren := field(14)+field(15), field(16)+field(17)
	s.cpu = time.Duration(own+reapedChildren) * tick
	s.threads, s.started = field(20), field(22)
	s.memory = field(24) * int64(os.Getpagesize())
	return s
}
