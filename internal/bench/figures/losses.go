package figures

import (
	"cmp"
	"maps"
	"slices"

	"maelraft/internal/base/printable"
	"maelraft/internal/bench/cluster/members"
)

// Losses is what one or several power cuts have taken. A file is named as in Disks.
type Losses struct {
	// Lost has the bytes of data that each file has lost.
	Lost map[string]int64 `json:"lost_bytes,omitempty"`
	// Torn lists the files that have kept a truncation or a part of a write, and lost the rest.
	Torn []string `json:"torn,omitempty"`
	// Renames lists the new names of the files whose renames were taken back.
	Renames []string `json:"lost_renames,omitempty"`
	// Resized lists the files that have lost only a change of size, such as preallocated space.
	Resized []string `json:"lost_sizes,omitempty"`
	// Spared lists the files whose unsynced changes have survived. A sum of cuts lacks it.
	Spared []string `json:"-"`
}

// HasLoss reports whether anything was taken.
func (l Losses) HasLoss() bool { return len(l.Lost)+len(l.Renames)+len(l.Resized) > 0 }

func (l *Losses) add(other Losses) {
	for file, bytes := range other.Lost {
		if l.Lost == nil {
			l.Lost = map[string]int64{}
		}
		l.Lost[file] += bytes
	}
	l.Torn = members.SortedSet(slices.Concat(l.Torn, other.Torn))
	l.Renames = members.SortedSet(slices.Concat(l.Renames, other.Renames))
	l.Resized = members.SortedSet(slices.Concat(l.Resized, other.Resized))
}

// maxFilesNamed is how many files a list names.
const maxFilesNamed = 3

// Describe says in sentences what some power cuts have done. subject names them, and pronoun stands
// for them.
func (l Losses) Describe(subject, pronoun string) string {
	text := subject + " lost what was not synced: " + l.list() + "."
	if len(l.Torn) > 0 {
		text += " " + pronoun + " tore " + listFiles(l.Torn) + "."
	}
	if len(l.Spared) > 0 {
		text += " The unsynced changes of " + listFiles(l.Spared) + " survived."
	}
	return text
}

// list lists the losses: renames, and then data, the most first. It mentions a change of size only
// if nothing else was lost.
func (l Losses) list() string {
	var parts []string
	switch count := len(l.Renames); {
	case count == 1:
		parts = append(parts, "the rename to "+printable.Line(l.Renames[0]))
	case count > 1:
		renames := printable.Sprintf("renames to %d names such as %s", count, l.Renames[0])
		parts = append(parts, renames)
	}
	parts = append(parts, l.describeBytes()...)
	if len(parts) == 0 {
		return "the new size of " + listFiles(l.Resized)
	}
	return printable.List(parts)
}

func (l Losses) describeBytes() (parts []string) {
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
