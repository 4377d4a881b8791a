package report

import "fmt"

// stalenessNotes returns a sentence that tells a challenge's seq-kv from Maelstrom's, or nil.
func (r Result) stalenessNotes() []string {
	if r.StaleFrom == 0 {
		return nil
	}
	return []string{fmt.Sprintf(
		"The challenge adds staleness: from %g s on, seq-kv is as stale as it may be.",
		r.StaleFrom.Seconds())}
}
