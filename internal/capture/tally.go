package capture

// tally counts each byte value, so it does not depend on the order in which a map was written.
type tally [256]int64

func tallyOf(b []byte) (t tally) {
	_, _ = t.Write(b)
	return t
}

// Write implements io.Writer.
func (t *tally) Write(b []byte) (int, error) {
	for _, value := range b {
		t[value]++
	}
	return len(b), nil
}

func (t *tally) size() (bytes int64) {
	for _, count := range t {
		bytes += count
	}
	return bytes
}
