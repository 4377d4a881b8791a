package figures

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"maelraft/maelstrom/internal/base/printable"
	"maelraft/maelstrom/workbench/members"
)

// Disks says what the faults of disks have done. A file is named by its node and its path in the
// node's directory, as in n0/log.
type Disks struct {
	// Lost has the bytes that power cuts have taken from each file.
	Lost map[string]int64 `json:"lost_bytes,omitempty"`
	// Kept says for some files why the bench did not know what was durable, and so took nothing.
	Kept map[string]string `json:"kept,omitempty"`
	// HadFiles reports that some power cut has found a file in its node's directory.
	HadFiles bool `json:"had_files,omitempty"`
	// Wiped lists the nodes whose directories were emptied.
	Wiped []string `json:"wiped,omitempty"`
	// DelayedSyncs counts the syncs on slow disks.
	DelayedSyncs int `json:"delayed_syncs,omitempty"`
	// HasLost says for each node and each of its power cuts whether that has lost data. A sum of
	// tests lacks it.
	HasLost map[string][]bool `json:"-"`
}

// plus returns the sum of two tests, and changes neither.
func (d Disks) plus(other Disks) Disks {
	sum := Disks{DelayedSyncs: d.DelayedSyncs + other.DelayedSyncs}
	sum.HadFiles = d.HadFiles || other.HadFiles
	sum.Wiped = members.SortedSet(slices.Concat(d.Wiped, other.Wiped))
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

// notes says what wipes and some power cuts have lost, and what the cuts had to leave.
func (d Disks) notes(cuts int) (notes []string) {
	if len(d.Wiped) > 0 {
		notes = append(notes, "A wipe deleted the data of "+printable.List(d.Wiped)+".")
	}
	subject, inAll := "The power cuts", ", in total"
	if cuts == 1 {
		subject, inAll = "The power cut", ""
	}
	switch {
	case len(d.Lost) > 0:
		notes = append(notes, subject+" lost what was not synced"+inAll+": "+d.describeLosses()+".")
	case cuts > 0 && !d.HadFiles:
		notes = append(notes, "Not checked: "+strings.ToLower(subject)+" found no file in the "+
			"nodes' directories. Files in other places lose nothing.")
	case cuts > 0 && len(d.Kept) == 0:
		notes = append(notes, subject+" found no unsynced data in the nodes' directories.")
	}
	if kept := slices.Sorted(maps.Keys(d.Kept)); len(kept) > 0 {
		notes = append(notes, fmt.Sprintf("Not checked: %s left %s unchanged, because %s.%s",
			strings.ToLower(subject), printable.Line(kept[0]), d.Kept[kept[0]],
			describeOthersKept(len(kept)-1)))
	}
	return notes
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
