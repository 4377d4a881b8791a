package jepsenstore

import (
	"bufio"
	"math"
	"os"
	"slices"
	"strconv"
	"time"

	"github.com/tidwall/gjson"

	"maelraft/internal/bench/history"
)

// event is one line of a history.
type event struct {
	history.Moment
	process       history.Process
	kind, f, text string
	phase         history.Phase
	code          history.Code
	value         gjson.Result
}

func completion(o *history.Op) event {
	return event{
		Moment: o.Returned, process: history.Process(o.Process), kind: string(o.Outcome),
		f: o.Entry().F, text: o.Text, phase: o.Phase, code: o.Code, value: value(o),
	}
}

// eachEvent calls handle for the events of the bench's own history file that Maelstrom would have
// recorded. Only that file has the values of invocations: in memory, results have replaced them.
func eachEvent(path string, handle func(event)) error {
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()
	lines := bufio.NewScanner(file)
	lines.Buffer(make([]byte, bufferSize), math.MaxInt)
	for lines.Scan() {
		e := parseEvent(lines.Text())
		if header := e.kind == ""; header || e.phase == history.Setup {
			continue
		}
		if e.process == history.Nemesis && !isWritten(e.f) {
			continue
		}
		if e.f == history.JepsenNote {
			e.f, e.value = e.value.Get("f").Str, e.value.Get("value")
		}
		handle(e)
	}
	return lines.Err()
}

// parseEvent decodes a history.Event, several times faster than encoding/json does.
func parseEvent(line string) (e event) {
	gjson.Parse(line).ForEach(func(key, v gjson.Result) bool {
		switch key.Str {
		case "index":
			e.Index = int(v.Int())
		case "time":
			e.Time = time.Duration(v.Int())
		case "process":
			e.process = history.Process(v.Int())
			if v.Type == gjson.String {
				e.process = history.Nemesis
			}
		case "phase":
			e.phase = history.Phase(v.Str)
		case "type":
			e.kind = v.Str
		case "f":
			e.f = v.Str
		case "value":
			e.value = v
		case "error":
			e.code = history.CodeOf(v.Str)
		case "text":
			e.text = v.Str
		}
		return true
	})
	return e
}

// isWritten reports whether Maelstrom's history has a line for a note.
func isWritten(f string) bool {
	return f == history.JepsenNote || f == "start-partition" || f == "stop-partition"
}

// format writes the events of one history as Jepsen does.
type format struct {
	workload string
	omitted  []int // the sorted indexes of the events that Maelstrom would not have recorded
}

func newFormat(h *history.History) format {
	f := format{workload: h.Workload}
	for _, o := range h.Ops {
		if o.Phase == history.Setup {
			f.omitted = append(f.omitted, o.Invoked.Index, o.Returned.Index)
		}
	}
	for _, n := range h.Notes {
		if !isWritten(n.F) {
			f.omitted = append(f.omitted, n.Index)
		}
	}
	slices.Sort(f.omitted)
	return f
}

// index returns the position of an event in history.edn, whose indexes have no gaps.
func (f format) index(m history.Moment) int {
	before, _ := slices.BinarySearch(f.omitted, m.Index)
	return m.Index - before
}

// appendEDN appends an event as in history.edn.
func (f format) appendEDN(b []byte, e event) []byte {
	b = strconv.AppendInt(append(b, "{:index "...), int64(f.index(e.Moment)), 10)
	b = strconv.AppendInt(append(b, ", :time "...), int64(e.Time), 10)
	b = append(append(b, ", :type :"...), e.kind...)
	b = appendProcess(append(b, ", :process "...), e.process)
	b = append(append(b, ", :f :"...), e.f...)
	b = f.appendValue(append(b, ", :value "...), e)
	if e.phase == history.Final && f.workload != "g-set" && f.workload != "kafka" {
		b = append(b, ", :final? true"...)
	}
	if e.code != 0 {
		b = appendError(append(b, ", :error "...), e, appendString)
	}
	return append(b, '}')
}

// appendText appends an event as in history.txt.
func (f format) appendText(b []byte, e event) []byte {
	b = appendProcess(b, e.process)
	b = append(append(b, "\t:"...), e.kind...)
	b = append(append(b, "\t:"...), e.f...)
	b = f.appendValue(append(b, '\t'), e)
	if e.code != 0 {
		b = appendError(append(b, '\t'), e, appendUnquoted)
	}
	return b
}

func appendUnquoted(b []byte, text string) []byte {
	quoted := appendString(nil, text)
	return append(b, quoted[1:len(quoted)-1]...)
}

func appendProcess(b []byte, p history.Process) []byte {
	if p == history.Nemesis {
		return append(b, ":nemesis"...)
	}
	return strconv.AppendInt(b, int64(p), 10)
}

// appendError appends :net-timeout, or the name of an error with its text.
func appendError(b []byte, e event, appendText func([]byte, string) []byte) []byte {
	if e.code == history.Timeout {
		return append(b, ":net-timeout"...)
	}
	b = append(append(append(b, "[:"...), e.code.String()...), ' ')
	if e.text == "" {
		return append(b, "nil]"...)
	}
	return append(appendText(b, e.text), ']')
}

// appendValue appends the value of an event in the form that Maelstrom's workload gives it.
func (f format) appendValue(b []byte, e event) []byte {
	switch v := e.value; {
	case e.process == history.Nemesis:
		return appendFault(b, e)
	case e.f == "echo" && e.kind == string(history.OK):
		return append(appendJSON(append(b, `{:type "echo_ok", :echo `...), v), '}')
	case !v.IsArray():
	case e.f == "txn" || e.f == "send" || e.f == "poll":
		return appendElements(b, v, appendMicroOp)
	case e.f == "read" && (f.workload == "broadcast" || f.workload == "g-set"):
		return appendElements(b, v, appendRange)
	}
	return appendJSON(b, e.value)
}

// appendMicroOp appends a part of a transaction, whose first element is a keyword.
func appendMicroOp(b []byte, op gjson.Result) []byte {
	first := true
	return appendElements(b, op, func(b []byte, v gjson.Result) []byte {
		keyword := first && slices.Contains([]string{"r", "w", "append", "send", "poll"}, v.Str)
		first = false
		if keyword {
			return append(append(b, ':'), v.Str...)
		}
		return appendJSON(b, v)
	})
}

// appendRange appends the elements that one item of a history.Compact stands for.
func appendRange(b []byte, item gjson.Result) []byte {
	switch {
	case !item.IsArray():
		return appendJSON(b, item)
	case item.Get("0").Type == gjson.String: // the JSON of an element that is not an integer
		return appendJSON(b, gjson.Parse(item.Get("0").Str))
	}
	from, to := item.Get("0").Int(), item.Get("1").Int()
	for ; from < to; from++ {
		b = append(strconv.AppendInt(b, from, 10), ' ')
	}
	return strconv.AppendInt(b, to, 10)
}

// appendFault appends the value of an event of the nemesis.
func appendFault(b []byte, e event) []byte {
	switch e.f {
	case "stop-partition":
		return append(b, ":network-healed"...)
	case "start-partition":
		grudge := e.value.Get("grudge")
		if !grudge.Exists() {
			return append(b, "[:isolated {}]"...)
		}
		b = appendElements(append(b, "[:isolated "...), grudge, func(b []byte, v gjson.Result) []byte {
			nodes := appendJSON(nil, v)
			return append(append(append(b, "#{"...), nodes[1:len(nodes)-1]...), '}')
		})
		return append(b, ']')
	}
	if e.value.IsObject() { // the status of each target of a kill or a pause
		return appendElements(b, e.value, appendKeyword)
	}
	return appendKeyword(b, e.value)
}

// appendKeyword appends a string as a keyword.
func appendKeyword(b []byte, v gjson.Result) []byte {
	if v.Type != gjson.String {
		return appendJSON(b, v)
	}
	return append(append(b, ':'), v.Str...)
}

// writeHistory writes history.edn or history.txt, whichever appendEvent formats.
func writeHistory(w *bufio.Writer, r Run, appendEvent func(format, []byte, event) []byte) error {
	f := newFormat(r.History)
	var line []byte
	return eachEvent(r.HistoryFile, func(e event) {
		line = append(appendEvent(f, line[:0], e), '\n')
		_, _ = w.Write(line) // Flush reports the error
	})
}
