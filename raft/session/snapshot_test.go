package session

import (
	"io"
	"strings"
	"testing"
)

// The following functions spell out snapshots. All their numbers fit in one byte.

func numbers(n ...byte) string { return string(n) }

func withLength(text string) string { return numbers(byte(len(text))) + text }

func withCount(items ...string) string {
	return numbers(byte(len(items))) + strings.Join(items, "")
}

// sessionsWith returns the sessions of a snapshot that has one client and one result.
func sessionsWith(answers ...string) string {
	clients, results := withCount(withLength("a")), withCount(withLength(`"x"`))
	return numbers(version, 0) + clients + results + withCount(answers...)
}

func answerOf(client, result byte) string {
	return numbers(client, 1, 1) + "digest.." + numbers(result)
}

// oldTableWith returns a table of format 2 that has one result.
func oldTableWith(form byte, clients ...string) string {
	return numbers(form, 0) + withCount(withLength(`"x"`)) + withCount(clients...)
}

func oldClientWith(result byte, ids ...byte) string {
	var answers []string
	for _, id := range ids {
		answers = append(answers, numbers(id)+"digest.."+numbers(result))
	}
	return withLength("a") + numbers(0, 0, 1) + withCount(answers...)
}

func floorsOf(first, second string) string {
	id := numbers(1)
	return numbers(versionFloors) + withCount(withLength(first)+id, withLength(second)+id)
}

func TestDamagedSnapshotIsRefused(t *testing.T) {
	sessions, inner, client := sessionsWith(answerOf(0, 0)), withLength(""), oldClientWith(0, 1, 2)
	good := sessions + inner
	old := func(clients ...string) string {
		return oldTableWith(versionFormat2, clients...) + inner
	}
	const malformed, form = "truncated or malformed", "not in the form"
	for _, c := range []struct{ name, state, want string }{
		{"another version", numbers(7) + good[1:], "unknown version 7"},
		{"an unknown client", sessionsWith(answerOf(1, 0)) + inner, malformed},
		{"an unknown result", sessionsWith(answerOf(0, 1)) + inner, malformed},
		{"a client without answers", sessionsWith() + inner, form},
		{"a result of another type", strings.Replace(good, `"x"`, "123", 1), "cannot unmarshal"},
		{"a padded number", sessions + "\x80\x00", malformed},
		{"a number of 65 bits", sessions + strings.Repeat("\x80", 9) + "\x02", malformed},
		{"bytes after the end", good + "x", malformed},
		{"floors out of order", floorsOf("b", "a") + good, form},
		{"floors before format 2", floorsOf("a", "b") + old(client), form},
		{"format 2: an unknown result", old(oldClientWith(1, 1)), malformed},
		{"format 2: a client twice", old(client, client), "occurs twice"},
		{"format 2: no answers", old(oldClientWith(0)), "has no answers"},
		{"format 2: an ID twice", old(oldClientWith(0, 1, 1)), "out of order"},
		{"format 2: descending IDs", old(oldClientWith(0, 2, 1)), "out of order"},
		{"format 2: an unused result", oldTableWith(versionMixed) + good, form},
	} {
		t.Run(c.name, func(t *testing.T) { expectRefusal(t, c.state, c.want) })
	}
}

func TestTruncatedSnapshotIsRefused(t *testing.T) {
	sessions, client := sessionsWith(answerOf(0, 0)), oldClientWith(0, 1, 2)
	for _, head := range []string{
		floorsOf("a", "b") + oldTableWith(versionMixed, client) + sessions,
		oldTableWith(versionFormat2, client),
	} {
		whole := head + withLength("state")
		if m, _ := newMachine(t, Limits{}); m.Restore([]byte(whole)) != nil {
			t.Fatalf("the whole snapshot %q is refused", whole)
		}
		for n := range len(whole) {
			expectRefusal(t, whole[:n], "truncated or malformed")
		}
	}
}

// expectRefusal checks that both ways to restore a state fail for a reason, and change nothing.
func expectRefusal(t *testing.T, state, reason string) {
	t.Helper()
	m, _ := newMachine(t, Limits{})
	m.Apply(1, command("earlier", 1, 0, "x"))
	before := string(m.Snapshot())
	errs := []error{m.Restore([]byte(state)), m.RestoreStream(strings.NewReader(state))}
	for _, err := range errs {
		if err == nil || !strings.Contains(err.Error(), reason) {
			t.Errorf("%q: got %v, want %q", state, err, reason)
		}
	}
	if string(m.Snapshot()) != before {
		t.Errorf("%q has changed the state", state)
	}
}

// A client that returns has a kept answer beside its recent one.
func TestRestoreKeepsTheOlderAnswerOfAClientThatReturned(t *testing.T) {
	l := newLog(t, Limits{Answers: 2})
	for id, client := range []string{"alice", "bob", "bob", "alice"} {
		l.apply(command(client, uint64(id), l.index, "x"), "executed")
	}
	l.m = restoredCopy(t, l.m, l.inner)
	l.apply(command("alice", 0, l.index, "x"), "x#1")
}

func TestResultOfSeveralPiecesIsRestored(t *testing.T) {
	l, op := newLog(t, Limits{}), strings.Repeat("x", 150<<10)
	l.apply(command("a", 1, 0, op), "executed")
	l.m = restoredCopy(t, l.m, l.inner)
	if got, _ := l.m.Known(command("a", 1, 0, op)); got.Result != op+"#1" {
		t.Errorf("the retry gets %d bytes", len(got.Result))
	}
}

// unsavable is a machine whose snapshot fails.
type unsavable struct{ nothing }

func (unsavable) Snapshot() []byte { panic(io.ErrShortWrite) }

// A snapshot that lacks a part must not replace the log.
func TestFailedSnapshotIsReported(t *testing.T) {
	broken, _ := New(unsavable{}, nil, Limits{})
	var stream strings.Builder
	if err := broken.CaptureStream()(&stream); err == nil || stream.Len() > 0 {
		t.Errorf("streamed %q without the wrapped machine's part: %v", &stream, err)
	}
	if !panics(broken.Snapshot) {
		t.Error("a snapshot succeeds without the wrapped machine's part")
	}
}

func panics(snapshot func() []byte) (did bool) {
	defer func() { did = recover() != nil }()
	snapshot()
	return false
}
