// Package legacy marks the session commands in a log of format 2 (release 1). Package wal
// marks them when it migrates the log, and package session executes marked commands by the rules of
// that release.
//
// The mark is part of the command, because the replicas cannot agree on an index at which the old
// entries end: the last entries of a log may be uncommitted and be replaced later. It is stored in
// the command's Seen field, which every codec already carries.
package legacy

import (
	"regexp"
	"slices"
	"strconv"

	"maelraft/raft"
)

// A marked index is one in [mark, mark+span). No log grows that long, and every JSON parser
// represents these numbers exactly.
const (
	span raft.Index = 1 << 48
	mark raft.Index = 19 * span
)

// Mark returns a marked index. Marking it again changes nothing.
func Mark(seen raft.Index) raft.Index {
	seen, _ = Unmark(seen)
	return mark + min(seen, span-1)
}

// Unmark returns the original index, and whether it was marked.
func Unmark(seen raft.Index) (original raft.Index, marked bool) {
	if seen < mark || seen >= mark+span {
		return seen, false
	}
	return seen - mark, true
}

// sessionJSON matches the start of a session.Command as encoding/json writes it.
var sessionJSON = regexp.MustCompile(`^\{"client":"(?:[^"\\]|\\.)*","id":\d+,"seen":(\d+),"do":`)

// MarkJSON marks an encoded command if it is the JSON of a session.Command. It returns any other
// command unchanged.
func MarkJSON(command []byte) []byte {
	match := sessionJSON.FindSubmatchIndex(command)
	if match == nil {
		return command
	}
	from, to := match[2], match[3]
	seen, err := strconv.ParseUint(string(command[from:to]), 10, 64)
	if err != nil {
		return command
	}
	marked := strconv.AppendUint(nil, uint64(Mark(raft.Index(seen))), 10)
	return slices.Concat(command[:from], marked, command[to:])
}
