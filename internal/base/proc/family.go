package proc

import (
	"crypto/rand"
	"iter"
	"os"
	"slices"
	"strings"
)

// markName is the environment variable that identifies the descendants of a program. If the program
// starts nodes itself, their marks extend its own.
const markName = "MAELRAFT_NODE"

// newMark returns a mark that no other program has.
func newMark() string { return os.Getenv(markName) + "/" + rand.Text() }

// findMark returns the mark in an environment, or "".
func findMark(environment iter.Seq[string]) string {
	for variable := range environment {
		if mark, ok := strings.CutPrefix(variable, markName+"="); ok {
			return mark
		}
	}
	return ""
}

// family defines the processes of a node. Pausing, killing, measuring and the guard all use it.
//
// No single sign is enough. timeout and setsid leave the process group, a daemon loses its parent
// and replaces its streams, and env -i drops the mark. So a process with any of them belongs.
type family struct {
	// PIDs are processes that are known to belong, at first only the program.
	PIDs []int
	// Guard leads the process group in which the program starts. It does not belong itself.
	Guard int
	// Mark is the value of markName in the program's environment.
	Mark string
	// Pipes are the inodes of the program's stdin, stdout and stderr.
	Pipes []uint64
}

// members returns the family's processes in a listing: those that it claims, and transitively
// their children and the members of the process groups that they lead.
func (f family) members(listing []entry) (members []entry) {
	self := os.Getpid()
	belongs := map[int]bool{}
	for grown := true; grown; {
		grown = false
		for _, e := range listing {
			// The descendants of init, and ours, include processes that are not the node's.
			excluded := e.pid <= 1 || e.pid == self || e.pid == f.Guard
			if excluded || belongs[e.pid] {
				continue
			}
			if f.claims(e) || belongs[e.parent] || belongs[e.group] {
				members, belongs[e.pid], grown = append(members, e), true, true
			}
		}
	}
	return members
}

// claims reports whether a process belongs to the family whatever its parent is.
func (f family) claims(e entry) bool {
	known := slices.Contains(f.PIDs, e.pid) || slices.Contains(f.PIDs, e.group)
	inGroup := f.Guard != 0 && e.group == f.Guard
	marked := f.Mark != "" && strings.HasPrefix(e.mark+"/", f.Mark+"/")
	connected := slices.ContainsFunc(e.pipes, func(pipe uint64) bool {
		return slices.Contains(f.Pipes, pipe)
	})
	return known || inGroup || marked || connected
}
