package report

import (
	"bufio"
	"errors"
	"fmt"
	"io"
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

// parseJournalLine returns a message, or the note if the line is one. It is several times faster
// than encoding/json, because it does not scan the body, which is the last member of a line.
func parseJournalLine(text string) (l journalLine, note string) {
	// Quotes inside a string are escaped, so the separator cannot occur in the message's type.
	head, body, _ := strings.Cut(text, `,"body":`)
	l.body = strings.TrimSuffix(strings.TrimSpace(body), "}")
	for name, value := range gjson.Parse(head).ForEach {
		switch name.Str {
		case "id":
			l.id = int(value.Int())
		case "src":
			l.src = value.Str
		case "dest":
			l.dest = value.Str
		case "type":
			l.kind = value.Str
		case "sent_ns":
			l.sent = time.Duration(value.Int())
		case "received_ns":
			l.end, l.fate = time.Duration(value.Int()), int(network.FateReceived)
		case "dropped_ns":
			l.end, l.fate = time.Duration(value.Int()), int(network.FateDropped)
		case "lost_ns":
			l.end, l.fate = time.Duration(value.Int()), int(network.FateLost)
		case "note":
			note = value.Str
		}
	}
	return l, note
}
