package builtin

import (
	"bytes"
	"math"
	"strings"
	"testing"

	official "github.com/jepsen-io/maelstrom/demo/go"
	"pgregory.net/rapid"

	"maelraft/internal/base/jsonl"
	"maelraft/internal/testkit/testseed"
	"maelraft/kv"
	"maelraft/maelstrom/service"
	"maelraft/raft"
)

func linKVValue(text string) kv.Value {
	v, err := kv.ParseValue([]byte(text))
	if err != nil {
		panic(err)
	}
	return v
}

func TestLinKVReplies(t *testing.T) {
	for _, text := range []string{"0", "false", "null", "1152921504606846977"} {
		got, err := replyKV(kv.Command{Op: kv.Read}, kv.Result{Status: kv.OK, Value: linKVValue(text)})
		if err != nil || got != (service.RawField{Name: "value", JSON: text}) {
			t.Errorf("a read of %s: %v, %v", text, got, err)
		}
	}
	for _, op := range []kv.Op{kv.Write, kv.CAS, kv.Delete} { // Maelstrom rejects any further field
		if got, err := replyKV(kv.Command{Op: op}, kv.Result{Status: kv.OK}); got != nil || err != nil {
			t.Errorf("%s: %v, %v", op, got, err)
		}
	}
	codes := map[kv.Status]int{kv.KeyMissing: 20, kv.Mismatch: 22, kv.Invalid: 12, kv.Full: 12}
	for status, want := range codes {
		_, err := replyKV(kv.Command{Op: kv.CAS}, kv.Result{Status: status})
		if got := official.ErrorCode(err); got != want {
			t.Errorf("%v: code %d, want %d", status, got, want)
		}
	}
}

func TestLinKVCommandsSurviveARoundTrip(t *testing.T) {
	values := rapid.Map(rapid.SampledFrom([]string{
		"0", "-1.50", `"a\u0000<\u00e9"`, "null", `{"a":[1,{}]}`, "1152921504606846977",
	}), linKVValue)
	numbers := rapid.Uint64Range(0, math.MaxInt64)
	testseed.Check(t, func(t *rapid.T) {
		op := kv.Command{
			Op:  rapid.SampledFrom([]kv.Op{kv.Write, kv.CAS, kv.Delete}).Draw(t, "op"),
			Key: values.Draw(t, "key"),
		}
		switch op.Op {
		case kv.Write:
			op.Value = values.Draw(t, "value")
		case kv.CAS:
			op.From, op.To = values.Draw(t, "from"), values.Draw(t, "to")
			op.CreateIfNotExists = rapid.Bool().Draw(t, "create")
		}
		c := kvCommand{
			Client: rapid.StringN(1, 8, -1).Draw(t, "client"), ID: numbers.Draw(t, "id"),
			Seen: raft.Index(numbers.Draw(t, "seen")), Op: op,
		}
		text, _ := encodeCommand(c)
		if err := jsonl.Validate(text, kv.MaxDepth+1); err != nil || bytes.ContainsAny(text, "\r\n") {
			t.Fatalf("the node would refuse %q: %v", text, err)
		}
		if got, err := decodeCommand(text); err != nil || got != c {
			t.Fatalf("wrote %+v\nread  %+v, %v", c, got, err)
		}
	})
}

func TestLinKVRejectsInvalidCommands(t *testing.T) {
	const start = `{"client":"c1","id":1,"seen":0,"op":"write","key":1`
	for _, text := range []string{
		``, `{}`, `[]`, `null`, start + `}`, start + `,"value":1`, strings.Repeat("[", 1000),
	} {
		if c, err := decodeCommand([]byte(text)); err == nil {
			t.Errorf("%.80q was read as %+v", text, c)
		}
	}
}

func TestOnlySetLimitHasBrackets(t *testing.T) {
	one := linKVValue("1")
	for _, op := range []kv.Command{{Op: kv.SetLimit, Value: one}, {Op: kv.Delete, Key: one}} {
		c := kvCommand{Client: "c1", ID: 1, Op: op}
		text, _ := encodeCommand(c)
		if got, err := decodeCommand(text); err != nil || got != c {
			t.Errorf("%s was read as %+v, %v", text, got, err)
		}
		if (text[0] == '[') != (op.Op == kv.SetLimit) {
			t.Errorf("got %s", text)
		}
	}
}

// Every release must read a stored command alike, so the shortcut may change no result.
func FuzzDecodeUsual(f *testing.F) {
	const write = `{"client":"c1-a","id":10,"seen":0,"op":"write","key":"k,}","value":7}`
	const cas = `{"client":"c1","id":1,"seen":4,"op":"cas","key":1,"from":null,"to":-1.50}`
	for _, text := range []string{write, cas} {
		if _, ok := decodeUsual([]byte(text)); !ok {
			f.Errorf("%s takes the slow path", text)
		}
		f.Add([]byte(text))
	}
	for _, edit := range [][2]string{
		{"10", "010"},
		{"10", "+10"},
		{"10", "9223372036854775808"},
		{"10", ""},
		{"c1", `\u0063`},
		{"c1-a", ""},
		{"k,", `k\"`},
		{"k,", "\xff"},
		{"7", "07"},
		{"7", " 7 "},
		{"7", `7,"id":3`},
		{"7}", `"`},
		{"7", "[1,2]"},
		{"7}", "7}}"},
	} {
		f.Add([]byte(strings.Replace(write, edit[0], edit[1], 1)))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		got, ok := decodeUsual(text)
		if want, err := decodeAny(text); ok && (err != nil || got != want) {
			t.Fatalf("%q is read as %+v, want %+v, %v", text, got, want, err)
		}
	})
}

func BenchmarkDecodeCommand(b *testing.B) {
	text := []byte(`{"client":"c42","id":280,"seen":8447,"op":"cas","key":2,"from":0,"to":3}`)
	run := func(path string, decode func([]byte) (kvCommand, error)) {
		b.Run(path, func(b *testing.B) {
			for b.Loop() {
				if _, err := decode(text); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
	run("plain", decodeAny)
	run("fast", decodeCommand)
}
