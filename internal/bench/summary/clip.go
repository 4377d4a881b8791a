package summary

import (
	"fmt"
	"strings"

	"maelraft/internal/bench/cluster/stderr"
	"maelraft/internal/bench/result/transcript"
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

// ClipMark ends a list that ClipAll has clipped.
const ClipMark = "... and %d more"

// ClipAll clips the texts of a list and the list itself. Transcripts are short, and stay whole.
func ClipAll(texts []string, n int) (out []string) {
	texts, transcripts := transcript.Split(texts)
	if len(texts) > n {
		texts = append(texts[:n], fmt.Sprintf(ClipMark, len(texts)-n))
	}
	for _, text := range append(texts, transcript.Join(transcripts)...) {
		out = append(out, Clip(text, MaxShownText))
	}
	return out
}

// MaxQuoted is enough lines for an error with its quotation of stderr.
const MaxQuoted = 2 * stderr.TailLines
