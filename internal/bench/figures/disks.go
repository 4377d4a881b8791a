package figures

import (
	"cmp"
	"slices"

	"maelraft/internal/bench/cluster/members"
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
	// MayHideLoss is the first file in Kept that a node has written while it served, or "".
	MayHideLoss string `json:"may_hide_loss,omitempty"`
	// Outside is the path of a file that a node has written outside its directory while it served,
	// or "".
	Outside string `json:"outside,omitempty"`
	// Unreached is a file that a node has written while it served, if no power cut has checked any.
	Unreached string `json:"unreached,omitempty"`
	// Checked reports that some power cut has put a file at risk that its node had written while
	// it served. GaveUp reports that the bench could not complete some power cut.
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

// Plus returns the sum of two tests, and changes neither.
func (d Disks) Plus(other Disks) Disks {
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
