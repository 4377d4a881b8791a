package network

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"regexp"
	"strconv"
	"strings"
	"time"

	"maelraft/internal/base/jsonl"
)

// JournalRecord is a message of messages.jsonl. A message that the network duplicated has several
// records with one ID. The strings share the memory of the line, so a caller that keeps a part of
// many records should clone that part.
type JournalRecord struct {
	ID              int
	Src, Dest, Type string
	Sent            time.Duration
	End             time.Duration // when the message was received, dropped or lost
	Fate            fate
	Body            string // the sender's JSON without needless escapes; it is not validated
	// LostTo is the reason for FateLost. It is "" in virtual time, and in journals up to release 11.
	LostTo string
}

// JournalSummary says which messages a journal lacks. A Journal writes it as its last line.
type JournalSummary struct {
	// Note describes the journal for people. It is empty if the last line is missing.
	Note string `json:"note"`
	// Skipped counts the messages after the last one in the file.
	Skipped int `json:"skipped,omitempty"`
	// Omitted counts the messages that are missing in between because the disk did not keep up.
	Omitted int `json:"omitted,omitempty"`
	// Damaged counts the lines that ReadJournal could not read, apart from a truncated last line.
	Damaged int `json:"-"`
}

// EndsEarly reports whether messages may be missing after the last one in the file.
func (s JournalSummary) EndsEarly() bool { return s.Note == "" || s.Skipped > 0 }

// HasGaps reports whether messages are missing before the last one in the file.
func (s JournalSummary) HasGaps() bool { return s.Omitted > 0 || s.Damaged > 0 }

// maxJournalLine limits a line of a journal. It is twice what a node may print in one line.
const maxJournalLine = 256 << 20

// ReadJournal calls handle for each message of a journal, in the order of the file. It reads the
// journals of all releases. Damage is reported in the summary; the error is that of r.
func ReadJournal(r io.Reader, handle func(JournalRecord)) (JournalSummary, error) {
	var summary JournalSummary
	terminated := true // the current line ends with a newline
	lines := bufio.NewScanner(r)
	lines.Buffer(make([]byte, JournalBuffer), maxJournalLine)
	lines.Split(func(data []byte, atEOF bool) (int, []byte, error) {
		n, line, err := bufio.ScanLines(data, atEOF)
		terminated = n == 0 || data[n-1] == '\n'
		return n, line, err
	})
	for lines.Scan() {
		isTruncated := !terminated && !json.Valid(lines.Bytes())
		if len(lines.Bytes()) == 0 || isTruncated {
			continue
		}
		if record, ok := parseRecord(lines.Text()); ok {
			handle(record)
		} else if !summary.parse(lines.Bytes()) {
			summary.Damaged++
		}
	}
	if errors.Is(lines.Err(), bufio.ErrTooLong) {
		return summary, fmt.Errorf("a line is longer than %d MiB", maxJournalLine>>20)
	}
	return summary, lines.Err()
}

// Older releases wrote the numbers of missing messages only into the note, in these words.
var (
	releasedSkipped = regexp.MustCompile(`(\d+) messages from there on are missing`)
	releasedOmitted = regexp.MustCompile(`(\d+) messages are missing in between`)
)

// parse reports whether a line is the summary, and if so records it in s.
func (s *JournalSummary) parse(line []byte) bool {
	read := JournalSummary{Damaged: s.Damaged}
	if err := json.Unmarshal(line, &read); err != nil || read.Note == "" {
		return false
	}
	if read.Skipped == 0 && read.Omitted == 0 {
		read.Skipped = countIn(read.Note, releasedSkipped)
		read.Omitted = countIn(read.Note, releasedOmitted)
	}
	*s = read
	return true
}

func countIn(note string, pattern *regexp.Regexp) int {
	match := pattern.FindStringSubmatch(note)
	if match == nil {
		return 0
	}
	n, _ := strconv.Atoi(match[1]) // too many digits give the largest int
	return n
}

// parseRecord reads the line of a message. It relies on the layout that appendLine writes: no
// spaces, and the body last. That makes it many times faster than encoding/json, which would also
// scan the body.
func parseRecord(line string) (r JournalRecord, ok bool) {
	r.Fate, r.End = FateLost, math.MinInt64
	rest, ok := strings.CutPrefix(line, `{"`)
	for ok {
		name, value, _ := strings.Cut(rest, `":`) // without a value, the line is refused below
		if name == "body" {
			r.Body, ok = strings.CutSuffix(value, "}")
			if strings.Contains(r.Body, `\u`) { // findings and the player quote it
				r.Body = string(jsonl.Unescape([]byte(r.Body)))
			}
			r.End = max(r.End, r.Sent) // release 1 wrote no time for a lost message
			return r, ok && r.Src != ""
		}
		n := valueLength(value)
		if !r.set(name, value[:n]) {
			break
		}
		rest, ok = strings.CutPrefix(value[n:], `,"`)
	}
	return r, false
}

// valueLength returns the length of the string, number or boolean at the start of a text, or 0.
func valueLength(text string) int {
	if !strings.HasPrefix(text, `"`) {
		return max(strings.IndexByte(text, ','), 0)
	}
	for i := 1; i < len(text); i++ {
		switch text[i] {
		case '\\':
			i++
		case '"':
			return i + 1
		}
	}
	return 0
}

// set stores a member of a line and reports whether its value is valid. It ignores other members.
func (r *JournalRecord) set(name, value string) (ok bool) {
	switch name {
	case "id":
		id, err := strconv.Atoi(value)
		r.ID, ok = id, err == nil
	case "src":
		r.Src, ok = unquote(value)
	case "dest":
		r.Dest, ok = unquote(value)
	case "type":
		r.Type, ok = unquote(value)
	case "sent_ns":
		r.Sent, ok = nanoseconds(value)
	case "received_ns":
		r.Fate = FateReceived
		r.End, ok = nanoseconds(value)
	case "dropped_ns":
		r.Fate = FateDropped
		r.End, ok = nanoseconds(value)
	case "lost_ns":
		r.End, ok = nanoseconds(value)
	case "lost_to":
		r.LostTo, ok = unquote(value)
	default:
		ok = value != ""
	}
	return ok
}

func nanoseconds(value string) (time.Duration, bool) {
	n, err := strconv.ParseInt(value, 10, 64)
	return time.Duration(n), err == nil
}

// unquote decodes a value that valueLength has delimited, if it is a JSON string.
func unquote(value string) (string, bool) {
	if !strings.HasPrefix(value, `"`) {
		return "", false
	}
	if !strings.Contains(value, `\`) {
		return value[1 : len(value)-1], true
	}
	var text string
	err := json.Unmarshal([]byte(value), &text)
	return text, err == nil
}
