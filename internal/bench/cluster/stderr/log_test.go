package stderr

import (
	"io"
	"strings"
	"testing"
)

// A log that is cut says so once, on a line of its own, also across the restarts of its node.
func TestLogMarksItsLimit(t *testing.T) {
	t.Parallel()
	const note = "(here the log reached its limit of 4 bytes; the rest is missing)\n"
	for processes, want := range map[string]string{
		"a|b":        "a\nb\n",
		"abc\n":      "abc\n",
		"abc\n|d|e":  "abc\n" + note,
		"abcdef\n|g": "abcd\n" + note,
	} {
		var file strings.Builder
		for text := range strings.SplitSeq(processes, "|") {
			l := &Log{To: &file, Limit: 4, Size: int64(file.Len())}
			io.WriteString(l, text)
			l.EndLine()
		}
		if file.String() != want {
			t.Errorf("%q: got %q, want %q", processes, &file, want)
		}
	}
}
