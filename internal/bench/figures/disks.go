package figures

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"maelraft/internal/base/printable"
	"maelraft/internal/bench/cluster/members"
	"maelraft/internal/bench/faults/faultplan"
)

// Disks says what the faults of disks have done. A file is named by its node and its path in the
// node's directory, as in n0/log.
type Disks struct {
	// Losses is the sum over all power cuts.
	Losses
	// FoundUnsynced reports that some power cut found data or a rename that was not synced.
	FoundUnsynced bool `json:"found_unsynced,omitempty"`
	// Kept says for some files why the bench did not know what was durable, and so took nothing.
	Kept map[string]string `json:"kept,omitempty"`
	// MayHideLoss is the first file in Kept that had data which may not have been durable, or "".
	MayHideLoss string `json:"may_hide_loss,omitempty"`
	// Outside is the path of a file that a node has written outside its directory while it served,
	// or "".
	Outside string `json:"outside,omitempty"`
	// Unreached is a file that a node has written while it served, if no power cut has checked any.
	Unreached string `json:"unreached,omitempty"`
	// Checked reports that some power cut knew what was durable in a file that its node had written
	// while it served. GaveUp reports that the bench could not complete some power cut.
	Checked bool `json:"checked,omitempty"`
	GaveUp  bool `json:"gave_up,omitempty"`
	// HadFiles reports that some power cut has found a file in its node's directory.
	HadFiles bool `json:"had_files,omitempty"`
	// Wiped lists the nodes that a wipe has hit. Deleted has those that lost data in some wipe, and
	// Empty those that had none in some wipe.
	Wiped   []string `json:"wiped,omitempty"`
	Deleted []string `json:"deleted,omitempty"`
	Empty   []string `json:"empty,omitempty"`
	// DelayedSyncs counts the syncs on slow disks.
	DelayedSyncs int `json:"delayed_syncs,omitempty"`
	// Undelayed reports that a node whose disk was slow has opened a file with O_SYNC or O_DSYNC.
	Undelayed bool `json:"undelayed,omitempty"`
	// Cuts has for each node what it has lost in each of its power cuts. A sum of tests lacks it.
	Cuts map[string][]Losses `json:"-"`
}

// plus returns the sum of two tests, and changes neither.
func (d Disks) plus(other Disks) Disks {
	sum := Disks{DelayedSyncs: d.DelayedSyncs + other.DelayedSyncs}
	sum.HadFiles = d.HadFiles || other.HadFiles
	sum.FoundUnsynced = d.FoundUnsynced || other.FoundUnsynced
	sum.Checked = d.Checked || other.Checked
	sum.GaveUp = d.GaveUp || other.GaveUp
	sum.Undelayed = d.Undelayed || other.Undelayed
	sum.MayHideLoss = cmp.Or(d.MayHideLoss, other.MayHideLoss)
	sum.Outside = cmp.Or(d.Outside, other.Outside)
	sum.Wiped = members.SortedSet(slices.Concat(d.Wiped, other.Wiped))
	sum.Deleted = members.SortedSet(slices.Concat(d.Deleted, other.Deleted))
	sum.Empty = members.SortedSet(slices.Concat(d.Empty, other.Empty))
	for _, part := range []Disks{d, other} {
		sum.add(part.Losses)
		for file, why := range part.Kept {
			sum.AddKept(file, why)
		}
	}
	return sum
}

// AddCut counts a power cut of a node.
func (d *Disks) AddCut(node string, lost Losses) {
	if d.Cuts == nil {
		d.Cuts = map[string][]Losses{}
	}
	d.Cuts[node] = append(d.Cuts[node], lost)
	d.add(lost)
}

// AddKept notes why a file has lost nothing.
func (d *Disks) AddKept(file, why string) {
	if d.Kept == nil {
		d.Kept = map[string]string{}
	}
	d.Kept[file] = why
}

// notes says what wipes and some power cuts have lost.
func (d Disks) notes(cuts int) (notes []string) {
	if len(d.Deleted) > 0 {
		notes = append(notes, "A wipe deleted the data of "+printable.List(d.Deleted)+".")
	}
	subject, pronoun := "The power cuts", "They"
	if cuts == 1 {
		subject, pronoun = "The power cut", "It"
	}
	switch {
	case d.HasLoss():
		notes = append(notes, d.Describe(subject, pronoun))
	case d.FoundUnsynced:
		notes = append(notes, subject+" found unsynced data, which survived.")
	case cuts > 0 && d.HadFiles && !d.GaveUp && len(d.Kept) == 0:
		notes = append(notes, subject+" found no unsynced data in the nodes' directories.")
	}
	return notes
}

// Unchecked lists what wipes, slow disks and some power cuts have not reached.
func (d Disks) Unchecked(cuts int) (all []Unchecked) {
	add := func(fault, text string) { all = append(all, Unchecked{fault, "Not checked: " + text}) }
	subject := "the power cuts"
	if cuts == 1 {
		subject = "the power cut"
	}
	if len(d.Kept) > 0 {
		file := cmp.Or(d.MayHideLoss, slices.Min(slices.Collect(maps.Keys(d.Kept))))
		add(faultplan.PowerCut, fmt.Sprintf("%s left %s unchanged, because %s.%s",
			subject, printable.Line(file), d.Kept[file], describeOthersKept(len(d.Kept)-1)))
	}
	switch {
	case d.Outside != "":
		add(faultplan.PowerCut, fmt.Sprintf("%s left %s unchanged, because it is outside the "+
			"node's directory.", subject, printable.Line(d.Outside)))
	case cuts > 0 && !d.HadFiles && !d.GaveUp:
		add(faultplan.PowerCut, subject+" found no file in the nodes' directories. "+
			"Files in other places lose nothing.")
	}
	hasLostData := func(node string) bool { return slices.Contains(d.Deleted, node) }
	if empty := slices.DeleteFunc(slices.Clone(d.Empty), hasLostData); len(empty) > 0 {
		add(faultplan.Wipe, "a wipe of "+printable.List(empty)+" found no data to delete. "+
			"Files outside a node's directory lose nothing.")
	}
	if d.Undelayed {
		add(faultplan.SlowDisk, "a slow disk does not delay the writes to the files that a node "+
			"has opened with O_SYNC or O_DSYNC.")
	}
	return all
}

func describeOthersKept(count int) string {
	if count == 0 {
		return ""
	}
	return " results.json lists " + printable.Count(count, "more such file", "more such files") + "."
}
