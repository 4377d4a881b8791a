package report

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"maelraft/internal/base/printable"
	"maelraft/internal/bench/faults/faultplan"
	"maelraft/internal/bench/figures"
)

// Remarks returns what a valid verdict alone would hide: the faults that the nodes withstood, the
// longest outage, what was not checked, the requests that were not served, and null lists.
func (r Result) Remarks() []string {
	remarks := slices.Concat(r.Faults.Notes(), r.Faults.GuessNotes(), r.outageNotes(),
		figures.Texts(r.caveats()), r.LastCut.Notes(), r.stalenessNotes(), r.servedNotes())
	if r.NullLists > 0 {
		remarks = append(remarks, fmt.Sprintf("%s null, which counts as an empty list.",
			printable.Count(r.NullLists, "reply has", "replies have")))
	}
	return remarks
}

// Unchecked lists what the result does not cover. It is never nil.
func (r Result) Unchecked() []figures.Unchecked {
	all := slices.Concat(r.idleFaults(), r.uncheckedRecovery(), r.caveats(), r.uncheckedRules())
	return append([]figures.Unchecked{}, all...)
}

// caveats returns the part of Unchecked that is among the remarks. The line on the faults and the
// section on Raft cover the rest.
func (r Result) caveats() []figures.Unchecked {
	cuts := r.Faults.Effective[faultplan.PowerCut]
	return slices.Concat(r.Faults.Disks.Unchecked(cuts), r.uncheckedOutages(), r.uncheckedNodes(),
		r.doubtsAboutRaft())
}

// uncheckedNodes names the nodes whose data the final reads have not seen.
func (r Result) uncheckedNodes() (all []figures.Unchecked) {
	if r.Finals == nil {
		return nil
	}
	if down := r.Finals.Down; len(down) > 0 {
		text := "Not checked: a restart of " + printable.List(down) + "."
		all = append(all, figures.Unchecked{Name: "restart", Text: text})
	}
	if refusing := r.Finals.Refusing; len(refusing) > 0 {
		text := "Not checked: the data of " + printable.List(refusing) +
			", which refused every final read, as a follower may."
		all = append(all, figures.Unchecked{Name: "final-reads", Text: text})
	}
	return all
}

// uncheckedRecovery says that the load has not shown writes after the faults.
func (r Result) uncheckedRecovery() []figures.Unchecked {
	if r.Faults.Stops == (figures.Stops{}) || len(r.Faults.Effective) == 0 {
		return nil
	}
	const text = "Not checked: whether writes resume after the faults. None did during the load."
	return []figures.Unchecked{{Name: "recovery", Text: text}}
}

// doubtsAboutRaft says where the check of Raft's rules has ended early, or has only a warning.
func (r Result) doubtsAboutRaft() (all []figures.Unchecked) {
	if r.Raft == nil {
		return nil
	}
	if r.Raft.Note != "" {
		text := "Not checked in full: Raft's rules; " + r.Raft.Note + "."
		all = append(all, figures.Unchecked{Name: "raft", Text: text})
	}
	hasWarning := func(f RaftFinding) bool { return f.Warning != "" }
	if i := slices.IndexFunc(r.Raft.Findings, hasWarning); i >= 0 {
		f := r.Raft.Findings[i]
		text := "Not decided: " + f.Rule + " is broken, but " + f.Warning + "."
		all = append(all, figures.Unchecked{Name: "raft", Text: text})
	}
	return all
}

// idleFaults names the requested faults that had no effect.
func (r Result) idleFaults() []figures.Unchecked {
	names := slices.Sorted(maps.Keys(r.Faults.Effective))
	idle := slices.DeleteFunc(names, func(name string) bool { return r.Faults.Effective[name] > 0 })
	if len(idle) == 0 {
		return nil
	}
	text := "Not checked: " + printable.List(idle) + " had no effect."
	return []figures.Unchecked{{Name: "no-effect", Text: text}}
}

// uncheckedRules lists the rules of Raft that --raft has asked for in vain.
func (r Result) uncheckedRules() (all []figures.Unchecked) {
	if r.Raft == nil || !r.Raft.Counts {
		return nil
	}
	for _, rule := range r.Raft.Rules {
		if !rule.Checked {
			text := "Not checked: Raft's rule " + rule.Name + ", because " + rule.Why + "."
			all = append(all, figures.Unchecked{Name: "raft", Text: text})
		}
	}
	return all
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
func (r Result) uncheckedOutages() []figures.Unchecked {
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
	return []figures.Unchecked{{Name: "max-outage", Text: text}}
}
