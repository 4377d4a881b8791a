package main

import (
	"slices"
	"sync"

	hashicorp "github.com/hashicorp/raft"
)

// hashicorpLog is a LogStore in a slice, as our MemoryStorage is. The library's own InmemStore is
// meant for unit tests, and its map lowers the rate of commits by a fifth.
type hashicorpLog struct {
	mu      sync.RWMutex
	entries []*hashicorp.Log // with consecutive indices
}

var _ hashicorp.MonotonicLogStore = (*hashicorpLog)(nil)

// IsMonotonic makes the library empty the log after a snapshot, instead of leaving a gap in it.
func (*hashicorpLog) IsMonotonic() bool { return true }

func (l *hashicorpLog) FirstIndex() (uint64, error) {
	l.mu.RLock()
	defer l.mu.RUnlock()
	if len(l.entries) == 0 {
		return 0, nil
	}
	return l.entries[0].Index, nil
}

func (l *hashicorpLog) LastIndex() (uint64, error) {
	l.mu.RLock()
	defer l.mu.RUnlock()
	if len(l.entries) == 0 {
		return 0, nil
	}
	return l.entries[len(l.entries)-1].Index, nil
}

func (l *hashicorpLog) GetLog(index uint64, entry *hashicorp.Log) error {
	l.mu.RLock()
	defer l.mu.RUnlock()
	i := l.countBefore(index)
	if i == len(l.entries) || l.entries[i].Index != index {
		return hashicorp.ErrLogNotFound
	}
	*entry = *l.entries[i]
	return nil
}

func (l *hashicorpLog) StoreLog(entry *hashicorp.Log) error {
	return l.StoreLogs([]*hashicorp.Log{entry})
}

func (l *hashicorpLog) StoreLogs(entries []*hashicorp.Log) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.entries = append(l.entries, entries...)
	return nil
}

func (l *hashicorpLog) DeleteRange(first, last uint64) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.entries = slices.Delete(l.entries, l.countBefore(first), l.countBefore(last+1))
	return nil
}

// countBefore returns the number of entries with a lower index.
func (l *hashicorpLog) countBefore(index uint64) int {
	if len(l.entries) == 0 || index < l.entries[0].Index {
		return 0
	}
	return int(min(index-l.entries[0].Index, uint64(len(l.entries))))
}
