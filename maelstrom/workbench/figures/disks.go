package figures

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"maelraft/maelstrom/internal/base/printable"
	"maelraft/maelstrom/workbench/internal/faultplan"
	"maelraft/maelstrom/workbench/members"
)

// Disks says what the faults of disks have done. A file is named by its node and its path in the
// node's directory, as in n0/log.
type Disks struct {
	// Lost has the bytes that power cuts have taken from each file.
	Lost map[string]int64 `json:"lost_bytes,omitempty"`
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
	// HasLost says for each node and each of its power cuts whether that has lost data. A sum of
	// tests lacks it.
	HasLost map[string][]bool `json:"-"`
}

// plus returns the sum of two tests, and changes neither.
func (d Disks) plus(other Disks) Disks {
	sum := Disks{DelayedSyncs: d.DelayedSyncs + other.DelayedSyncs}
	sum.HadFiles = d.HadFiles || other.HadFiles
	sum.Checked = d.Checked || other.Checked
	sum.GaveUp = d.GaveUp || other.GaveUp
	sum.Undelayed = d.Undelayed || other.Undelayed
	sum.MayHideLoss = cmp.Or(d.MayHideLoss, other.MayHideLoss)
	sum.Outside = cmp.Or(d.Outside, other.Outside)
	sum.Wiped = members.SortedSet(slices.Concat(d.Wiped, other.Wiped))
	sum.Deleted = members.SortedSet(slices.Concat(d.Deleted, other.Deleted))
	sum.Empty = members.SortedSet(slices.Concat(d.Empty, other.Empty))
	for _, part := range []Disks{d, other} {
		for file, bytes := range part.Lost {
			sum.AddLoss(file, bytes)
		}
		for file, why := range part.Kept {
			sum.AddKept(file, why)
		}
	}
	return sum
}

// AddCut counts a power cut of a node.
func (d *Disks) AddCut(node string, hasLost bool) {
	if d.HasLost == nil {
		d.HasLost = map[string][]bool{}
	}
	d.HasLost[node] = append(d.HasLost[node], hasLost)
}

// AddLoss counts bytes that a file has lost.
func (d *Disks) AddLoss(file string, bytes int64) {
	if d.Lost == nil {
		d.Lost = map[string]int64{}
	}
	d.Lost[file] += bytes
}

// AddKept notes why a file has lost nothing.
func (d *Disks) AddKept(file, why string) {
	if d.Kept == nil {
		d.Kept = map[string]string{}
	}
	d.Kept[file] = why
}

// maxFilesNamed is how many files a note names.
const maxFilesNamed = 3

// notes says what wipes and some power cuts have lost.
func (d Disks) notes(cuts int) (notes []string) {
	if len(d.Deleted) > 0 {
		notes = append(notes, "A wipe deleted the data of "+printable.List(d.Deleted)+".")
	}
	subject, inAll := "The power cuts", ", in total"
	if cuts == 1 {
		subject, inAll = "The power cut", ""
	}
	switch {
	case len(d.Lost) > 0:
		notes = append(notes, subject+" lost what was not synced"+inAll+": "+d.describeLosses()+".")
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

// describeLosses lists the largest losses.
func (d Disks) describeLosses() string {
	files := slices.SortedFunc(maps.Keys(d.Lost), func(a, b string) int {
		return cmp.Or(cmp.Compare(d.Lost[b], d.Lost[a]), cmp.Compare(a, b))
	})
	var parts []string
	rest := 0
	for i, file := range files {
		if i >= maxFilesNamed {
			rest += int(d.Lost[file])
			continue
		}
		bytes := printable.Count(int(d.Lost[file]), "byte", "bytes")
		parts = append(parts, bytes+" of "+printable.Line(file))
	}
	if rest > 0 {
		parts = append(parts, printable.Count(rest, "byte", "bytes")+" of "+
			printable.Count(len(files)-maxFilesNamed, "more file", "more files"))
	}
	return printable.List(parts)
}
