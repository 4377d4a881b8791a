package machinecheck

import (
	"fmt"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"unicode/utf8"

	"maelraft/internal/base/printable"
)

// The likely causes. Their lines fit into 80 columns below the indentation of go test.
const (
	causeRandom = "Apply depends on the order of a map, on random numbers, or on a\n" +
		"variable outside the machine."
	causeRandomOrClock = "Apply depends on the order of a map, on random numbers, on the\n" +
		"clock, or on a variable outside the machine."
	causeGlobal = "The machine depends on a variable outside it, which another copy\n" +
		"has changed, or in rare cases on random numbers."
	causeUnknown = "Unknown: the difference seldom repeats. Look for random numbers,\n" +
		"the order of a map, or a variable outside the machine."
	causeReadsServed = "Query changes the state, such as a counter or a cache: the other\n" +
		"copy differs only if it serves reads."
	causeClock = "The machine reads the clock: the other copy ran at a later time.\n" +
		"Let Decode put the time into the command."
	causeNew = "New does not always return the same empty machine: it shares\n" +
		"memory with earlier ones, or reads the clock or random numbers."
	causeDigest         = "Digest depends on something other than the command."
	causeCommandAliased = "The state keeps memory of a command, which Codec.Decode reuses."
	causeEntry          = "A command shares memory with the bytes that Codec.Decode got, and\n" +
		"Apply writes to that memory. Copy it."
	causeQuery          = "Query changes the state: the other copy served no reads."
	causeSnapshotWrites = "Snapshot changes the state: the other copy took no snapshots."
	causeSnapshotVaries = "Snapshot gives other bytes for the same state, for example in the\n" +
		"order of a map."
	causeEmpty = "Restore rejects zero bytes, so a node could not start from this\n" +
		"snapshot. Snapshot may have dropped an error."
	causeForgets = "Snapshot or Restore omits a part of the state, such as an unexported\n" +
		"field: the other copy was restored from a snapshot."
	causeMerges = " keeps a part of the old state: the other copy had one.\n" +
		"json.Unmarshal, for example, keeps the entries of a map."
	causeKeepsBytes      = "Restore keeps the bytes that it was given. Copy them."
	causeStream          = "RestoreStream does not restore what Restore does."
	causeCaptureEncoding = "The two methods encode the state differently."
	causeCaptureAliased  = "The captured state shares memory with the machine, so it shows\n" +
		"later writes."
)

const (
	lineRunes    = 66 // of a request or an error
	excerptRunes = 48
	excerptLead  = 16 // runes before the first difference
	shownOrder   = 12 // requests
)

// finding is a violation of the contract.
type finding struct {
	what, cause string
	evidence    []string
	position    int
	order       []Request
	isShuffled  bool
	isInRead    bool // only a read shows it
}

func (f *finding) Error() string {
	lines := []string{f.what + " at the start"}
	if f.position > 0 {
		request := f.order[f.position-1]
		lines[0] = fmt.Sprintf("%s at request %d", f.what, request.Number)
		lines = append(lines, clip(request.Text))
	}
	if f.isShuffled && f.position > 0 {
		lines = append(lines, "Order of the requests: "+numbers(f.order[:f.position]))
	}
	for _, line := range f.evidence {
		lines = append(lines, "  "+line)
	}
	if f.cause != "" {
		lines = append(lines, "Likely cause:", "  "+strings.ReplaceAll(f.cause, "\n", "\n  "))
	}
	return strings.Join(lines, "\n")
}

// wrapped returns an error as lines of evidence.
func wrapped(err error) []string { return printable.Screen{Columns: lineRunes}.Wrap(err.Error()) }

// numbers lists the numbers of the last requests.
func numbers(requests []Request) string {
	var list []string
	if len(requests) > shownOrder {
		list, requests = []string{"..."}, requests[len(requests)-shownOrder:]
	}
	for _, request := range requests {
		list = append(list, strconv.Itoa(request.Number))
	}
	return strings.Join(list, " ")
}

// side is one of two texts that should be equal.
type side struct{ label, text string }

// Compare returns lines that show a request, and where two labeled texts about it first differ.
func Compare(r Request, label, text, otherLabel, other string) string {
	request := clip(fmt.Sprintf("request %d: %s", r.Number, r.Text))
	lines := excerpts(side{label, text}, side{otherLabel, other})
	return "  " + request + "\n  " + strings.Join(lines, "\n  ")
}

// excerpts returns a line for each text, which shows the place where they first differ.
func excerpts(a, b side) (lines []string) {
	common := 0
	for common < min(len(a.text), len(b.text)) && a.text[common] == b.text[common] {
		common++
	}
	start, dots := 0, ""
	isLong := max(columns(a.text), columns(b.text)) > excerptRunes
	if isLong && columns(a.text[:common]) > excerptLead+len("...") {
		start, dots = leadStart(a.text[:common]), "..."
	}
	width := max(len(a.label), len(b.label)) + len(":")
	for _, s := range []side{a, b} {
		text := dots + shorten(s.text[start:], excerptRunes-len(dots))
		if text == "" {
			text = "(no bytes)"
		}
		lines = append(lines, fmt.Sprintf("%-*s %s", width, s.label+":", text))
	}
	return lines
}

// leadStart returns the offset of the longest end of a text that takes at most excerptLead columns.
func leadStart(text string) int {
	start := len(text)
	for start > 0 {
		_, size := utf8.DecodeLastRuneInString(text[:start])
		if columns(text[start-size:]) > excerptLead {
			break
		}
		start -= size
	}
	return start
}

// columns returns the width of a text with its escapes. It stops counting beyond an excerpt's.
func columns(text string) int { return utf8.RuneCountInString(shorten(text, excerptRunes)) }

func clip(text string) string { return shorten(strings.Join(strings.Fields(text), " "), lineRunes) }

// shorten returns the start of a text, with escapes for what a terminal cannot show.
func shorten(text string, runes int) string {
	var shown strings.Builder
	for len(text) > 0 && utf8.RuneCountInString(shown.String()) < runes {
		r, size := utf8.DecodeRuneInString(text)
		if r == utf8.RuneError || !strconv.IsPrint(r) {
			size = 1
			fmt.Fprintf(&shown, `\x%02x`, text[0])
		} else {
			shown.WriteRune(r)
		}
		text = text[size:]
	}
	if len(text) > 0 {
		shown.WriteString("...")
	}
	return shown.String()
}

// panicSite returns the source line that has panicked. A deferred function must call it.
func panicSite() string {
	callers := make([]uintptr, 32)
	const skip = 3 // runtime.Callers, panicSite and the deferred function
	frames := runtime.CallersFrames(callers[:runtime.Callers(skip, callers)])
	for {
		frame, more := frames.Next()
		isRuntime := strings.HasPrefix(frame.Function, "runtime.") ||
			strings.HasPrefix(frame.Function, "internal/runtime/")
		if !isRuntime || !more {
			return fmt.Sprintf("at %s:%d", filepath.Base(frame.File), frame.Line)
		}
	}
}
