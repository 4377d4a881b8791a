// Package stderr says how the bench stores a node's stderr and quotes it, on the wall clock
// and in virtual time.
package stderr

import (
	"bytes"

	"maelraft/internal/bench/cluster/protocol"
)

// TailLines is how many lines are shown when a node exits, as in Maelstrom.
const TailLines = 32

// Show makes a line safe to print on a terminal. It keeps the indentation and the blank lines of a
// stack trace.
func Show(line []byte) string {
	if len(line) == 0 {
		return ""
	}
	return protocol.Excerpt(bytes.ReplaceAll(line, []byte("\t"), []byte("    ")))
}
