package raft

import (
	"reflect"
	"slices"
	"testing"
)

// The entries after a snapshot stay only if the log contains its last entry (Figure 13).
func TestSavedWithSnapshot(t *testing.T) {
	for what, c := range map[string]struct {
		snapshot Snapshot
		want     []Index
	}{
		"the first entry": {Snapshot{Index: 4, Term: 2}, []Index{5, 6}},
		"the last entry":  {Snapshot{Index: 6, Term: 2}, nil},
		"another term":    {Snapshot{Index: 4, Term: 3}, nil},
		"beyond the log":  {Snapshot{Index: 7, Term: 2}, nil},
		"before the log":  {Snapshot{Index: 3, Term: 3}, nil},
	} {
		saved := committedLog().With(Update{Snapshot: &c.snapshot})
		var got []Index
		for _, e := range saved.Entries {
			got = append(got, e.Index)
		}
		if !slices.Equal(got, c.want) || !reflect.DeepEqual(saved.Snapshot, c.snapshot) {
			t.Errorf("%s: the entries %v follow %+v", what, got, saved.Snapshot)
		}
	}
}

func TestEmptyUpdateChangesNothing(t *testing.T) {
	saved := committedLog()
	saved.Lives = 2
	if got := saved.With(Update{}); !reflect.DeepEqual(got, saved) {
		t.Errorf("got %+v, want %+v", got, saved)
	}
}
