package backup

import (
	"bytes"
	"errors"
	"io"
	"slices"
	"strings"
	"testing"
	"testing/iotest"
	"testing/synctest"
	"time"
)

var testHeader = Header{Service: "counter", Index: 41, Time: time.Unix(1e9, 0).UTC()}

// backupOf returns a backup of a state.
func backupOf(t testing.TB, state string) []byte {
	t.Helper()
	var out bytes.Buffer
	if err := Write(&out, testHeader, writing([]byte(state))); err != nil {
		t.Fatal(err)
	}
	return out.Bytes()
}

func writing(text []byte) func(io.Writer) error {
	return func(w io.Writer) error {
		_, err := w.Write(text)
		return err
	}
}

func TestRoundTrip(t *testing.T) {
	for _, size := range []int{0, 1, maxChunk - 1, maxChunk, maxChunk + 1, 3*maxChunk + 7} {
		state := strings.Repeat("0123456", size)[:size]
		r, err := NewReader(iotest.HalfReader(bytes.NewReader(backupOf(t, state))))
		if err != nil {
			t.Fatal(err)
		}
		var got strings.Builder
		summary, err := r.CopyState(&got)
		if err != nil || got.String() != state || summary.Header != testHeader ||
			summary.StateBytes != int64(size) {
			t.Errorf("%d bytes: got %v, %v", size, summary, err)
		}
	}
}

func TestTruncationAtEveryOffset(t *testing.T) {
	whole := backupOf(t, "a state")
	for length := range whole {
		want := ErrTruncated
		if length == 0 {
			want = ErrEmpty
		}
		if _, err := Verify(bytes.NewReader(whole[:length])); !errors.Is(err, want) {
			t.Errorf("%d of %d bytes: got %v", length, len(whole), err)
		}
	}
}

func TestDamageAtEveryOffset(t *testing.T) {
	whole := backupOf(t, "a state")
	damaged := [][]byte{slices.Concat(whole, []byte{0}), slices.Concat(whole, whole)}
	for at := range whole {
		for bit := range 8 {
			damaged = append(damaged, slices.Concat(whole[:at], []byte{whole[at] ^ 1<<bit}, whole[at+1:]))
		}
		damaged = append(damaged, slices.Concat(whole[:at], whole[at+1:]),
			slices.Concat(whole[:at], []byte{' '}, whole[at:]))
	}
	for _, text := range damaged {
		if _, err := Verify(bytes.NewReader(text)); err == nil {
			t.Errorf("accepted %q", text)
		}
	}
}

func TestFailedStateLeavesNoTrailer(t *testing.T) {
	var out bytes.Buffer
	err := Write(&out, testHeader, func(w io.Writer) error {
		_, _ = w.Write(make([]byte, 2*maxChunk))
		return io.ErrClosedPipe
	})
	if _, verified := Verify(&out); err == nil || !errors.Is(verified, ErrTruncated) {
		t.Errorf("writing: %v; verifying: %v", err, verified)
	}
}

func TestStateThatFailsAtOnceLeavesNoOutput(t *testing.T) {
	var out bytes.Buffer
	err := Write(&out, testHeader, func(io.Writer) error { return io.ErrClosedPipe })
	if !errors.Is(err, io.ErrClosedPipe) || out.Len() > 0 {
		t.Errorf("wrote %q: %v", &out, err)
	}
}

func TestErrorsNameTheCause(t *testing.T) {
	for text, want := range map[string]string{
		"\x1f\x8b\x08":                                    "decompress it",
		"maelraft backup 2\n{}\n":                         `has format "2"`,
		"maelraft backup 1\n{\"index\":0}\n":              "header is not valid",
		"maelraft backup 1\n" + strings.Repeat(" ", 5000): "header is too long",
	} {
		if _, err := Verify(strings.NewReader(text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%.30q: got %v, want %s", text, err, want)
		}
	}
}

func TestProgress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var terminal strings.Builder
		p := &Progress{Terminal: &terminal, Label: "restoring", Total: 4 << 20}
		for range 4 {
			_, _ = p.Write(make([]byte, 1<<20))
			time.Sleep(progressInterval / 2)
		}
		p.Clear()
		want := "\rrestoring: 1 MiB of 4 MiB (25%)\rrestoring: 3 MiB of 4 MiB (75%)" +
			"\r" + strings.Repeat(" ", 33) + "\r"
		if terminal.String() != want {
			t.Errorf("got %q", &terminal)
		}
	})
}

// The reader never panics, and what it accepts has the state and the checksum that it reports.
func FuzzReader(f *testing.F) {
	f.Add(backupOf(f, ""))
	f.Add(backupOf(f, "a state"))
	f.Fuzz(func(t *testing.T, text []byte) {
		r, err := NewReader(bytes.NewReader(text))
		if err != nil {
			return
		}
		var state bytes.Buffer
		s, err := r.CopyState(&state)
		if state.Len() > len(text) {
			t.Errorf("%d bytes gave a state of %d", len(text), state.Len())
		}
		if err == nil && (s.StateBytes != int64(state.Len()) || !bytes.HasSuffix(text, s.Checksum[:])) {
			t.Errorf("accepted as %v", s)
		}
	})
}
