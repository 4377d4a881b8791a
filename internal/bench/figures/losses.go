package figures

import (
	"slices"

	"maelraft/internal/bench/cluster/members"
)

// Losses is what one or several power cuts have taken. A file is named as in Disks.
type Losses struct {
	// Lost has the bytes of data that each file has lost.
	Lost map[string]int64 `json:"lost_bytes,omitempty"`
	// Torn lists the files that have kept a truncation or a part of a write, and lost the rest.
	Torn []string `json:"torn,omitempty"`
	// Renames lists the new names of the files whose renames were taken back.
	Renames []string `json:"lost_renames,omitempty"`
	// Resized lists the files that have lost only a change of size, such as preallocated space.
	Resized []string `json:"lost_sizes,omitempty"`
	// Spared lists the files whose unsynced changes have survived. A sum of cuts lacks it.
	Spared []string `json:"-"`
}

// HasLoss reports whether anything was taken.
func (l Losses) HasLoss() bool { return len(l.Lost)+len(l.Renames)+len(l.Resized) > 0 }

func (l *Losses) add(other Losses) {
	for file, bytes := range other.Lost {
		if l.Lost == nil {
			l.Lost = map[string]int64{}
		}
		l.Lost[file] += bytes
	}
	l.Torn = members.SortedSet(slices.Concat(l.Torn, other.Torn))
	l.Renames = members.SortedSet(slices.Concat(l.Renames, other.Renames))
	l.Resized = members.SortedSet(slices.Concat(l.Resized, other.Resized))
}
