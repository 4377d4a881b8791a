package raftcheck

import (
	"io"
	"os"
	"path/filepath"
	"strings"

	"maelraft/internal/bench/cluster/network"
	"maelraft/internal/bench/raft/raftmsg"
)

// raftSample is how many bytes of a journal are searched for Raft messages of unusual types. A Raft
// begins with an election.
const raftSample = 1 << 20

// MayBeRaft reports whether the nodes sent a message with the usual type of a Raft message, or the
// journal in dir begins with messages that have the fields of one.
func MayBeRaft(dir string, stats network.Stats) bool {
	for name := range stats.ServersByType {
		if raftmsg.IsType(name) {
			return true
		}
	}
	if len(stats.ServersByType) == 0 {
		return false
	}
	file, err := os.Open(filepath.Join(dir, network.MessagesFile))
	if err != nil {
		return false
	}
	defer func() { _ = file.Close() }() // it was only read
	found := false
	_, err = network.ReadJournal(io.LimitReader(file, raftSample), func(l network.JournalRecord) {
		if !found && strings.Contains(strings.ToLower(l.Body), "term") {
			_, found = raftmsg.Decode(l.Src, l.Dest, []byte(l.Body))
		}
	})
	return found && err == nil
}
