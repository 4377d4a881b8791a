package stdio

import (
	"bufio"
	"bytes"
	"reflect"
	"strings"
	"testing"

	official "github.com/jepsen-io/maelstrom/demo/go"

	"maelraft/internal/base/jsonl"
)

// FuzzRunCanRead gives the real Run every line that the gate would pass to it. Run must not fail,
// and must call the right handler with the same message.
func FuzzRunCanRead(f *testing.F) {
	for _, members := range []string{
		``, `,"msg_id":5`, `,"msg_id":5.0`, `,"msg_id":"5"`, `,"msg_id":9223372036854775808`,
		`,"MSG_ID":"x"`, `,"m\u017fg_id":[]`, `,"Type":"other"`, `,"type":null`, `,"text":1`,
		`,"code":null`, `,"in_reply_to":0`, `,"in_reply_to":7,"in_reply_to":null`, `,"IN_REPLY_TO":7`,
		`,"x":"\ud800"`, `,"x":1e999`, `,"x":"` + strings.Repeat("x", bufio.MaxScanTokenSize) + `"`,
	} {
		f.Add([]byte(`{"src":"c1","dest":"n1","body":{"type":"read"` + members + `}}`))
	}
	for _, members := range []string{
		`"SRC":"c2"`, `"ſrc":1`, `"src":5,"src":"c1"`, `"Body":7`, `"d\u0065st":"n2"`, `"id":[]`,
	} {
		f.Add([]byte(` {"src":"c1","dest":"n1","body":{"type":"read"},` + members + "}\r"))
	}
	dropClientLog()
	f.Fuzz(func(t *testing.T, line []byte) {
		m, err := jsonl.Parse(line)
		if err != nil || bytes.Contains(line, []byte("\n")) || m.IsReply() || !runCanRead(line, m) {
			return
		}
		var got []official.Message
		client := official.NewNode()
		client.Stdin = strings.NewReader(string(line) + "\n")
		client.Handle(m.Body.Type(), func(m official.Message) error {
			got = append(got, m)
			return nil
		})
		if m.Body.Type() == "init" { // the gate rewrites it
			return
		}
		want := []official.Message{{Src: m.Src, Dest: m.Dest, Body: m.Body.Text()}}
		if err := client.Run(); err != nil || !reflect.DeepEqual(got, want) {
			t.Fatalf("Run dispatched %s, want %s: %v", got, want, err)
		}
	})
}
