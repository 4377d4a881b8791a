package core

// Log is log[] of Figure 2. Its first entry follows Base, which is zero until the log is compacted
// (§7).
type Log struct {
	Base     Index // lastIncludedIndex
	BaseTerm Term  // lastIncludedTerm
	Durable  Index // the last index on disk: the node's own matchIndex
	batched  Index // the last index handed to the caller in a batch
	entries  []Entry
	sizes    []int // sizes[i] is the cumulative size up to index Base+i; only differences matter
	unfreed  int   // the size of the compacted entries that are still in memory
}

func newLog(base Index, baseTerm Term) Log {
	return Log{Base: base, BaseTerm: baseTerm, Durable: base, batched: base, sizes: []int{0}}
}

// Last returns the index of the last entry.
func (l *Log) Last() Index { return l.Base + Index(len(l.entries)) }

// LastTerm returns the term of the last entry.
func (l *Log) LastTerm() Term { term, _ := l.Term(l.Last()); return term }

// Term returns the term of the entry at an index. It returns false if the index is before Base or
// beyond the end of the log.
func (l *Log) Term(i Index) (Term, bool) {
	switch {
	case i == l.Base: // without a snapshot, this is index 0 with term 0, which all logs share
		return l.BaseTerm, true
	case i < l.Base || i > l.Last():
		return 0, false
	}
	return l.entries[i-l.Base-1].Term, true
}

// Has reports whether the log has an entry with this index and term. Two logs that both have it are
// identical up to that index: the Log Matching Property (§5.3). A compacted index matches any term,
// because its entry is committed, so every leader has the same one.
func (l *Log) Has(i Index, term Term) bool {
	if i < l.Base {
		return true // compacted
	}
	own, known := l.Term(i)
	return known && own == term
}

// UpToDate reports whether a log that ends with the given index and term is at least as up to date
// as this one (§5.4.1).
func (l *Log) UpToDate(last Index, lastTerm Term) bool {
	if lastTerm != l.LastTerm() {
		return lastTerm > l.LastTerm() // the later term wins, whatever the lengths
	}
	return last >= l.Last()
}

// Slice returns the entries in (after, last]. The caller must not modify them.
func (l *Log) Slice(after, last Index) []Entry {
	return l.entries[after-l.Base : last-l.Base : last-l.Base]
}

func (l *Log) append(entries []Entry) {
	l.entries = append(l.entries, entries...)
	for _, e := range entries {
		l.sizes = append(l.sizes, l.sizes[len(l.sizes)-1]+e.size())
	}
}

// truncate removes the entries after last. Later appends do not overwrite slices returned earlier.
func (l *Log) truncate(last Index) {
	if last < l.Last() {
		n := last - l.Base
		l.entries, l.sizes = l.entries[:n:n], l.sizes[:n+1]
		l.batched = min(l.batched, last)
		l.Durable = min(l.Durable, last)
	}
}
