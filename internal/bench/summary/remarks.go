package summary

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"maelraft/internal/base/printable"
	"maelraft/internal/bench/figures"
	"maelraft/internal/bench/result"
)

// Remarks returns what a valid verdict alone would hide: the faults that the nodes withstood, the
// longest outage, what was not checked, the requests that were not served, and null lists.
func Remarks(r result.Result) []string {
	remarks := slices.Concat(FaultNotes(r.Faults), GuessNotes(r.Faults), outageNotes(r),
		Texts(caveats(r)), lastCutNotes(r.LastCut), stalenessNotes(r), servedNotes(r))
	if r.NullLists > 0 {
		remarks = append(remarks, fmt.Sprintf("%s null, which counts as an empty list.",
			printable.Count(r.NullLists, "reply has", "replies have")))
	}
	return remarks
}

// caveats returns the part of Unchecked that is among the remarks. The line on the faults and the
// section on Raft cover the rest.
func caveats(r result.Result) []result.Unchecked {
	cuts := countCuts(r.Faults)
	return slices.Concat(uncheckedDisks(r.Faults.Disks, cuts), uncheckedOutages(r),
		uncheckedNodes(r),
		doubtsAboutRaft(r))
}

// uncheckedNodes names the nodes whose data the final reads have not seen.
func uncheckedNodes(r result.Result) (all []result.Unchecked) {
	if r.Finals == nil {
		return nil
	}
	if down := r.Finals.Down; len(down) > 0 {
		text := "Not checked: a restart of " + printable.List(down) + "."
		all = append(all, result.Unchecked{Name: "restart", Text: text})
	}
	if refusing := r.Finals.Refusing; len(refusing) > 0 {
		text := "Not checked: the data of " + printable.List(refusing) +
			", which refused every final read, as a follower may."
		all = append(all, result.Unchecked{Name: "final-reads", Text: text})
	}
	return all
}

// uncheckedRecovery says that the test has not shown writes after the faults.
func uncheckedRecovery(r result.Result) []result.Unchecked {
	hasWritten := r.Finals != nil && r.Finals.Written
	if hasWritten || r.Faults.Stops == (figures.Stops{}) || len(r.Faults.Effective) == 0 {
		return nil
	}
	const text = "Not checked: whether writes resume after the faults. None did during the load."
	return []result.Unchecked{{Name: "recovery", Text: text}}
}

// doubtsAboutRaft says where the check of Raft's rules has ended early, or has only a warning.
func doubtsAboutRaft(r result.Result) (all []result.Unchecked) {
	if r.Raft == nil {
		return nil
	}
	if r.Raft.Note != "" {
		text := "Not checked in full: Raft's rules; " + r.Raft.Note + "."
		all = append(all, result.Unchecked{Name: "raft", Text: text})
	}
	hasWarning := func(f result.RaftFinding) bool { return f.Warning != "" }
	if i := slices.IndexFunc(r.Raft.Findings, hasWarning); i >= 0 {
		f := r.Raft.Findings[i]
		text := "Not decided: " + f.Rule + " is broken, but " + f.Warning + "."
		all = append(all, result.Unchecked{Name: "raft", Text: text})
	}
	return all
}

// idleFaults names the requested faults that had no effect.
func idleFaults(r result.Result) []result.Unchecked {
	names := slices.Sorted(maps.Keys(r.Faults.Effective))
	idle := slices.DeleteFunc(names, func(name string) bool { return r.Faults.Effective[name] > 0 })
	if len(idle) == 0 {
		return nil
	}
	text := "Not checked: " + printable.List(idle) + " had no effect."
	return []result.Unchecked{{Name: "no-effect", Text: text}}
}

// uncheckedRules lists the rules of Raft that --raft has asked for in vain.
func uncheckedRules(r result.Result) (all []result.Unchecked) {
	if r.Raft == nil || !r.Raft.Counts {
		return nil
	}
	for _, rule := range r.Raft.Rules {
		if !rule.Checked {
			text := "Not checked: Raft's rule " + rule.Name + ", because " + rule.Why + "."
			all = append(all, result.Unchecked{Name: "raft", Text: text})
		}
	}
	return all
}

// servedNotes says how many requests were served, and what became of the others.
func servedNotes(r result.Result) []string {
	if r.Faults.Requests == 0 { // a stored history does not show which nodes had a majority
		return UnservedNotes(r.Unserved)
	}
	return loadNotes(r.Faults, r.Unserved)
}

// notableOutage is the length from which a result mentions an outage in any case. A short one may
// only be the latency of a write.
const notableOutage = time.Second

// leaderNotes returns a sentence that counts the new leaders, or nil if there were none.
func leaderNotes(r result.Result) []string {
	if r.Figures.NewLeaders == 0 {
		return nil
	}
	leaders := printable.Count(r.Figures.NewLeaders, "new leader", "new leaders")
	return []string{"Elected " + leaders + "."}
}

// outageNotes returns a line with the new leaders and the longest outage, or nil if neither is of
// interest.
func outageNotes(r result.Result) []string {
	sentences := append(leaderNotes(r), describeOutage(r))
	if line := strings.TrimSpace(strings.Join(sentences, " ")); line != "" {
		return []string{line}
	}
	return nil
}

func describeOutage(r result.Result) string {
	f := r.Figures
	longest := f.LongestOutage
	stopped := fmt.Sprintf("Writes stopped for up to %.0f ms", longest.MS())
	if r.Faults.NoMajority > 0 {
		stopped += " while a majority was connected"
	}
	lostLeader := f.NewLeaders > 0 || (r.HasLeader() && f.Outages.LeaderLost > 0)
	switch {
	case longest.Length == 0:
		return ""
	case r.MaxOutage > 0:
		return fmt.Sprintf("%s; --max-outage is %v.", stopped, r.MaxOutage)
	case lostLeader, longest.Length >= notableOutage:
		return stopped + "."
	}
	return ""
}

// uncheckedOutages says where a lack of requests may have hidden an outage beyond the limit.
func uncheckedOutages(r result.Result) []result.Unchecked {
	longest, gap := r.Figures.LongestOutage.Length, r.Figures.GapWithMajority
	var text string
	switch {
	case longest >= r.MaxOutage: // also without a limit
		return nil
	case longest == 0:
		text = "No write was sent to a connected majority, so --max-outage had nothing to check."
	case gap >= r.MaxOutage:
		text = fmt.Sprintf("Not checked: %.1f s without a served write, in which too few "+
			"writes were sent. Raise --rate or --concurrency.", gap.Seconds())
	default:
		return nil
	}
	return []result.Unchecked{{Name: "max-outage", Text: text}}
}

// stalenessNotes returns a sentence that tells a challenge's seq-kv from Maelstrom's, or nil.
func stalenessNotes(r result.Result) []string {
	if r.StaleFrom == 0 {
		return nil
	}
	return []string{fmt.Sprintf(
		"The challenge adds staleness: from %g s on, seq-kv is as stale as it may be.",
		r.StaleFrom.Seconds())}
}

// lastCutNotes returns a sentence that tells the cut from Maelstrom's partitions, or nil if c is
// nil.
func lastCutNotes(c *result.LastCut) []string {
	if c == nil {
		return nil
	}
	return []string{"The challenge adds a cut: " + c.String() + "."}
}

// NotChecked lists what the result does not cover. It is never nil.
func NotChecked(r result.Result) []result.Unchecked {
	all := slices.Concat(idleFaults(r), uncheckedRecovery(r), caveats(r), uncheckedRules(r))
	return append([]result.Unchecked{}, all...)
}

// Texts returns the text of each entry.
func Texts(all []result.Unchecked) (texts []string) {
	for _, u := range all {
		texts = append(texts, u.Text)
	}
	return texts
}
