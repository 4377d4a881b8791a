package report

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
	"time"

	"github.com/tidwall/gjson"

	"maelraft/maelstrom/workbench/network"
)

// journalLine is a message of messages.jsonl.
type journalLine struct {
	id              int
	src, dest, kind string
	sent, end       time.Duration // end is when it was received, dropped or lost
	fate            int
	body            string
}

// isStatus reports whether the message belongs to one of the bench's status polls.
func (l journalLine) isStatus() bool { return l.kind == "status" || l.kind == "status_ok" }

// readJournal calls handle for every message, and returns the note at the end of the file.
func readJournal(r io.Reader, handle func(journalLine)) (string, error) {
	reader := bufio.NewReaderSize(r, network.JournalBuffer)
	summary := "an unknown share of the messages (its summary line is missing)"
	for number := 1; ; number++ {
		text, err := reader.ReadString('\n')
		if text != "" {
			switch l, note := parseJournalLine(text); {
			case note != "":
				summary = note
			case l.src == "":
				return "", fmt.Errorf("%s: line %d is not a message", network.MessagesFile, number)
			default:
				handle(l)
			}
		}
		if errors.Is(err, io.EOF) {
			return summary, nil
		}
		if err != nil {
			return "", err
		}
	}
}

// parseJournalLine returns a message, or the note if the line is one. It relies on the layout that
// network.Journal writes: no spaces, and the body last. That makes it many times faster than
// encoding/json, which would also scan the body.
func parseJournalLine(text string) (l journalLine, note string) {
	if strings.HasPrefix(text, `{"note":`) {
		return l, gjson.Get(text, "note").Str
	}
	for rest := strings.TrimPrefix(text, `{"`); rest != ""; {
		var name, value string
		name, rest, _ = strings.Cut(rest, `":`)
		if name == "body" {
			l.body = strings.TrimSuffix(strings.TrimSpace(rest), "}")
			break
		}
		value, rest = cutValue(rest)
		l.set(name, value)
	}
	return l, ""
}

// cutValue returns the string or number at the start of a text, and what follows the opening quote
// of the next member's name.
func cutValue(text string) (value, rest string) {
	if strings.HasPrefix(text, `"`) {
		parsed := gjson.Parse(text)
		return parsed.Str, strings.TrimPrefix(text[len(parsed.Raw):], `,"`)
	}
	value, rest, _ = strings.Cut(text, `,"`)
	return value, rest
}

func (l *journalLine) set(name, value string) {
	number := func() time.Duration {
		n, _ := strconv.ParseInt(value, 10, 64) // the journal writes only integers
		return time.Duration(n)
	}
	switch name {
	case "id":
		l.id = int(number())
	case "src":
		l.src = value
	case "dest":
		l.dest = value
	case "type":
		l.kind = value
	case "sent_ns":
		l.sent = number()
	case "received_ns":
		l.end, l.fate = number(), int(network.FateReceived)
	case "dropped_ns":
		l.end, l.fate = number(), int(network.FateDropped)
	case "lost_ns":
		l.end, l.fate = number(), int(network.FateLost)
	}
}
