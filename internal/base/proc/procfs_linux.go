package proc

import (
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/prometheus/procfs"
)

// tick is the unit of times in /proc, whatever the kernel's own tick is.
const tick = 10 * time.Millisecond

// readOwn lists the processes that are not older than this one. The others cannot descend from it,
// so their environment is not read.
func readOwn() ([]entry, error) {
	self, _ := procfs.Self() // readProcFS reports a failure
	s, _ := self.Stat()
	return readProcFS(s.Starttime)
}

// readAll lists all processes.
func readAll() ([]entry, error) { return readProcFS(0) }

// readProcFS lists the processes that were started at or after a time, in ticks since the boot.
func readProcFS(since uint64) (listing []entry, err error) {
	if self, _ := os.Readlink("/proc/self"); self != strconv.Itoa(os.Getpid()) {
		return nil, errors.New("cannot list processes: " +
			"/proc is not mounted, or belongs to another PID namespace")
	}
	all, err := procfs.AllProcs()
	if err != nil {
		return nil, fmt.Errorf("cannot list processes: %w", err)
	}
	for _, p := range all {
		s, err := readStat(p)
		if err != nil {
			return nil, fmt.Errorf("cannot list processes: %w", err)
		}
		if s.PID != 0 && s.Starttime >= since {
			listing = append(listing, entryOf(s))
		}
	}
	return listing, nil
}

// readStat returns the zero value for a process that is gone or hidden from this user.
func readStat(p procfs.Proc) (procfs.ProcStat, error) {
	s, err := p.Stat()
	isGone := os.IsNotExist(err) || errors.Is(err, syscall.ESRCH)
	isEmpty := errors.Is(err, procfs.ErrFileParse)
	if isGone || isEmpty || os.IsPermission(err) {
		err = nil
	}
	return s, err
}

// entryOf describes a process, for which it reads further files.
func entryOf(s procfs.ProcStat) entry {
	dir := "/proc/" + strconv.Itoa(s.PID)
	// This fails for another user's process. Proc.Environ would read only the first megabyte.
	environment, _ := os.ReadFile(dir + "/environ")
	own, reapedChildren := int(s.UTime+s.STime), s.CUTime+s.CSTime
	return entry{
		pid: s.PID, parent: s.PPID, group: s.PGRP,
		state:  stateOfThreads(s),
		mark:   findMark(strings.SplitSeq(string(environment), "\x00")),
		pipes:  pipesOf(dir),
		memory: int64(s.ResidentMemory()),
		cpu:    time.Duration(own+reapedChildren) * tick,
	}
}

// proportionalSize returns the resident bytes of a process, with each page divided among the
// processes that share it. If the kernel withholds that figure, all pages count in full.
func proportionalSize(e entry) int64 {
	p, err := procfs.NewProc(e.pid)
	if err != nil {
		return 0 // it has exited
	}
	rollup, err := p.ProcSMapsRollup()
	if err != nil {
		s, _ := p.Stat() // it may have exited since the listing
		return int64(s.ResidentMemory())
	}
	return int64(rollup.Pss)
}

// stateOfThreads returns the state of the most active thread. The state of a process is that of its main
// thread, while the others may still write to stdout or hold a lock on a file.
func stateOfThreads(s procfs.ProcStat) state {
	// While a tracer is stopped, the other threads stop only at their next system call.
	isTraced := s.State == "t"
	if own := parseState(s.State[0]); own == running || s.NumThreads <= 1 || isTraced {
		return own
	}
	most := exited
	threads, _ := procfs.AllThreads(s.PID) // the process may be gone
	for _, thread := range threads {
		if s, err := thread.Stat(); err == nil {
			most = min(most, parseState(s.State[0]))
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
