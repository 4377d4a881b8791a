package history

import (
	"bytes"
	"encoding/json"
	"fmt"
	"hash/crc32"
	"io"
	"strconv"

	"maelraft/internal/base/jsonl"
)

// Writer writes a history as JSON lines while the test runs: a header, then one event per line.
type Writer struct {
	to       io.Writer
	last     Moment // of the last event
	checksum uint32 // of all lines so far
	line     []byte // reused for each event
	err      error
}

// NewWriter writes the header to w, which should be buffered. If h.Sealed is set, the caller must
// call Seal after the last event.
func NewWriter(w io.Writer, h Header) *Writer {
	out := &Writer{to: w, last: Moment{Index: -1}}
	out.writeLine(marshal(h))
	return out
}

// Write appends an event. It can serve as a sink of a Recorder.
func (w *Writer) Write(e Event) {
	w.last = Moment{e.Index, e.Time}
	if w.err == nil && e.Value != nil && !json.Valid(e.Value) {
		w.err = fmt.Errorf("the value of event %d is not JSON", e.Index)
	}
	w.line = appendEvent(w.line[:0], e)
	w.writeLine(w.line)
}

// appendEvent appends the JSON of an event. It is several times faster than json.Marshal, which
// matters because it runs under the Recorder's lock.
func appendEvent(b []byte, e Event) []byte {
	optional := func(name, value string) {
		if value != "" {
			b = jsonl.AppendString(append(b, name...), value)
		}
	}
	b = strconv.AppendInt(append(b, `{"index":`...), int64(e.Index), 10)
	b = strconv.AppendInt(append(b, `,"time":`...), int64(e.Time), 10)
	b = e.Process.appendJSON(append(b, `,"process":`...))
	optional(`,"node":`, e.Node)
	optional(`,"phase":`, string(e.Phase))
	b = jsonl.AppendString(append(b, `,"type":`...), e.Type)
	b = jsonl.AppendString(append(b, `,"f":`...), e.F)
	if e.Value == nil {
		e.Value = json.RawMessage("null")
	}
	b = append(append(b, `,"value":`...), jsonl.OneLine(e.Value)...)
	optional(`,"error":`, e.Code.String())
	optional(`,"text":`, e.Text)
	optional(`,"broken_rule":`, e.Rule)
	optional(`,"client":`, e.Client)
	if e.MsgID != 0 {
		b = strconv.AppendInt(append(b, `,"msg_id":`...), int64(e.MsgID), 10)
	}
	if e.NullReply != nil {
		b = append(append(b, `,"null_reply":`...), marshal(e.NullReply)...)
	}
	return append(b, '}')
}

// Seal ends the history with a checksum of all its lines, by which a Reader detects truncation and
// changed bytes. The seal has the form of a note, so that programs that do not know it skip it.
func (w *Writer) Seal() {
	w.Write(Event{
		Index: w.last.Index + 1, Time: w.last.Time, Process: Nemesis, Type: string(Info),
		F: sealNote, Value: marshal(seal{w.checksum}),
	})
}

// Err returns the first error. The Writer discards all events after an error.
func (w *Writer) Err() error { return w.err }

func (w *Writer) writeLine(line []byte) {
	if w.err == nil {
		w.checksum = addLine(w.checksum, line)
		_, w.err = w.to.Write(append(line, '\n'))
	}
}

// sealNote is the name of the note that Seal writes, and seal is its value.
const sealNote = "end-of-history"

type seal struct {
	CRC32 uint32 `json:"crc32"`
}

// addLine adds a line to a checksum. Line endings do not count, because tools convert them.
func addLine(checksum uint32, line []byte) uint32 {
	return crc32.Update(checksum, crc32.IEEETable, bytes.TrimSpace(line))
}
