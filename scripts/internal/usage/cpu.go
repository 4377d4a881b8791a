// Package usage reads the CPU time and the memory that a process has used. It needs Linux.
package usage

import (
	"bytes"
	"fmt"
	"os"
	"strings"
	"time"
)

// CPU returns the CPU time of a process, and that of the children that it has waited for. Both are
// known only until the process itself has been waited for.
func CPU(pid int) (own, children time.Duration, err error) {
	const (
		tick  = time.Second / 100 // the unit of CPU time in /proc
		utime = 14                // the number of the first of the four fields in proc(5)
	)
	stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		return 0, 0, err
	}
	fields := strings.Fields(string(stat[bytes.LastIndexByte(stat, ')'):])) // from field 2 on
	times := strings.Join(fields[utime-2:], " ")
	var user, system, childUser, childSystem time.Duration
	_, err = fmt.Sscan(times, &user, &system, &childUser, &childSystem)
	return (user + system) * tick, (childUser + childSystem) * tick, err
}
