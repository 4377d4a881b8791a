package capture

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"io"
	"log"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"
)

// format is a way to write a value into a snapshot, and to read it.
type format struct {
	write func(v any) []byte
	read  func(b []byte, v any) error
}

func written(b []byte, err error) []byte {
	if err != nil {
		panic(err)
	}
	return b
}

var (
	plainJSON    = format{func(v any) []byte { return written(json.Marshal(v)) }, json.Unmarshal}
	plainGob     = format{func(v any) []byte { return written(gobMarshal(v)) }, gobUnmarshal}
	indentedJSON = format{writeIndented, json.Unmarshal}
	zippedGob    = format{writeZipped, readZipped}

	standardFormats = map[string]format{"JSON": plainJSON, "indented": indentedJSON, "gob": plainGob}
)

func writeIndented(v any) []byte {
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetIndent("", "  ")
	e.SetEscapeHTML(false)
	err := e.Encode(v)
	return written(b.Bytes(), err)
}

func writeZipped(v any) []byte {
	var b bytes.Buffer
	w, _ := gzip.NewWriterLevel(&b, gzip.NoCompression) // its checksum depends on the order
	_, _ = w.Write(plainGob.write(v))
	err := w.Close()
	return written(b.Bytes(), err)
}

func readZipped(b []byte, v any) error {
	r, err := gzip.NewReader(bytes.NewReader(b))
	if err != nil {
		return err
	}
	return plainGob.read(written(io.ReadAll(r)), v)
}

type order struct {
	Item  string
	At    time.Time
	price int
}

type totals struct {
	Sales   int
	refunds int
}

// methods are those of a shop. A twin keeps them only because they are in a global table.
type methods struct {
	snapshot func(*shop) []byte
	restore  func(*shop, []byte) error
}

var methodsByName sync.Map

// shop has fields that are state, and others that are not.
type shop struct {
	Orders map[string]order
	Totals totals
	Note   string `json:",omitempty"`

	kind   string // a setting, which selects the methods
	lastID int
	hits   int64
	stock  map[string]order
	sorted []string
	cache  map[string]int `json:"-"`

	mu       sync.RWMutex
	shared   *sync.Mutex
	log      *slog.Logger
	oldLog   *log.Logger
	events   chan string
	onChange func()
	waiters  map[string]chan int
	reads    atomic.Int64
}

func newShop(kind string, m methods) *shop {
	methodsByName.Store(kind, m)
	return &shop{
		Orders: map[string]order{}, kind: kind, stock: map[string]order{}, shared: &sync.Mutex{},
		log: slog.New(slog.DiscardHandler), oldLog: log.New(io.Discard, "", 0),
		events: make(chan string, 100), onChange: func() {},
	}
}

func (s *shop) methods() methods {
	m, _ := methodsByName.Load(s.kind)
	return m.(methods)
}

func (s *shop) Snapshot() []byte { return s.methods().snapshot(s) }

// Restore uses all tools, as that of a twin must be able to.
func (s *shop) Restore(b []byte) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.shared.Lock()
	defer s.shared.Unlock()
	s.useTools()
	return s.methods().restore(s, b)
}

// useTools changes all that is no state.
func (s *shop) useTools() {
	s.log.Info("used")
	s.oldLog.Print("used")
	s.events <- "used"
	s.onChange()
	s.reads.Add(1)
	s.cache = map[string]int{"a": len(s.events)}
	s.waiters = map[string]chan int{"a": nil}
}

// wholeShop encodes the whole shop. Its Restore replaces the exported fields, and rebuilds sorted.
func wholeShop(f format) methods {
	return methods{func(s *shop) []byte { return f.write(s) }, func(s *shop, b []byte) error {
		var from shop
		err := f.read(b, &from)
		s.Orders, s.Totals, s.Note, s.sorted = from.Orders, from.Totals, from.Note, nil
		for id := range s.Orders {
			s.sorted = append(s.sorted, id)
		}
		return err
	}}
}

// streamingShop is a shop that only streams.
type streamingShop struct{ *shop }

func (streamingShop) Snapshot() []byte     { panic("Snapshot was called") }
func (streamingShop) Restore([]byte) error { panic("Restore was called") }

func (s streamingShop) CaptureStream() func(io.Writer) error {
	state := s.shop.Snapshot()
	return func(w io.Writer) error { _, err := w.Write(state); return err }
}

func (s streamingShop) RestoreStream(r io.Reader) error {
	return s.shop.Restore(written(io.ReadAll(r)))
}
