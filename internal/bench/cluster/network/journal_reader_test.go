package network

import (
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/iotest"
	"time"
	"unicode/utf8"
)

func readAll(t testing.TB, text string) (records []JournalRecord, s JournalSummary) {
	t.Helper()
	s, err := ReadJournal(strings.NewReader(text), func(r JournalRecord) {
		records = append(records, r)
	})
	if err != nil {
		t.Fatal(err)
	}
	return records, s
}

// releasedLines has each form of a message that a release wrote.
const releasedLines = `{"id":0,"src":"c1","dest":"n0","type":"init","sent_ns":-3,"received_ns":-2,"body":{"type":"init"}}
{"id":1,"src":"n0","dest":"n1","type":"a \",\"b\u003c","sent_ns":1,"dropped_ns":2,"body":{ "body": 1 }}
{"id":2,"src":"n0","dest":"n1","type":"","sent_ns":-5,"lost":true,"body":{}}
{"id":3,"src":"n0","dest":"n1","type":"x","sent_ns":4,"lost_ns":7,"age":2,"body":{"a":{}}}
`

func TestReadJournalOfReleases(t *testing.T) {
	t.Parallel()
	got, _ := readAll(t, releasedLines)
	want := []JournalRecord{
		{0, "c1", "n0", "init", -3, -2, FateReceived, `{"type":"init"}`, ""},
		{1, "n0", "n1", `a ","b<`, 1, 2, FateDropped, `{ "body": 1 }`, ""},
		{2, "n0", "n1", "", -5, -5, FateLost, `{}`, ""},
		{3, "n0", "n1", "x", 4, 7, FateLost, `{"a":{}}`, ""},
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %+v", got)
	}
}

func TestReadJournalSummary(t *testing.T) {
	t.Parallel()
	const (
		skipped = "; the limit of 1000 bytes (--messages-limit) was reached at 6.000 s: " +
			"the 8 messages from there on are missing"
		omitted = "; 5 messages are missing in between because the disk did not keep up"
	)
	for _, c := range []struct {
		name, tail                string
		skipped, omitted, damaged int
		endsEarly, hasGaps        bool
	}{
		{"whole", `{"note":"4 messages"}` + "\r\n\n", 0, 0, 0, false, false},
		{"no final newline", `{"note":"4 messages"}`, 0, 0, 0, false, false},
		{"fields", `{"note":"any words","skipped":8,"omitted":5}`, 8, 5, 0, true, true},
		{"released limit", `{"note":"4 messages` + skipped + `"}`, 8, 0, 0, true, false},
		{"released gaps", `{"note":"4 messages` + omitted + `"}`, 0, 5, 0, false, true},
		{"no summary", "", 0, 0, 0, true, false},
		{"truncated", `{"id":4,"src":"n0","sent_ns":4,"body":{"a":{}`, 0, 0, 0, true, false},
		{"damaged", "\x00\n" + `{"id":x,"src":"n0","body":{}}` + "\n" + `{"note":"6"}`, 0, 0, 2, false, true},
	} {
		records, s := readAll(t, releasedLines+c.tail)
		want := JournalSummary{s.Note, c.skipped, c.omitted, c.damaged}
		if len(records) != 4 || s != want || s.EndsEarly() != c.endsEarly || s.HasGaps() != c.hasGaps {
			t.Errorf("%s: %d records, %+v", c.name, len(records), s)
		}
	}
}

func TestJournalWritesItsGapsAsFields(t *testing.T) {
	t.Parallel()
	f := &memoryFile{}
	j := newJournal(f, 1)
	j.add(entryOf(0, `{}`))
	j.add(entryOf(1, strings.Repeat(" ", journalBacklog)))
	j.add(entryOf(2, `{}`))
	if err := j.Close(); err != nil || !strings.HasSuffix(f.String(), `"skipped":2,"omitted":1}`+"\n") {
		t.Errorf("%v: %s", err, f)
	}
}

func TestReadJournalError(t *testing.T) {
	t.Parallel()
	broken := errors.New("broken disk")
	if _, err := ReadJournal(iotest.ErrReader(broken), nil); !errors.Is(err, broken) {
		t.Error(err)
	}
}

// The reader accepts any text, and returns what the writer wrote.
func FuzzReadJournal(f *testing.F) {
	for line := range strings.Lines(releasedLines + `{"note":"1 messages","skipped":1}`) {
		f.Add(line, `,"body":`, int32(-7), uint8(len(line)))
	}
	f.Add(strings.Repeat("x", JournalBuffer), `\`, int32(0), uint8(0))
	f.Fuzz(func(t *testing.T, text, kind string, sent int32, outcome uint8) {
		readAll(t, text)
		if kind == "" || !utf8.ValidString(kind) {
			return
		}
		body, _ := json.Marshal(map[string]string{"body": text}) // strings always marshal
		e := entryOf(int(outcome), string(body))
		e.sent, e.fate, e.message.Kind = time.Duration(sent), fate(outcome%3), kind
		if e.fate == FateLost {
			e.lostTo = LostToKill
		}
		got, _ := readAll(t, string(e.appendLine(nil, 0)))
		want := JournalRecord{e.id, "c1", "n0", kind, e.sent, e.at, e.fate, string(body), e.lostTo}
		if len(got) != 1 || got[0] != want {
			t.Errorf("got %+v, want %+v", got, want)
		}
	})
}

func BenchmarkReadJournal(b *testing.B) {
	line := entryOf(123456, `{"type":"read_ok","value":4,"in_reply_to":123456}`).appendLine(nil, 0)
	text := strings.Repeat(string(line), 100_000)
	b.SetBytes(int64(len(text)))
	for b.Loop() {
		if _, err := ReadJournal(strings.NewReader(text), func(JournalRecord) {}); err != nil {
			b.Fatal(err)
		}
	}
}
