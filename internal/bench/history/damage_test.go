package history

import (
	"bytes"
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"maelraft/internal/testkit/testseed"
)

// overlapping returns the events of n writes. Each starts before the previous one completes, so
// every proper prefix leaves an operation pending.
func overlapping(n int) (events []Event) {
	add := func(op int, kind string) {
		events = append(events, Event{
			Index: len(events), Process: Process(op % 2), Node: "n0", Phase: Load, Type: kind,
			F: "write", Value: json.RawMessage(fmt.Sprintf("[0,%d]", op)),
		})
	}
	for op := range n {
		add(op, Invocation)
		if op > 0 {
			add(op-1, string(OK))
		}
	}
	add(n-1, string(OK))
	return events
}

func jsonHistory(n int, sealed bool) string {
	var file bytes.Buffer
	w := NewWriter(&file, Header{Workload: "lin-kv", Nodes: []string{"n0"}, Sealed: sealed})
	for _, e := range overlapping(n) {
		e.Client = "c1"
		w.Write(e)
	}
	if sealed {
		w.Seal()
	}
	return file.String()
}

func sealedHistory(n int) string { return jsonHistory(n, true) }

func ednHistory(n int) (text string) {
	for _, e := range overlapping(n) {
		text += fmt.Sprintf("{:index %d, :time 1, :type :%s, :process %d, :f :write, :value %s}\n",
			e.Index, e.Type, e.Process, e.Value)
	}
	return text
}

// drawStructuralDamage loses, repeats, swaps or breaks lines.
func drawStructuralDamage(t *rapid.T, text string) string {
	lines := slices.Collect(strings.Lines(text))
	i := rapid.IntRange(0, len(lines)-1).Draw(t, "line")
	j := rapid.IntRange(i, len(lines)-1).Draw(t, "last line")
	at := rapid.IntRange(0, len(lines[i])-2).Draw(t, "column")
	kinds := []string{"lose", "repeat", "swap", "truncate", "tear", "garbage", "unclose"}
	switch rapid.SampledFrom(kinds).Draw(t, "damage") {
	case "lose":
		lines = slices.Delete(lines, i, j+1)
	case "repeat":
		lines = slices.Insert(lines, i, slices.Clone(lines[i:j+1])...)
	case "swap":
		lines[i], lines[j] = lines[j], lines[i]
	case "truncate":
		lines = append(lines[:i], lines[i][:at])
	case "tear":
		lines[i] = lines[i][:at] + "\n"
	case "garbage":
		garbage := []string{"\x00\x00\n", "oops\n", "\"\n", "{\n", "[\n", "]\n", "{}\n", "#_", ";"}
		lines[i] = rapid.SampledFrom(garbage).Draw(t, "garbage") + lines[i]
	case "unclose":
		lines[i] = strings.TrimSuffix(lines[i], "}\n") + "\n"
	}
	return strings.Join(lines, "")
}

// drawByteDamage changes, removes or inserts a byte, or truncates the file.
func drawByteDamage(t *rapid.T, text string) string {
	at := rapid.IntRange(0, len(text)-1).Draw(t, "offset")
	other := string([]byte{rapid.Byte().Draw(t, "byte")})
	return text[:at] + rapid.SampledFrom([]string{
		other + text[at+1:], text[at+1:], other + text[at:], "",
	}).Draw(t, "rest")
}

// requireDetected fails if a damaged file is read as a complete history that differs from the
// original. It accepts a history without operations, because that is never valid.
func requireDetected(t *rapid.T, whole, damaged string) {
	want, err := readText(whole)
	if err != nil || want.Incomplete != "" {
		t.Fatalf("the undamaged history: %+v, %v", want, err)
	}
	got, err := readText(damaged)
	if err == nil && got.Incomplete == "" && len(got.Ops) > 0 && !reflect.DeepEqual(got, want) {
		t.Fatalf("the damage is not detected:\n%s", damaged)
	}
}

func TestStructuralDamageIsDetected(t *testing.T) {
	for name, whole := range map[string]string{
		"edn": ednHistory(4), "unsealed": jsonHistory(4, false), "sealed": sealedHistory(4),
	} {
		t.Run(name, func(t *testing.T) {
			testseed.Check(t, func(t *rapid.T) {
				damaged := drawStructuralDamage(t, whole)
				if rapid.Bool().Draw(t, "gzip") {
					damaged = zip(damaged)
				}
				requireDetected(t, whole, damaged)
			})
		})
	}
}

func TestChecksumsDetectChangedBytes(t *testing.T) {
	for name, whole := range map[string]string{
		"sealed": sealedHistory(3), "gzip edn": zip(ednHistory(3)),
		"gzip json": zip(jsonHistory(3, false)),
	} {
		t.Run(name, func(t *testing.T) {
			testseed.Check(t, func(t *rapid.T) {
				requireDetected(t, whole, drawByteDamage(t, whole))
			})
		})
	}
}

func TestSeal(t *testing.T) {
	t.Parallel()
	whole := sealedHistory(1)
	h, err := readText(strings.ReplaceAll(whole, "\n", "\r\n"))
	if err != nil || h.Incomplete != "" || len(h.Notes) != 0 {
		t.Errorf("with other line endings: %+v, %v", h, err)
	}
	lines := slices.Collect(strings.Lines(whole))
	if h, err := readText(strings.Join(lines[:len(lines)-1], "")); err != nil || h.Incomplete == "" {
		t.Errorf("without the seal: %+v, %v", h, err)
	}
	if _, err := readText(whole + `{"process":"nemesis","type":"info","f":"x"}`); err == nil {
		t.Error("an event after the seal is accepted")
	}
}
