package history

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"maelraft/internal/testkit/testseed"
)

// anything is an operation with any value.
type anything struct {
	f     string
	value json.RawMessage
}

func (a *anything) Entry() Entry { return Entry{F: a.f, Value: &a.value} }

func newAnything(f string) Operation {
	if f == "unheard-of" {
		return nil
	}
	return &anything{f: f}
}

func readText(text string) (*History, error) {
	in, err := NewReader(strings.NewReader(text))
	if err != nil {
		return nil, err
	}
	return in.Read(newAnything)
}

// drawRun records random operations and faults, as a test run would.
func drawRun(t *rapid.T, file io.Writer) *History {
	header := Header{Workload: "any", Nodes: []string{"n0", "n1"}, Seed: 7}
	out := NewWriter(file, header)
	r := NewRecorder(out.Write)
	r.Begin()
	busy := map[int]*Op{}
	for range rapid.IntRange(0, 20).Draw(t, "events") {
		process := rapid.IntRange(-1, 3).Draw(t, "process")
		value := json.RawMessage(rapid.SampledFrom([]string{`null`, `3`, `[1,{"a":"b"}]`}).Draw(t, "value"))
		switch op := busy[process]; {
		case process < 0:
			r.Note("start-partition", value, nil)
		case op == nil:
			op = &Op{Operation: &anything{f: "do", value: value}, Process: process, Node: "n1", Phase: Load}
			busy[process] = op
			r.Invoke(op)
		default:
			op.Outcome = rapid.SampledFrom([]Outcome{OK, Fail, Info}).Draw(t, "outcome")
			if op.Outcome == OK {
				op.Operation.(*anything).value = value
			} else {
				op.Code = rapid.SampledFrom([]Code{Timeout, Malformed, 11, 77}).Draw(t, "code")
				op.Text = "for \"reasons\""
			}
			r.Return(op)
			delete(busy, process)
		}
	}
	h := r.History(header)
	end := h.end()
	for _, op := range busy {
		op.Outcome, op.Returned = Info, end
	}
	if len(busy) > 0 {
		h.Incomplete = neverCompleted(len(busy))
		h.Remarks = append(h.Remarks, h.Incomplete+"; the outcome counts as unknown")
	}
	return h
}

// end returns the moment after the last event.
func (h *History) end() Moment {
	last := Moment{Index: -1}
	for _, n := range h.Notes {
		last = n.Moment
	}
	for _, o := range h.Ops {
		for _, at := range []Moment{o.Invoked, o.Returned} {
			if at.Index > last.Index {
				last = at
			}
		}
	}
	return Moment{last.Index + 1, last.Time}
}

// A history that is written during a test reads back as it was in memory.
func TestWriterReaderRoundTrip(t *testing.T) {
	testseed.Check(t, func(t *rapid.T) {
		var file bytes.Buffer
		want := drawRun(t, &file)
		got, err := readText(file.String())
		if err != nil {
			t.Fatal(err)
		}
		if !reflect.DeepEqual(got, want) {
			t.Fatalf("read\n%s, was\n%s", describe(got), describe(want))
		}
	})
}

func describe(h *History) string {
	text := fmt.Sprintf("%+v %v %v", h.Header, h.Notes, h.Remarks)
	for _, o := range h.Ops {
		text += fmt.Sprintf("\n%+v %s", *o, o.Operation.(*anything).value)
	}
	return text
}

// One write in three formats: Maelstrom's, the bench's, and the bench's older lin-kv format.
const (
	ednInvoke = "{:type :invoke, :process 0, :f :write, :value [0 1]}\n"
	ednOK     = "{:type :ok, :process 0, :f :write, :value [0 1]}\n"
	header    = `{"workload":"lin-kv","nodes":["n0"],"seed":1}` + "\n"
	newInvoke = `{"index":0,"time":5,"process":0,"node":"n0","type":"invoke","f":"write","value":[0,1]}` + "\n"
	newOK     = `{"index":1,"time":6,"process":0,"node":"n0","type":"ok","f":"write","value":[0,1]}` + "\n"
	oldInvoke = `{"index":0,"time":1000,"process":0,"type":"invoke","f":"write","key":0,"value":1}` + "\n"
	oldOK     = `{"index":1,"time":2000,"process":0,"type":"ok","f":"write","key":0,"value":1}` + "\n"
)

func TestFileFormats(t *testing.T) {
	t.Parallel()
	for name, text := range map[string]string{
		"ours":               header + newInvoke + newOK,
		"old":                oldInvoke + oldOK,
		"old, no last end":   oldInvoke + strings.TrimSpace(oldOK),
		"old, blank lines":   "\n" + oldInvoke + "\r\n\n" + oldOK,
		"old, no index":      strings.ReplaceAll(oldInvoke+oldOK, `"index"`, `"place"`),
		"old, faults":        `{"index":0,"process":"nemesis","type":"info","f":"start-kill","value":{}}` + "\n" + strings.ReplaceAll(oldInvoke+oldOK, `"index"`, `"place"`),
		"edn":                ednInvoke + ednOK,
		"edn, one vector":    "[" + ednInvoke + ednOK + "]",
		"edn, one list":      "\n; a history\n(" + ednInvoke + " #_{:dropped 1} " + ednOK + " #_ x) ; end",
		"edn, over lines":    strings.ReplaceAll(ednInvoke+ednOK, " ", "\n"),
		"edn, one line":      strings.ReplaceAll(ednInvoke+ednOK, "\n", ""),
		"edn, records":       "#jepsen.history.Op" + ednInvoke + "#jepsen.history.Op" + ednOK,
		"edn, more fields":   strings.ReplaceAll(ednInvoke+ednOK, "}", `, :x #inst "2020" "y" {:z [1]}}`),
		"edn, faults":        `{:type :info, :process :nemesis, :f :start, :value [:isolated {"n0" #{}}]}` + ednInvoke + ednOK,
		"edn, after a crash": "{:type :invoke :process 1 :f :cas :value [3 [1 2]]} {:type :info :process 1 :f :cas :value [3 [1 2]]}" + ednInvoke + ednOK,
	} {
		for _, zipped := range []bool{false, true} {
			if zipped {
				text = zip(text)
			}
			h, err := readText(text)
			if err != nil || h.Workload != "lin-kv" || len(h.Ops) == 0 {
				t.Errorf("%s: %+v, %v", name, h, err)
				continue
			}
			o := h.Ops[len(h.Ops)-1]
			if string(o.Operation.(*anything).value) != "[0,1]" || o.Outcome != OK || o.Returned.Index != o.Invoked.Index+1 {
				t.Errorf("%s: %+v", name, o)
			}
		}
	}
}

func zip(text string) string {
	var file bytes.Buffer
	w := gzip.NewWriter(&file)
	_, _ = io.WriteString(w, text)
	_ = w.Close()
	return file.String()
}

func TestDamagedFiles(t *testing.T) {
	t.Parallel()
	edn := func(fields string) string { return "\n{:process 0 " + fields + "}" }
	for _, c := range []struct {
		text, says string
		line       int
	}{
		{header + newInvoke + "{\n" + newOK, "not an event", 3},
		{oldInvoke + "{\n" + oldOK, "not an event", 2},
		{oldInvoke + "[1]\n", "expected a map, got a value of type array", 2},
		{oldInvoke + `{"type":"ok"}` + "\n", "no process", 2},
		{oldInvoke + `{"process":-2,"type":"ok"}` + "\n", "must not be negative", 2},
		{`{"process":-1,"type":"invoke"}`, "must not be negative", 1},
		{oldInvoke + oldInvoke, "not in order", 2},
		{ednOK, "has not invoked", 1},
		{oldOK, "expected index 0, got 1: events are missing or out of order", 1},
		{ednInvoke + "{:type :ok :process 0 :f :write}", "no value", 2},
		{`{"process":0,"type":"invoke","f":"write","phase":"load","client":"c1"}`, "header", 1},
		{oldInvoke + strings.Repeat(strings.Repeat(" ", 1<<20)+"\n", 17), "longer than", 17},
		{header + newInvoke + strings.Replace(newOK, "write", "cas", 1), `invoked "write" on line 2`, 3},
		{header + strings.Replace(newInvoke, "write", "unheard-of", 1), "not a function of the workload lin-kv", 2},
		{header + strings.Replace(newInvoke, `"time":5`, `"time":"noon"`, 1), "not an event: its time must be a whole number", 2},
		{oldInvoke + strings.Repeat("x", MaxEventBytes+1), "longer than", 2},
		{ednInvoke + ednInvoke, "line 1 has not completed", 2},
		{ednInvoke + strings.Replace(ednOK, ":ok", ":okay", 1), `"okay"`, 2},
		{ednInvoke + "3 ", "not an event", 2},
		{"\n{:type :ok :f :write}", "no process", 2},
		{edn(":process 1"), "twice", 2},
		{edn(":index :a"), "not an event", 2},
		{"\x1f\x8bnot gzip", "gzip", 0},
		{"\x89PNG\r\n", "UTF-8", 1},
		{"hello world", "not an event", 1},
	} {
		h, err := readText(c.text)
		at := (*FileError)(nil)
		if !errors.As(err, &at) || at.Line != c.line || !strings.Contains(err.Error(), c.says) || strings.Contains(err.Error(), "\n") {
			t.Errorf("%.100q: %+v, %v; want line %d, %s", c.text, h, err, c.line, c.says)
		}
	}
}

// Every prefix of a history can be read, and a remark describes what is missing.
func TestTruncatedFiles(t *testing.T) {
	t.Parallel()
	for _, lines := range [][]string{{oldInvoke, oldOK}, {ednInvoke, ednOK}, {header + newInvoke, newOK}} {
		text := strings.Join(lines, "")
		for size := len(lines[0]) - 1; size <= len(text); size++ {
			h, err := readText(text[:size])
			if err != nil || len(h.Ops) != 1 {
				t.Fatalf("%s: %+v, %v", text[:size], h, err)
			}
			whole := strings.HasSuffix(text[:size], "}") || strings.HasSuffix(text[:size], "\n")
			ended := size >= len(text)-1
			said := strings.Join(h.Remarks, "; ")
			if strings.Contains(said, "cut off") == whole || strings.Contains(said, "1 operation never completed") == ended ||
				(h.Ops[0].Outcome == OK) != ended {
				t.Fatalf("%s: %+v, %s", text[:size], h.Ops[0], said)
			}
		}
		packed := zip(text)
		if h, err := readText(packed[:len(packed)-5]); err != nil || len(h.Ops) != 1 || !strings.Contains(fmt.Sprint(h.Remarks), "cut off") {
			t.Error(h, err)
		}
	}
}

func TestUnknownOutcomesStayUnknown(t *testing.T) {
	t.Parallel()
	h, err := readText(ednInvoke + strings.Replace(ednOK, ":ok", ":info", 1) + ednInvoke + ednOK +
		"{:type :invoke :process 1 :f :read :value [0 nil]} {:type :fail :process 1 :f :read :value [0 nil] :error [:key-does-not-exist \"x\"]}" +
		"{:type :invoke :process 1 :f :read :value [0 nil]} {:type :fail :process 1 :f :read :value [0 nil] :error [:made-up]}" +
		"{:type :invoke :process 1 :f :read :value [0 nil]} {:type :fail :process 1 :f :read :value [0 nil] :error {:a 1}}" +
		"{:type :invoke :process 1 :f :read :value [0 nil]}")
	if err != nil || len(h.Ops) != 6 {
		t.Fatal(h, err)
	}
	for i, want := range []Op{
		{Outcome: Info, Returned: Moment{Index: 1}},
		{Outcome: OK, Returned: Moment{Index: 3}},
		{Outcome: Fail, Code: NotFound, Text: "x", Returned: Moment{Index: 5}},
		{Outcome: Fail, Code: UnknownError, Returned: Moment{Index: 7}},
		{Outcome: Fail, Code: UnknownError, Returned: Moment{Index: 9}},
		{Outcome: Info, Returned: Moment{Index: 11}},
	} {
		if o := h.Ops[i]; o.Outcome != want.Outcome || o.Code != want.Code || o.Text != want.Text || o.Returned.Index != want.Returned.Index {
			t.Errorf("operation %d: %+v, want %+v", i, o, want)
		}
	}
	if _, err := readText(ednInvoke + strings.Replace(ednOK, ":ok", ":info", 1) + ednOK); err == nil {
		t.Error("an unknown outcome became known")
	}
}

func TestOpen(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	good, bad, absent := filepath.Join(dir, "good"), filepath.Join(dir, "bad"), filepath.Join(dir, "absent")
	for path, text := range map[string]string{good: ednInvoke + ednOK, bad: ednInvoke + ednInvoke} {
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	read := func(path string) error {
		in, err := Open(path)
		if err != nil {
			return err
		}
		_, err = in.Read(newAnything)
		return errors.Join(err, in.Close())
	}
	if err := read(good); err != nil {
		t.Error(err)
	}
	for path, says := range map[string]string{
		bad: bad + ": line 2: process 0 invokes", dir: dir + ": is a directory", absent: absent + ": no such file",
	} {
		err := read(path)
		if _, ok := errors.AsType[*FileError](err); !ok || !strings.HasPrefix(err.Error(), says) {
			t.Errorf("%v, want %s", err, says)
		}
	}
}

func FuzzReader(f *testing.F) {
	for _, text := range []string{
		header + newInvoke + newOK, oldInvoke + oldOK, ednInvoke + ednOK, "[" + ednInvoke + "]", oldInvoke[:50], ednInvoke + ednOK[:20],
		`{:type :ok :process 3 :f :read :value -}`, sealedHistory(2), zip(ednInvoke + ednOK),
		"{{{{:k 1} 1} 1} 1}", sampleArray(), sampleText, "\xff\xfe0\x00",
		`{:process 0 :type :ok :value [[:append :x 1] [:r 0 [1.0]]]}`,
		`{:process 0 :type :invoke :f :cas :value ["a" 1 2] :node 1} {:process 0 :type :ok :f :cas :value nil}`,
		`{"process":"0","type":"invoke","f":"PUT","k":"a","v":1,"slot":[2]}`,
		`{:process 0 :type :invoke :f :add :value -0x8000000000000000}`,
		`{:process 0 :type :invoke :f :txn :value [[:w 1e2 nil] ["\162" nil [nil]]]}`,
		header + `{"process":0,"type":"invoke","f":"cas","value":[null, [1.50]]}`,
		`{:process 0 :type :invoke :f :send :value [[:send "a" #{2 1}]]} ` +
			`{:process 0 :type :info :f :send}`,
	} {
		f.Add([]byte(text))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		h, err := readText(string(text))
		at := (*FileError)(nil)
		if err != nil && !errors.As(err, &at) {
			t.Fatal(err)
		}
		if at != nil && (at.Line < 0 || at.Line > 1+bytes.Count(text, []byte("\n"))+bytes.Count(text, []byte("\r"))) && text[0] != 0x1f {
			t.Fatalf("%v is not in the text", err)
		}
		if err != nil {
			return
		}
		for _, o := range h.Ops {
			if o.Invoked.Index >= o.Returned.Index {
				t.Fatalf("%+v", o)
			}
		}
	})
}
