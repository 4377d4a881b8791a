package simfs

import (
	"bytes"
	"maps"
	"slices"

	"maelraft/raft"
)

// SameLog reports whether two saved states have equal snapshots and entries, including their
// configurations. It ignores term and vote.
func SameLog(a, b raft.Saved) bool {
	return a.Snapshot.Index == b.Snapshot.Index && a.Snapshot.Term == b.Snapshot.Term && bytes.Equal(a.Snapshot.State, b.Snapshot.State) &&
		sameConfig(&a.Snapshot.Config, &b.Snapshot.Config) && slices.EqualFunc(a.Entries, b.Entries, sameEntry)
}

func sameEntry(a, b raft.Entry) bool {
	return a.Index == b.Index && a.Term == b.Term && a.Request == b.Request && bytes.Equal(a.Command, b.Command) && sameConfig(a.Config, b.Config)
}

func sameConfig(a, b *raft.Configuration) bool {
	if a == nil || b == nil {
		return a == b
	}
	return a.Index == b.Index && slices.Equal(a.Voters, b.Voters) && slices.Equal(a.Outgoing, b.Outgoing) &&
		slices.Equal(a.Learners, b.Learners) && slices.Equal(a.Witnesses, b.Witnesses) &&
		maps.Equal(a.Addresses, b.Addresses)
}
