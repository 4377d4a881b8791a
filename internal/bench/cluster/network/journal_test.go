package network

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/internal/bench/cluster/protocol"
)

// memoryFile is an in-memory file. If open is not nil, writes block on it.
type memoryFile struct {
	bytes.Buffer
	open   chan struct{}
	broken error
	closed bool
}

func (f *memoryFile) Write(p []byte) (int, error) {
	if f.open != nil {
		<-f.open
	}
	if f.broken != nil {
		return 0, f.broken
	}
	return f.Buffer.Write(p)
}

func (f *memoryFile) Close() error {
	f.closed = true
	return nil
}

// lines returns what a journal wrote, without and with its last line.
func (f *memoryFile) lines(t *testing.T) (lines []string, note string) {
	t.Helper()
	all := strings.Split(strings.TrimSuffix(f.String(), "\n"), "\n")
	var last struct{ Note string }
	if err := json.Unmarshal([]byte(all[len(all)-1]), &last); err != nil || last.Note == "" || !f.closed {
		t.Fatalf("no last line (%v) or not closed (%v): %s", err, f.closed, all[len(all)-1])
	}
	return all[:len(all)-1], last.Note
}

func entryOf(id int, body string) journalEntry {
	return journalEntry{id: id, message: protocol.Message{Src: "c1", Dest: "n0", Body: []byte(body)}, sent: 5 * time.Second, at: 6 * time.Second}
}

// slowNode is the stdin of a node that reads late.
type slowNode struct{}

func (slowNode) Write(p []byte) (int, error) {
	time.Sleep(time.Second)
	return len(p), nil
}

// A node can reply before the write to its stdin returns. The journal must still show the request
// as received before the reply was sent.
func TestReceivedBeforeItIsWritten(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f, cfg := &memoryFile{}, constantLatency(0)
		cfg.Journal = newJournal(f, 1<<20)
		cfg.Journal.Begin(cfg.Clock.Now())
		rt := New(cfg)
		ctx, stop := context.WithCancel(t.Context())
		ib := rt.AddNode("n0")
		post(t, rt, "n0", "n0", "gossip")
		go func() {
			time.Sleep(5 * time.Second)
			stop()
		}()
		rt.Feed(ctx, "n0", ib, slowNode{})
		if err := cfg.Journal.Close(); err != nil {
			t.Fatal(err)
		}
		if lines, _ := f.lines(t); len(lines) != 1 || !strings.Contains(lines[0], `"sent_ns":0,"received_ns":0,`) {
			t.Error(lines)
		}
	})
}

func TestJournalLines(t *testing.T) {
	t.Parallel()
	f := &memoryFile{}
	j := newJournal(f, 1<<20)
	early := entryOf(0, `{"type":"init"}`)
	early.sent, early.at = time.Second, 2*time.Second
	j.add(early) // before Begin
	j.Begin(4 * time.Second)
	dropped := entryOf(1, `{"type":"read","key":3}`)
	dropped.fate = FateDropped
	j.add(dropped)
	lost := entryOf(2, `{}`)
	lost.fate, lost.message.Kind = FateLost, `odd "kind"`
	j.add(lost)
	if err := j.Close(); err != nil {
		t.Fatal(err)
	}
	lines, note := f.lines(t)
	want := []string{
		`{"id":0,"src":"c1","dest":"n0","type":"init","sent_ns":-3000000000,"received_ns":-2000000000,"body":{"type":"init"}}`,
		`{"id":1,"src":"c1","dest":"n0","type":"read","sent_ns":1000000000,"dropped_ns":2000000000,"body":{"type":"read","key":3}}`,
		`{"id":2,"src":"c1","dest":"n0","type":"odd \"kind\"","sent_ns":1000000000,"lost_ns":2000000000,"body":{}}`,
	}
	if fmt.Sprint(lines) != fmt.Sprint(want) || note != "3 messages" {
		t.Errorf("note %q, lines\n%s", note, strings.Join(lines, "\n"))
	}
}

// At its size limit, the journal omits all later messages, even those that would fit, and its
// summary says so.
func TestJournalLimit(t *testing.T) {
	t.Parallel()
	f := &memoryFile{}
	j := newJournal(f, 1000)
	j.Begin(0)
	body := fmt.Sprintf(`{"type":"read","text":%q}`, strings.Repeat("x", 200))
	for id := range 10 {
		j.add(entryOf(id, body))
	}
	j.add(entryOf(10, `{}`))
	if err := j.Close(); err != nil {
		t.Fatal(err)
	}
	lines, note := f.lines(t)
	if n := len(strings.Join(lines, "\n")) + 1; len(lines) != 3 || n > 1000 {
		t.Errorf("%d lines of %d bytes", len(lines), n)
	}
	if want := "3 messages; the limit of 1000 bytes (--messages-limit) was reached at 6.000 s: the 8 messages from there on are missing"; note != want {
		t.Errorf("the last line says %q", note)
	}
}

// A stalled disk does not block add, memory stays bounded, and the summary counts the omitted
// messages.
func TestJournalBacklog(t *testing.T) {
	t.Parallel()
	f := &memoryFile{open: make(chan struct{})}
	j := newJournal(f, 1<<30)
	j.Begin(0)
	e := entryOf(0, fmt.Sprintf(`{"text":%q}`, strings.Repeat("x", 1<<20)))
	const sent = 5 * journalBacklog >> 20
	for id := range sent {
		e.id = id
		j.add(e) // would hang here if it waited for the disk
		j.mu.Lock()
		if j.size > journalBacklog {
			t.Errorf("%d bytes are queued", j.size)
		}
		j.mu.Unlock()
	}
	close(f.open)
	if err := j.Close(); err != nil {
		t.Fatal(err)
	}
	lines, note := f.lines(t)
	if len(lines) > 2*journalBacklog>>20 || len(lines) < journalBacklog>>20-1 {
		t.Errorf("%d of %d messages were kept", len(lines), sent)
	}
	if want := fmt.Sprintf("%d messages; %d messages are missing in between because the disk did not keep up", len(lines), sent-len(lines)); note != want {
		t.Errorf("%q, not %q", note, want)
	}
}

func TestJournalError(t *testing.T) {
	t.Parallel()
	f := &memoryFile{broken: errors.New("disk full")}
	j := newJournal(f, 1<<30)
	j.Begin(0)
	j.add(entryOf(0, `{}`))
	if err := j.Close(); err == nil || !f.closed {
		t.Errorf("%v, closed %v", err, f.closed)
	}
}

func TestNoJournal(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	j, err := OpenJournal(dir, 0)
	if err != nil || j != nil {
		t.Fatal(j, err)
	}
	j.add(entryOf(0, `{}`))
	j.Begin(0)
	if err := j.Close(); err != nil {
		t.Error(err)
	}
	if _, err := os.Stat(filepath.Join(dir, MessagesFile)); err == nil {
		t.Error("a disabled journal created a file")
	}
}

// The journal records a message as received, as dropped, or as lost if it was still in flight at
// the end.
func TestJournalOfRouter(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		rt, _, end := wire(t, constantLatency(10))
		f := &memoryFile{}
		rt.Journal = newJournal(f, 1<<20)
		rt.Journal.Begin(0)
		post(t, rt, "n0", "n1", "received")
		time.Sleep(20 * time.Millisecond)
		rt.SetWeather(Weather{Grudge: Split([]string{"n0"}, []string{"n1"})})
		post(t, rt, "n0", "n1", "dropped")
		time.Sleep(20 * time.Millisecond)
		rt.SetWeather(Weather{Grudge: nil})
		post(t, rt, "n0", "n1", "waited-for")
		post(t, rt, "n0", "n1", "behind")
		time.Sleep(5 * time.Millisecond)
		end()
		rt.Abandon()
		if err := rt.Journal.Close(); err != nil {
			t.Fatal(err)
		}
		lines, _ := f.lines(t)
		slices.Sort(lines) // those that are lost have no order
		want := []string{
			`{"id":0,"src":"n0","dest":"n1","type":"received","sent_ns":0,"received_ns":10000000,"body":{"type":"received"}}`,
			`{"id":1,"src":"n0","dest":"n1","type":"dropped","sent_ns":20000000,"dropped_ns":20000000,"body":{"type":"dropped"}}`,
			`{"id":2,"src":"n0","dest":"n1","type":"waited-for","sent_ns":40000000,"lost_ns":45000000,"lost_to":"end","body":{"type":"waited-for"}}`,
			`{"id":3,"src":"n0","dest":"n1","type":"behind","sent_ns":40000000,"lost_ns":45000000,"lost_to":"end","body":{"type":"behind"}}`,
		}
		if fmt.Sprint(lines) != fmt.Sprint(want) {
			t.Errorf("lines\n%s", strings.Join(lines, "\n"))
		}
	})
}
