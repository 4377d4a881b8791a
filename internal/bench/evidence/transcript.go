package evidence

import "slices"

// Transcript has the messages of one request:
//
//	1.204 s  c4 -> n0  add: delta 3
//	  | n0 -> lin-kv  read: key "sum" => read_ok: value 7
//	  ? n0 -> n1 and n2  gossip: value 7 (dropped) (4 times)
//	  | n0 -> c4  add_ok
type Transcript Lines

// Join returns the lines of transcripts, and a legend if they need one.
func Join(all []Transcript) Lines {
	lines := Lines(slices.Concat(all...))
	if lines.Index(UnsureCall) >= 0 {
		return append(lines, Line{Kind: Legend})
	}
	return lines
}

// Split separates the transcripts from the other lines.
func (all Lines) Split() (others Lines, transcripts []Transcript) {
	for _, l := range all {
		last := len(transcripts) - 1
		switch {
		case l.Kind == Request:
			transcripts = append(transcripts, Transcript{l})
		case l.Is(Call, UnsureCall, Reply, OmittedCalls) && last >= 0:
			transcripts[last] = append(transcripts[last], l)
		case l.Kind != Legend:
			others = append(others, l)
		}
	}
	return others, transcripts
}

// MinLines is the length of the shortest excerpt: the request, a count of lines, and the reply.
const MinLines = 3

// Excerpt returns at most n lines, but no fewer than MinLines. It omits unsure calls before the
// others, and those in the middle before the first and the last.
func (t Transcript) Excerpt(n int) Transcript {
	if n = max(n, MinLines); len(t) <= n {
		return t
	}
	left := t.leastNeededFirst()[:len(t)-n+1]
	slices.Sort(left)
	var kept Transcript
	omitted := Line{Kind: OmittedCalls}
	for i, l := range t {
		if _, isLeft := slices.BinarySearch(left, i); isLeft {
			omitted.Count += l.weight()
		} else {
			kept = append(kept, l)
		}
	}
	return slices.Insert(kept, left[0], omitted)
}

// Count returns the number of lines of transcripts, including those that excerpts have omitted.
func Count(all []Transcript) (lines int) {
	for _, l := range slices.Concat(all...) {
		lines += l.weight()
	}
	return lines
}

// weight returns how many lines a line stands for.
func (l Line) weight() int { return max(l.Count, 1) }

// leastNeededFirst returns the indexes of all lines but the request and the reply, in the order in
// which to omit them.
func (t Transcript) leastNeededFirst() []int {
	byKind := map[Kind][]int{}
	for i, l := range t {
		byKind[l.Kind] = append(byKind[l.Kind], i)
	}
	return slices.Concat(
		byKind[OmittedCalls], middleFirst(byKind[UnsureCall]), middleFirst(byKind[Call]))
}

// middleFirst reorders a list so that it ends with its last and its first element.
func middleFirst(all []int) (ordered []int) {
	for i := range all {
		ordered = append(ordered, all[i], all[len(all)-1-i])
	}
	ordered = ordered[:len(all)]
	slices.Reverse(ordered)
	return ordered
}
