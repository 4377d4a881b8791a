package report

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"maelraft/maelstrom/internal/base/printable"
)

// Remarks returns what a valid verdict alone would hide: the faults that the nodes withstood, the
// longest outage, the requests that were not served, and null lists.
func (r Result) Remarks() []string {
	remarks := slices.Concat(r.Faults.Notes(), r.Faults.GuessNotes(), r.outageNotes(),
		r.gapNotes(), r.LastCut.Notes(), r.stalenessNotes(), r.servedNotes())
	if r.LacksFinalReads {
		remarks = append(remarks,
			"Not checked: whether every node kept every write. Add --final-reads.")
	}
	if r.NullLists > 0 {
		remarks = append(remarks, fmt.Sprintf("%s null, which counts as an empty list.",
			printable.Count(r.NullLists, "reply has", "replies have")))
	}
	return remarks
}

// servedNotes says how many requests were served, and what became of the others.
func (r Result) servedNotes() []string {
	if r.Faults.Requests == 0 { // a stored history does not show which nodes had a majority
		return r.Unserved.Notes()
	}
	return r.Faults.ServedNotes(r.Unserved)
}

// notableOutage is the length from which a result mentions an outage in any case. A short one may
// only be the latency of a write.
const notableOutage = time.Second

// leaderNotes returns a sentence that counts the new leaders, or nil if there were none.
func (r Result) leaderNotes() []string {
	if r.Figures.NewLeaders == 0 {
		return nil
	}
	leaders := printable.Count(r.Figures.NewLeaders, "new leader", "new leaders")
	return []string{"Elected " + leaders + "."}
}

// outageNotes returns a line with the new leaders and the longest outage, or nil if neither is of
// interest.
func (r Result) outageNotes() []string {
	sentences := append(r.leaderNotes(), r.describeOutage())
	if line := strings.TrimSpace(strings.Join(sentences, " ")); line != "" {
		return []string{line}
	}
	return nil
}

func (r Result) describeOutage() string {
	f := r.Figures
	longest := f.LongestOutage
	stopped := fmt.Sprintf("Writes stopped for up to %.0f ms", longest.MS())
	if r.Faults.NoMajority > 0 {
		stopped += " while a majority was connected"
	}
	lostLeader := f.NewLeaders > 0 || (r.hasLeader() && f.Outages.LeaderLost > 0)
	switch {
	case longest.Length == 0 && r.MaxOutage > 0:
		return "No write was sent to a connected majority, so --max-outage had nothing to check."
	case longest.Length == 0:
		return ""
	case r.MaxOutage > 0:
		return fmt.Sprintf("%s; --max-outage is %v.", stopped, r.MaxOutage)
	case lostLeader, longest.Length >= notableOutage:
		return stopped + "."
	}
	return ""
}

// gapNotes returns a sentence if a lack of requests may have hidden an outage beyond the limit.
func (r Result) gapNotes() []string {
	f := r.Figures
	isWithin := 0 < f.LongestOutage.Length && f.LongestOutage.Length < r.MaxOutage
	if !isWithin || f.GapWithMajority < r.MaxOutage {
		return nil
	}
	return []string{fmt.Sprintf("Not checked: %.1f s without a served write, in which too few "+
		"writes were sent. Raise --rate or --concurrency.", f.GapWithMajority.Seconds())}
}
