package history

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"encoding/json"
	"errors"
	"io"
	"reflect"
	"strings"
	"testing"
	"testing/iotest"
	"unicode/utf16"
)

// One history in each notation: a write, a fault, and a cas that fails.
const (
	sampleEDN = `{:process 0 :type :invoke :f :write :value [4 "é"]}
{:process 0 :type :ok :f :write :value [4 "é"]}
{:process :nemesis :type :info :f :start :value nil}
{:process 1 :type :invoke :f :cas :value [4 [1 2]]}
{:process 1 :type :fail :f :cas :value [4 [1 2]] :error [:precondition-failed "not \"1\"}"]}
`
	sampleJSON = `{"process":0,"type":"invoke","f":"write","value":[4,"é"]}
{"process":0,"type":"ok","f":"write","value":[4,"é"]}
{"process":"nemesis","type":"info","f":"start","value":null}
{"process":1,"type":"invoke","f":"cas","value":[4,[1,2]]}
{"process":1,"type":"fail","f":"cas","value":[4,[1,2]],"error":["precondition-failed","not \"1\"}"]}
`
	sampleText = "0\t:invoke\t:write\t[4 \"é\"]\n0   :ok   :write   [4 \"é\"]\n" +
		":nemesis\t:info\t:start\t#object[a.B 0x1f \"c\"]\n1\t:invoke\t:cas\t[4 [1 2]]\n" +
		"1\t:fail\t:cas\t[4 [1 2]]\t[:precondition-failed not \"1\"}]\n"
)

func sampleArray() string {
	return "[" + strings.ReplaceAll(strings.TrimSpace(sampleJSON), "\n", ",") + "]"
}

func sampleLog(prefix string) string {
	log := "INFO jepsen.core: Running test:\n{:hosts [\"n1\"]}\n"
	for line := range strings.Lines(sampleText) {
		log += prefix + line + "WARN jepsen.db - slow\n"
	}
	return log
}

func indent(text string) string {
	var b bytes.Buffer
	for line := range strings.Lines(text) {
		_ = json.Indent(&b, []byte(line), "", "\t")
	}
	return b.String()
}

func toUTF16(text string, order binary.AppendByteOrder) string {
	var out []byte
	for _, unit := range utf16.Encode([]rune("\ufeff" + text)) {
		out = order.AppendUint16(out, unit)
	}
	return string(out)
}

func TestNotationsAndEncodingsAgree(t *testing.T) {
	t.Parallel()
	want, err := readText(sampleEDN)
	if err != nil || len(want.Ops) != 2 || want.Ops[1].Code != Precondition {
		t.Fatal(want, err)
	}
	for notation, text := range map[string]string{
		"edn": sampleEDN, "json lines": sampleJSON, "json array": sampleArray(),
		"indented array": indent(sampleArray()), "indented objects": indent(sampleJSON),
		"wrapped":      strings.ReplaceAll(sampleJSON, `,"f"`, ",\n\"f\""),
		"wrapped once": strings.Replace(sampleJSON, `,"error"`, ",\n\"error\"", 1),
		"commas":       strings.ReplaceAll(sampleJSON, "\n", ",\n"),
		"spaces":       strings.ReplaceAll(sampleJSON, ",", ", "),
		"floats":       strings.NewReplacer(":0,", ":0.0,", "[4,", "[4.0,").Replace(sampleJSON),
		"history.txt":  sampleText, "old log": sampleLog("INFO  jepsen.util - "),
		"jepsen.log": sampleLog("2020-01-02 03:04:05,678{GMT}\tINFO\t[jepsen worker 1] jepsen.util: "),
		"colors":     sampleLog("\x1b[34mINFO\x1b[0m \x1b[1mjepsen.util\x1b[0m - "),
		"console":    sampleLog("INFO [2020-01-02 03:04:05,678] jepsen worker 1 - jepsen.util "),
	} {
		crlf := strings.ReplaceAll(text, "\n", "\r\n")
		for encoding, file := range map[string]string{
			"plain": text, "crlf": crlf, "cr": strings.ReplaceAll(text, "\n", "\r"),
			"no last line end": strings.TrimSpace(text), "mark": "\ufeff" + text,
			"utf-16le":       toUTF16(crlf, binary.LittleEndian),
			"utf-16be, gzip": zip(toUTF16(text, binary.BigEndian)),
		} {
			got, err := readText(file)
			if err != nil || got.Incomplete != "" || !reflect.DeepEqual(got.Ops, want.Ops) {
				t.Errorf("%s, %s: %+v, %v", notation, encoding, got, err)
			}
		}
	}
}

func TestSealSurvivesResaving(t *testing.T) {
	t.Parallel()
	file := toUTF16(strings.ReplaceAll(sealedHistory(2), "\n", "\r\n"), binary.LittleEndian)
	if h, err := readText(file); err != nil || h.Incomplete != "" || h.Foreign {
		t.Error(h, err)
	}
}

func TestLineEndsAcrossReads(t *testing.T) {
	t.Parallel()
	got, _ := io.ReadAll(iotest.OneByteReader(&lineEnds{from: strings.NewReader("a\r\nb\r\rc\n\n")}))
	if string(got) != "a\nb\n\nc\n\n" {
		t.Errorf("%q", got)
	}
}

func TestErrorsNameLineAndCause(t *testing.T) {
	t.Parallel()
	const write = "0 :invoke :write 1\n"
	for _, c := range []struct {
		text, says string
		line       int
	}{
		{"a title\n" + write, "not an event", 1},
		{write + "\r\nnoise\n", "not an event", 3},
		{write + "0 :ok :write [1\n", "the line ends within it", 2},
		{write + "0 :fail :write 1 [:abort no]\n0 :okk :read 99\n", "not an event", 3},
		{write + "0 :fail :write 1 some text\n0 ok :read 99\n", "not an event", 3},
		{write + "0 :fail :write 1 some text\n:ok :read 99\n", "not an event", 3},
		{write + "0 :fail :write 1 :timeout\nnoise\n", "not an event", 3},
		{write + "0 :ok :write\n", "the value is missing", 2},
		{"INFO jepsen.core - no operations\n", "not an event", 1},
		{sampleLog("jepsen.util: ") + sampleLog("jepsen.util: "), "a second test", 13},
		{"jepsen.util - " + write + "jepsen.util - :c1 :invoke :read nil\n", "must be a number", 2},
		{"0\x00 \x00:\x00", "UTF-16", 1},
		{"[{\"process\":\"nemesis\"},\n\n7]", "expected a JSON object", 3},
		{"[{\"process\":\"nemesis\"},\n{\"process\" 1}]", "not an event", 2},
		{write + "1 :invoke :read [3 nil]", "[3 nil] looks like [key value], but on line 1", 2},
		{"0 :invoke :write [3 1]\n1 :invoke :cas [1 2]", "the cas of [1 2] has no key", 2},
		{write + "1 :invoke :cas 2\n", "must be [from to]", 2},
		{"\n{:process :a :type :invoke :f :write :value 1}", "must be a number", 2},
		{"0 :invoke :txn [[:w 1 1] [:read 1 nil]]", "must be r, w or append", 1},
		{"{:index 5 :process :nemesis}\n{:index 4 :process :nemesis}", "not in order", 2},
	} {
		in, err := NewReader(strings.NewReader(c.text))
		if err == nil {
			if in.Workload == "" {
				in.Workload = registers
			}
			_, err = in.Read(newAnything)
		}
		at := (*FileError)(nil)
		if !errors.As(err, &at) || at.Line != c.line || !strings.Contains(err.Error(), c.says) {
			t.Errorf("%.80q: %v; want line %d, %s", c.text, err, c.line, c.says)
		}
	}
}

func TestTruncatedArrayIsIncomplete(t *testing.T) {
	t.Parallel()
	text := sampleArray()
	for size := strings.Index(text, "}"); size < len(text); size++ {
		if h, err := readText(text[:size]); err != nil || h.Incomplete == "" {
			t.Fatalf("%s: %+v, %v", text[:size], h, err)
		}
	}
}

func TestTextErrorOverSeveralLines(t *testing.T) {
	t.Parallel()
	h, err := readText("0 :invoke :write 1\n0 :info :write 1\t[:crash Traceback\n  main.py]\n")
	if err != nil || h.Ops[0].Code != Crash {
		t.Error(h, err)
	}
}

// fuzzNotation requires that a notation yields valid JSON, with lines that are in the text.
func fuzzNotation(f *testing.F, open func(*bufio.Reader) notation, seeds ...string) {
	for _, text := range seeds {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		for n := open(bufio.NewReader(strings.NewReader(text))); ; {
			event, line, err := n.next()
			if line > 1+strings.Count(text, "\n") {
				t.Fatalf("line %d is not in the text", line)
			}
			if err != nil {
				return
			}
			if !json.Valid(event) {
				t.Fatalf("%q is not JSON", event)
			}
		}
	})
}

func FuzzJSONValues(f *testing.F) {
	fuzzNotation(f, func(r *bufio.Reader) notation { return newJSONValues(r) },
		sampleArray(), indent(sampleJSON))
}

func FuzzTextLines(f *testing.F) {
	fuzzNotation(f, func(r *bufio.Reader) notation { return newTextLines(r) },
		sampleText, sampleLog("INFO  jepsen.util - "), "007 :ok :read nil")
}

func FuzzLineEnds(f *testing.F) {
	f.Add("a\r\nb\r\r\n\n\r")
	f.Fuzz(func(t *testing.T, text string) {
		got, _ := io.ReadAll(iotest.HalfReader(&lineEnds{from: strings.NewReader(text)}))
		if want := strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(text); string(got) != want {
			t.Fatalf("got %q, want %q", got, want)
		}
	})
}
