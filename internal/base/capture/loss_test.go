package capture_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"log/slog"
	"strings"
	"sync"
	"testing"

	"maelraft/internal/base/capture"
	"maelraft/kv"
)

// shop returns any snapshot that a test gives it, in one of the three ways.
type shop struct {
	Orders map[int]int `json:"orders"`
	*Totals
	lastID int

	mu       sync.Mutex
	log      *slog.Logger
	snapshot []byte `json:"-"`
}

// Totals is embedded in a shop.
type Totals struct{ Sold int }

func (s *shop) Snapshot() []byte { s.mu.Lock(); defer s.mu.Unlock(); return s.snapshot }

func (s *shop) Restore([]byte) error { s.lastID++; s.log = nil; return nil }

type (
	capturingShop struct{ *shop }
	streamingShop struct{ *shop }
)

func (s capturingShop) Capture() func([]byte) []byte {
	return func(to []byte) []byte {
		if s.snapshot == nil {
			return nil
		}
		return append(to, s.snapshot...)
	}
}

func (s streamingShop) CaptureStream() func(io.Writer) error {
	return func(w io.Writer) error {
		if s.snapshot == nil {
			return capture.ErrLoss // a stream reports its own errors
		}
		_, err := w.Write(s.snapshot)
		return err
	}
}

func (streamingShop) RestoreStream(r io.Reader) error {
	_, err := io.Copy(io.Discard, r)
	return err
}

// Each step is "apply", "restore" or the result of a capture, and a snapshot.
func TestRulesForOwnSnapshots(t *testing.T) {
	for name, steps := range map[string][]string{
		"nil":                    {"fails nil", "ok ", "fails nil"},
		"the machine's JSON":     {`fails {"orders":{"1":2}}`, `fails {"Sold":1,"orders":null}` + "\n"},
		"no exported field":      {"ok {}", "apply", "fails {}"},
		"another member":         {`ok {"orders":{},"lastID":1}`, "apply", `ok {"orders":{}}`, "ok {}"},
		"another name":           {`ok {"Orders":{}}`},
		"no object":              {"ok []", "apply", "ok {}"},
		"a header":               {`ok {"orders":{}} 1`},
		"a restored map":         {`restore {"key":1}`, "apply", "ok {}", `fails {"Sold":1}`},
		"the JSON after a start": {"restore {}", "ok {}", "apply", "fails {}"},
	} {
		s := &shop{}
		for _, machine := range []any{s, capturingShop{s}, streamingShop{s}} {
			source := sourceOf(t, machine)
			for _, step := range steps {
				if got := play(source, s, step); got != step {
					t.Errorf("%s, %T: got %q, want %q", name, machine, got, step)
				}
			}
		}
	}
}

func play(source *capture.Source, s *shop, step string) (happened string) {
	action, text, _ := strings.Cut(step, " ")
	switch {
	case action == "apply":
		source.NoteApply()
		return step
	case action == "restore" && source.Streamer() != nil:
		_ = source.RestoreStream(strings.NewReader(text))
		return step
	case action == "restore":
		_ = source.Restore([]byte(text))
		return step
	}
	s.snapshot = []byte(text)
	if text == "nil" {
		s.snapshot = nil
	}
	var written bytes.Buffer
	if err := source.Begin(true).Write(&capture.Writer{To: &written}); errors.Is(err, capture.ErrLoss) {
		return "fails " + text
	}
	return "ok " + written.String()
}

func FuzzOwnSnapshot(f *testing.F) {
	f.Add(`{"orders":{"1":2},"Sold":3}`)
	f.Add(`{"orders":`)
	f.Fuzz(func(t *testing.T, text string) {
		s := &shop{}
		whole := play(sourceOf(t, s), s, "capture "+text)
		streamed := play(sourceOf(t, streamingShop{s}), s, "capture "+text)
		mayFail := text == "nil" || json.Valid([]byte(text))
		if whole != streamed || whole != "ok "+text && !mayFail {
			t.Errorf("got %q, and as a stream %q", whole, streamed)
		}
	})
}

type (
	onlySnapshot   struct{}
	wrongSignature struct{ *kv.Store }
	onlyStreams    struct{}
	extended       struct {
		*kv.Store
		Orders int
	}
	configured struct {
		*kv.Store
		Limit   int `json:"-"`
		Changed chan int
	}
)

func (onlySnapshot) Snapshot() []byte                    { return nil }
func (wrongSignature) Snapshot() ([]byte, error)         { return nil, nil }
func (onlyStreams) CaptureStream() func(io.Writer) error { return nil }

func TestTypeThatWouldLoseStateIsRefused(t *testing.T) {
	for _, c := range []struct {
		machine any
		want    string
	}{
		{onlySnapshot{}, "needs both"},
		{wrongSignature{}, "needs both"},
		{onlyStreams{}, "needs both"},
		{kv.Store{}, "pass a pointer"},
		{&extended{}, "omits the field Orders"},
		{struct{ *extended }{}, "omits the field Orders"},
		{struct{ capture.Snapshotter }{}, ""},
		{&configured{Store: kv.New()}, ""},
		{nil, "it is nil"},
	} {
		_, err := capture.Of(c.machine)
		if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%T: got %v, want %q", c.machine, err, c.want)
		}
	}
}
