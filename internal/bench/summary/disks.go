package summary

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"maelraft/internal/base/printable"
	"maelraft/internal/bench/faults/faultplan"
	"maelraft/internal/bench/figures"
	"maelraft/internal/bench/result"
)

// countCuts counts the power cuts. One that has not happened for the verdict may still lose data.
func countCuts(f figures.Faults) int {
	count := f.Effective[faultplan.PowerCut]
	for _, ofNode := range f.Disks.Cuts {
		count = max(count, len(ofNode))
	}
	return count
}

// diskNotes says what wipes and some power cuts have lost.
func diskNotes(d figures.Disks, cuts int) (notes []string) {
	if len(d.Deleted) > 0 {
		notes = append(notes, "A wipe deleted the data of "+printable.List(d.Deleted)+".")
	}
	subject, pronoun := "The power cuts", "They"
	if cuts == 1 {
		subject, pronoun = "The power cut", "It"
	}
	switch {
	case d.HasLoss():
		notes = append(notes, DescribeLosses(d.Losses, subject, pronoun))
	case d.FoundUnsynced:
		notes = append(notes, subject+" found unsynced data, which survived.")
	case cuts > 0 && d.HadFiles && !d.GaveUp && len(d.Kept) == 0:
		notes = append(notes, subject+" found no unsynced data in the nodes' directories.")
	}
	return notes
}

// uncheckedDisks lists what wipes, slow disks and some power cuts have not reached.
func uncheckedDisks(d figures.Disks, cuts int) (all []result.Unchecked) {
	add := func(fault, text string) {
		all = append(all, result.Unchecked{Name: fault, Text: "Not checked: " + text})
	}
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
	files := printable.Count(count, "more such file", "more such files")
	return " results.json lists " + files + "."
}

// maxFilesNamed is how many files a list names.
const maxFilesNamed = 3

// DescribeLosses says in sentences what some power cuts have done. subject names them, and pronoun
// stands for them.
func DescribeLosses(l figures.Losses, subject, pronoun string) string {
	text := subject + " lost what was not synced: " + listLosses(l) + "."
	if len(l.Torn) > 0 {
		text += " " + pronoun + " tore " + listFiles(l.Torn) + "."
	}
	if len(l.Spared) > 0 {
		text += " The unsynced changes of " + listFiles(l.Spared) + " survived."
	}
	return text
}

// listLosses lists the losses: renames, and then data, the most first. It mentions a change of size
// only if nothing else was lost.
func listLosses(l figures.Losses) string {
	var parts []string
	switch count := len(l.Renames); {
	case count == 1:
		parts = append(parts, "the rename to "+printable.Line(l.Renames[0]))
	case count > 1:
		renames := printable.Sprintf("renames to %d names such as %s", count, l.Renames[0])
		parts = append(parts, renames)
	}
	parts = append(parts, describeBytes(l)...)
	if len(parts) == 0 {
		return "the new size of " + listFiles(l.Resized)
	}
	return printable.List(parts)
}

func describeBytes(l figures.Losses) (parts []string) {
	files := slices.SortedFunc(maps.Keys(l.Lost), func(a, b string) int {
		return cmp.Or(cmp.Compare(l.Lost[b], l.Lost[a]), cmp.Compare(a, b))
	})
	rest := 0
	for i, file := range files {
		if i >= maxFilesNamed {
			rest += int(l.Lost[file])
			continue
		}
		bytes := printable.Count(int(l.Lost[file]), "byte", "bytes")
		parts = append(parts, bytes+" of "+printable.Line(file))
	}
	if rest > 0 {
		parts = append(parts, printable.Count(rest, "byte", "bytes")+" of "+
			printable.Count(len(files)-maxFilesNamed, "more file", "more files"))
	}
	return parts
}

// listFiles names the first of some files, and counts the others.
func listFiles(files []string) string {
	var parts []string
	for _, file := range files[:min(len(files), maxFilesNamed)] {
		parts = append(parts, printable.Line(file))
	}
	if more := len(files) - maxFilesNamed; more > 0 {
		parts = append(parts, printable.Count(more, "more file", "more files"))
	}
	return printable.List(parts)
}
