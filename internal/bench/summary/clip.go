package summary

import (
	"fmt"
	"slices"
	"strings"

	"maelraft/internal/bench/cluster/stderr"
	"maelraft/internal/bench/evidence"
)

// MaxShownText is how many bytes of a text that came from a node are shown.
const MaxShownText = 2000

// Clip truncates text to about n bytes, at a character boundary.
func Clip(text string, n int) string {
	if len(text) <= n {
		return text
	}
	return fmt.Sprintf("%s... (%d bytes)", strings.ToValidUTF8(text[:n], ""), len(text))
}

// ClipAll clips the texts of some lines, and keeps n of the lines: the first ones, and the last,
// which is the conclusion. The wrong lines stay all the same, and so do the short transcripts.
func ClipAll(lines evidence.Lines, n int) (kept evidence.Lines) {
	lines, transcripts := lines.Split()
	omitted := evidence.Line{Kind: evidence.Omitted}
	for i, l := range lines {
		if i < n-1 || i == len(lines)-1 || l.Wrong && len(kept) < 2*n {
			kept = append(kept, l)
		} else {
			omitted.Count++
		}
	}
	if omitted.Count > 0 {
		kept = slices.Insert(kept, len(kept)-1, omitted)
	}
	kept = append(kept, evidence.Join(transcripts)...)
	for i := range kept {
		kept[i].Text = Clip(kept[i].Text, MaxShownText)
	}
	return kept
}

// MaxQuoted is enough lines for an error with its quotation of stderr.
const MaxQuoted = 2 * stderr.TailLines
