package jepsenstore

import (
	"bytes"
	"encoding/xml"
	"errors"
	"image/png"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/tidwall/gjson"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/checker/counters"
	"maelraft/internal/bench/checker/registers"
	"maelraft/internal/bench/checker/sets"
	"maelraft/internal/bench/cluster/network"
	"maelraft/internal/bench/history"
)

// operation is a function and a value.
type operation history.Entry

func (o operation) Entry() history.Entry { return history.Entry(o) }

// The journal has a message whose text XML does not allow, and one that was not delivered.
const journal = `{"id":0,"src":"c1","dest":"n0","type":"<\u0001","sent_ns":1,"received_ns":2,"body":{"a":"&"}}
{"id":1,"src":"n0","dest":"n1","type":"gone","sent_ns":3,"dropped_ns":4,"body":{}}
`

// record returns a broadcast test with a set-up, a partition, a timeout and a final read.
func record(t *testing.T, dir string) Run {
	var file bytes.Buffer
	header := history.Header{Workload: "broadcast", Nodes: []string{"n0", "n1"}}
	w, index := history.NewWriter(&file, header), 0
	recorder := history.NewRecorder(func(e history.Event) {
		e.Time = time.Duration(index)
		index++
		w.Write(e)
	})
	perform := func(o history.Op, f string, argument, result any) {
		o.Operation = operation{F: f, Value: argument}
		code := o.Code
		o.Code = 0
		recorder.Invoke(&o)
		o.Operation, o.Code = operation{F: f, Value: result}, code
		recorder.Return(&o)
	}
	perform(history.Op{Node: "n0", Phase: history.Setup, Outcome: history.OK}, "topology", 0, 0)
	recorder.Note("start-partition", map[string]any{"grudge": map[string][]string{"n0": {"n1"}}}, nil)
	recorder.Note("standstill", 1, nil)
	perform(history.Op{Process: 7, Node: "n1", Outcome: history.Info, Code: history.Timeout},
		"broadcast", 1, 1)
	perform(history.Op{Process: 8, Node: "n1", Phase: history.Final, Outcome: history.OK},
		"read", nil, []any{[]int{1, 3}, 5, []string{`"x"`}})
	r := Run{
		History: recorder.History(header), HistoryFile: filepath.Join(dir, "history.jsonl"),
		MessagesFile: filepath.Join(dir, network.MessagesFile),
	}
	err := errors.Join(os.WriteFile(r.HistoryFile, file.Bytes(), 0o644),
		os.WriteFile(r.MessagesFile, []byte(journal), 0o644))
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func TestWrite(t *testing.T) {
	dir := t.TempDir()
	if err := Write(dir, record(t, dir)); err != nil {
		t.Fatal(err)
	}
	read := func(name string) string {
		text, _ := os.ReadFile(filepath.Join(dir, name))
		return string(text)
	}
	for name, want := range map[string]string{
		"history.edn": `{:index 0, :time 2, :type :info, :process :nemesis, :f :start-partition, :value [:isolated {"n0" #{"n1"}}]}
{:index 1, :time 4, :type :invoke, :process 7, :f :broadcast, :value 1}
{:index 2, :time 5, :type :info, :process 7, :f :broadcast, :value 1, :error :net-timeout}
{:index 3, :time 6, :type :invoke, :process 8, :f :read, :value nil, :final? true}
{:index 4, :time 7, :type :ok, :process 8, :f :read, :value [1 2 3 5 "x"], :final? true}
`,
		"history.txt":   "7\t:info\t:broadcast\t1\t:net-timeout\n8\t:invoke\t:read\tnil\n",
		"results.edn":   " :stats {:valid? false,\n         :count 2,\n         :ok-count 1,\n",
		"timeline.html": ">8 read [1 2 3 5 &#34;x&#34;]</a>",
		"messages.svg":  "{:a &#34;&amp;&#34;}</text>",
	} {
		if got := read(name); !strings.Contains(got, want) {
			t.Errorf("%s lacks\n%s\nIt is\n%s", name, want, got)
		}
	}
	if svg := read("messages.svg"); !isXML(svg) || strings.Contains(svg, "gone") {
		t.Errorf("messages.svg must be XML and show only delivered messages:\n%s", svg)
	}
	for name, with := range map[string]ink{
		"latency-raw.png": infoInk, "latency-quantiles.png": quantileInk + 3, "rate.png": okInk,
	} {
		if !hasInk(t, read(name), with) {
			t.Errorf("%s has no point in its frame", name)
		}
	}
}

func isXML(text string) bool {
	for d := xml.NewDecoder(strings.NewReader(text)); ; {
		if _, err := d.Token(); err != nil {
			return errors.Is(err, io.EOF)
		}
	}
}

func hasInk(t *testing.T, file string, with ink) bool {
	picture, err := png.Decode(strings.NewReader(file))
	if err != nil {
		t.Fatal(err)
	}
	for x := frameLeft; x <= frameRight; x++ {
		for y := frameTop; y <= frameBottom; y++ {
			if picture.At(x, y) == palette[with] {
				return true
			}
		}
	}
	return false
}

func TestWriteGoesOnAfterAnError(t *testing.T) {
	dir := t.TempDir()
	err := Write(dir, Run{History: &history.History{Workload: "echo"}})
	if err == nil || !strings.Contains(err.Error(), "history.edn") {
		t.Errorf("the history is missing, but the error is %v", err)
	}
	if written, _ := os.ReadDir(dir); len(written) != len(files) {
		t.Errorf("%d of %d files exist", len(written), len(files))
	}
}

func TestWorkloadResults(t *testing.T) {
	events := 0
	op := func(outcome history.Outcome, phase history.Phase, value any) *history.Op {
		events += 2
		return &history.Op{
			Operation: operation{F: "f", Value: value}, Node: "n0", Outcome: outcome, Phase: phase,
			Invoked:  history.Moment{Index: events, Time: time.Duration(events) * time.Second},
			Returned: history.Moment{Index: events + 1, Time: time.Duration(events+1) * time.Second},
		}
	}
	ok := func(value any) *history.Op { return op(history.OK, history.Load, value) }
	read := func(elements history.Ranges) sets.Read {
		return sets.Read{Op: ok(nil), Elements: elements}
	}
	h := &history.History{Nodes: []string{"n0"}}
	set := sets.Check(h, "element", []sets.Add{{Op: ok(1), Element: 1}, {Op: ok(2), Element: 2}},
		[]sets.Read{read(nil), read(history.Ranges{{From: 1, To: 1}})})
	adds := []counters.Add{{Op: ok(1), Delta: 1}, {Op: op(history.Info, history.Load, 3), Delta: 3}}
	final := op(history.OK, history.Final, 4)
	counter := counters.Check(h, adds, []counters.Read{{Op: final, Value: 4}})
	keys := registers.Check([]registers.Access{
		{Op: ok(nil), Key: 0, F: registers.Write, To: "1"},
		{Op: ok(nil), Key: 1, F: registers.Write, To: "1"},
		{Op: ok(nil), Key: 1, F: registers.Read, To: "2"},
	})
	forgotten := sets.Check(h, "element", []sets.Add{{Op: ok(1), Element: 1}},
		[]sets.Read{read(history.Ranges{{From: 1, To: 1}}), read(nil)})
	passed := checker.Result{Official: checker.Reading{Verdict: checker.Valid}}
	var cycle checker.Result
	cycle.Official.Report("G1c", nil, "a cycle")
	for _, c := range []struct {
		workload string
		checked  checker.Result
		ops      []*history.Op
		want     string
	}{
		{"g-set", set, nil, ":valid? false, :lost-count 1, :lost (2), :stable-count 1, :stale-count 1, :stale (1)"},
		{"g-set", set, nil, ":stable-latencies {0 3000, 0.5 3000, 0.95 3000, 0.99 3000, 1 3000}"},
		{"g-counter", counter, []*history.Op{final}, ":errors nil, :final-reads (4), :acceptable ([1 1] [4 4])"},
		{"lin-kv", keys, nil, ":results {0 {:linearizable {:valid? true}"},
		{"lin-kv", keys, nil, ":failures [1]"},
		{"unique-ids", checker.Result{}, []*history.Op{ok(9), ok(10), ok(9)}, ":duplicated {9 2}, :range [9 10]"},
		{"txn-list-append", cycle, nil, ":valid? false, :anomaly-types (:G1c), :anomalies {:G1c [{"},
		{"txn-list-append", cycle, nil, ":not #{:a}, :also-not #{:b :c}}"},
		{"txn-list-append", passed, nil, ":workload {:valid? true}"},
		{"txn-rw-register", passed, nil, "{:valid? true, :anomaly-types (), :anomalies nil}"},
		{"g-set", set, nil, ":lost-latencies {0 0, 0.5 0, 0.95 0, 0.99 0, 1 0}"},
		{"g-set", forgotten, nil, ":lost-latencies {0 1000, "},
		{"kafka", cycle, nil, ":worst-realtime-lag {:lag 0.0}, :bad-error-types (:G1c)"},
		{"echo", checker.Result{}, nil, ":workload {:valid? :unknown, :errors ()}"},
	} {
		h.Workload, h.Ops = c.workload, c.ops
		run := Run{History: h, Checked: c.checked, Not: []string{"a"}, AlsoNot: []string{"c", "b"}}
		got := strings.Join(strings.Fields(Results(run)), " ")
		if !strings.Contains(got, c.want) {
			t.Errorf("%s: the results lack %s:\n%s", c.workload, c.want, got)
		}
	}
}

func TestValues(t *testing.T) {
	for _, c := range []struct{ f, json, want string }{
		{"txn", `[["r",1,null],["append",1,2]]`, `[[:r 1 nil] [:append 1 2]]`},
		{"poll", `[["poll",{"r":[[0,1]],"8":[]}]]`, `[[:poll {"r" [[0 1]], "8" []}]]`},
		{"echo", `"a\/\"\u001b"`, `{:type "echo_ok", :echo "a/\"\u001b"}`},
	} {
		e := event{kind: "ok", f: c.f, value: gjson.Parse(c.json)}
		if got := string(format{}.appendValue(nil, e)); got != c.want {
			t.Errorf("%s is %s, want %s", c.json, got, c.want)
		}
	}
}

func TestFaultPeriods(t *testing.T) {
	h := &history.History{}
	for i, f := range []string{"stop-partition", "start-partition", "stop-partition", "start-partition"} {
		h.Notes = append(h.Notes,
			history.Note{Time: time.Duration(i) * time.Second, F: f})
	}
	h.Notes = append(h.Notes, history.Note{Time: 4e9, F: "start-pause"})
	all := shades(h, 9)
	if len(all) != 2 || all[0].ink == all[1].ink {
		t.Fatalf("the shades are %v", all)
	}
	for i, want := range [][][2]float64{{{1, 2}, {3, 9}}, {{4, 9}}} {
		if got := all[i].periods; !slices.Equal(got, want) {
			t.Errorf("%s: got %v, want %v", all[i].fault, got, want)
		}
	}
}
